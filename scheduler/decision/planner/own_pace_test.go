package planner

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// newClusterWorld is a world that has the defaults of a cluster which began with this release.
func newClusterWorld(t *testing.T, policy ...string) *world {
	w := newWorld(t, policy...)
	w.s.Founded = state.SchemaVersion
	return w
}

// slowableNode adds a node of g1, whose driver takes power limits from 100 W on.
func (w *world) slowableNode(name, place string, gpus int) {
	w.node(name, place, "g1", gpus)
	w.setPowerRange(name, workload.PowerRange{Min: 100})
}

func (w *world) setPowerRange(node string, r workload.PowerRange) {
	for _, id := range w.s.Nodes.At(workload.NodeID(node)).Devices {
		w.judge(id, func(d *workload.Device) { d.PowerRange = r })
	}
}

// powerLimitsOf lists the power limit of each job's first GPU: 0 at full speed, and -1 if the job does not run.
func (w *world) powerLimitsOf(ids ...workload.JobID) (limits []int64) {
	for _, id := range ids {
		limit := int64(-1)
		if w.s.Jobs.At(id).Phase == workload.Active {
			limit = w.s.Devices.At(w.current(id).Devices[0]).Work.PowerCap
		}
		limits = append(limits, limit)
	}
	return limits
}

// A job draws 300 W on each GPU, so its limit falls in steps of 3 W.
func TestACapSlowsOwnWorkBeforeItStopsAny(t *testing.T) {
	for _, c := range []struct {
		cap, secondBid string
		want           []int64
	}{
		{"900W", "0", []int64{0, 0}},
		{"899W", "0", []int64{297, 297}},
		{"720W", "0", []int64{240, 240}},
		{"719W", "0", []int64{237, 237}},
		{"300W", "0", []int64{100, 100}},
		{"299W", "0", []int64{100, -1}},
		{"900W", "1", []int64{0, 0}},
		{"720W", "1", []int64{210, 0}},
	} {
		w := newClusterWorld(t)
		w.slowableNode("n1", "north", 3)
		wide, narrow := w.startNow(2, "0"), w.startNow(1, c.secondBid)
		w.set(northWith("power: {cap: " + c.cap + "}"))
		w.run()
		expect.Equal(t, fmt.Sprintf("limits under %s with a second bid of %s", c.cap, c.secondBid), w.powerLimitsOf(wide, narrow), c.want)
	}
}

func TestOwnWorkIsSlowedOnlyWhereItsGPUsAndThePolicyAllowIt(t *testing.T) {
	const profile = "{kind: DeviceProfile, model: g1, idle: 20W, training: {speed: 1, power: 300W, powerSteps: [{cap: 280W, speed: 0.95}]}}"
	for name, c := range map[string]struct {
		takes  workload.PowerRange
		policy string
		want   []workload.BoardWatts
	}{
		"a minimum below the draw":  {workload.PowerRange{Min: 299}, southSite, []workload.BoardWatts{299}},
		"a minimum at the draw":     {workload.PowerRange{Min: 300}, southSite, nil},
		"no known minimum":          {workload.PowerRange{}, southSite, nil},
		"a fixed limit":             {workload.PowerRange{Fixed: true, Min: 100}, southSite, nil},
		"steps in the profile":      {workload.PowerRange{Min: 100}, profile, nil},
		"an older release's habits": {workload.PowerRange{Min: 100}, upgradedCluster, nil},
	} {
		w := newClusterWorld(t, c.policy)
		w.node("n1", "north", "g1", 1)
		w.setPowerRange("n1", c.takes)
		w.startNow(1, "0")
		w.set(northWith("power: {cap: 250W}"))
		expect.Equal(t, name, w.composed().paces.ownLimits, c.want)
	}
}

func TestAHallsCapSlowsNoOwnWorkOutsideIt(t *testing.T) {
	for power, want := range map[string][]int64{
		"halls: [{name: a, cap: 150W}]":            {150, 0},
		"cap: 450W, halls: [{name: a, cap: 150W}]": {150, 0},
		"cap: 390W, halls: [{name: a, cap: 150W}]": {150, 240},
		"cap: 240W, halls: [{name: a, cap: 150W}]": {120, 120},
		"cap: 9kW, halls: [{name: a, cap: 9kW}]":   {0, 0},
	} {
		w := newClusterWorld(t)
		w.slowableNode("n1", "north/a", 1)
		inside := w.startNow(1, "0")
		w.slowableNode("n2", "north/b", 1)
		outside := w.startNow(1, "0")
		w.set(northWith("power: {" + power + "}"))
		w.run()
		expect.Equal(t, power, w.powerLimitsOf(inside, outside), want)
	}
}

// Beside the job's 300 W, the machine draws 3 kW at work and 20 W at rest.
func TestOwnWorkIsSlowedForACustomersMachineButNotForTheHosts(t *testing.T) {
	for node, want := range map[string]int64{"acme": 210, "own": 0} {
		w := newClusterWorld(t, customer("acme", "energy: 0.08 USD/kWh"))
		w.slowableNode("n1", "north", 1)
		w.node(node, "north", "a1", 1)
		id := w.startNow(1, "0")
		w.set(northWith("power: {cap: 3210W}"))
		w.run()
		expect.Equal(t, "the limit beside "+node, w.powerLimitsOf(id), []int64{want})
	}
}

func TestACardsOwnPowerLimitBoundsItsJobs(t *testing.T) {
	type order struct {
		watts, limit int64
		loose        bool
	}
	for name, c := range map[string]struct {
		limit, steps, cap string
		want              order
	}{
		"below the job's draw":  {"250W", "", "9kW", order{250, 250, false}},
		"at the job's draw":     {"300W", "", "9kW", order{300, 300, false}},
		"above the job's draw":  {"350W", "", "9kW", order{300, 350, true}},
		"under a cap":           {"250W", "", "200W", order{200, 200, false}},
		"above the site's step": {"250W", ", powerSteps: [{cap: 200W, speed: 0.8}]", "200W", order{200, 200, false}},
		"at an unneeded step":   {"250W", ", powerSteps: [{cap: 250W, speed: 0.9}]", "9kW", order{250, 250, false}},
	} {
		w := newClusterWorld(t, fmt.Sprintf("{kind: DeviceProfile, model: g1, idle: 20W, tuning: [{powerLimit: %s}], training: {speed: 1, power: 300W%s}}",
			c.limit, c.steps))
		w.slowableNode("n1", "north", 1)
		w.startNow(1, "0")
		w.set(northWith("power: {cap: " + c.cap + "}"))
		w.run()
		work := w.s.Devices.At("n1/0").Work
		expect.Equal(t, name, order{work.Watts, work.PowerCap, work.LooseCap}, c.want)
		if c.cap == "9kW" {
			expect.Equal(t, name+": the site's pace", w.composed().paces.bySite["north"], pace{})
		}
	}
}
