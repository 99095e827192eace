package planner

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// estimatedASICs adds machines of an unknown model without a sensor, and returns what each is taken to draw.
func (w *world) estimatedASICs(node string, n int) int64 {
	w.realNode(node, "a9", "sha256d", n)
	return w.s.Rate(w.s.Policy, w.s.Devices.Ref(workload.NewDeviceID(workload.NodeID(node), 0))).Working()
}

func TestOnlyACurtailmentKeepsAMarginForEstimatedWatts(t *testing.T) {
	call := func(keys string) string { return overrideNamed("call", keys) }
	for name, c := range map[string]struct {
		policy   []string
		machines int64 // The margin is 5 % of so many machines' draw.
	}{
		"a curtailment":             {[]string{curtail("90kW")}, 3},
		"a curtailment of one node": {[]string{call("scope: {node: two}, power: {to: 90kW}")}, 2},
		"the site's own cap":        {[]string{northWith("power: {cap: 90kW}")}, 0},
		"a node's curtailment under the site's own cap": {
			[]string{northWith("power: {cap: 90kW}"), call("scope: {node: two}, power: {to: 90kW}"), overrideNamed("a", "scope: {node: n1}, use: mine")}, 2},
		"a meter's cap":             {[]string{call("scope: {site: north}, power: {to: 90kW, fallback: 80kW}")}, 0},
		"an older release's habits": {[]string{curtail("90kW"), upgradedCluster}, 0},
	} {
		w := newClusterWorld(t, append(c.policy, realMiners)...)
		w.node("n1", "north", "g1", 1)
		each := w.estimatedASICs("two", 2)
		w.estimatedASICs("one", 1)
		w.realNode("profiled", "a1", "sha256d", 1)
		w.estimatedASICs("gone", 1)
		w.patchDevice("gone/0", func(d *state.Device) { d.Use.Kind = workload.Offline })
		var sum int64
		for _, margin := range w.composed().zones.margins {
			sum += margin
		}
		expect.Equal(t, name, sum, c.machines*each/20)
	}
}

func TestAHallsOwnCapIsNoCurtailment(t *testing.T) {
	for keys, want := range map[string]bool{
		"scope: {site: north, hall: a}, power: {to: 5kW}": true,
		"scope: {site: north, hall: a}, power: {to: 7kW}": false,
		"scope: {site: north}, power: {to: 6kW}":          false,
		"scope: {site: north, hall: a}, use: mine":        false,
	} {
		w := newWorld(t, northWith("power: {halls: [{name: a, cap: 6kW}]}"), overrideNamed("call", keys))
		w.node("n1", "north/a", "g1", 1)
		zs := w.composed().zones
		expect.Equal(t, keys, zs.curtailed(zs.list[zs.at[zoneKey{site: "north", hall: "a"}]]), want)
	}
}

func TestOnlyAMetersCapInForceCorrectsASitesEstimates(t *testing.T) {
	const metered = "power: {to: 9kW, fallback: 8kW}"
	for keys, want := range map[string]bool{
		"scope: {site: north}, " + metered:                              true,
		"scope: {site: south}, " + metered:                              false,
		"scope: {site: north}, until: 2026-01-15T11:00:00Z, " + metered: false,
		"scope: {site: north}, power: {to: 9kW}":                        false,
		"scope: {site: north}, use: mine":                               false,
	} {
		w := newWorld(t, southSite, overrideNamed("meter", keys))
		expect.Equal(t, keys, HasLiveMeter(w.docs, "north", w.at), want)
	}
}

// The estimated machines could use more than any of these caps. The margin is 5 % of the watts that it leaves to them.
func TestTheMarginForEstimatesComesOutOfTheMinersRoom(t *testing.T) {
	for name, c := range map[string]struct {
		bid        string // It is that of a running job of 600 W.
		hosts      bool
		cap, wants int64
	}{
		"without a job":                         {"", false, 4200, 200},
		"beside a paid job":                     {"1", false, 4800, 200},
		"beside own work":                       {"0", false, 4800, 200},
		"beside a paid job and a customer":      {"1", true, 4800, 200},
		"beside own work that would give way":   {"0", true, 4200, 200},
		"beside a job that needs all the power": {"1", false, 600, 0},
	} {
		w := newClusterWorld(t, realMiners, customer("acme", "energy: 0.08 USD/kWh"),
			"{kind: DeviceProfile, model: g1, idle: 0W, training: {speed: 1, power: 300W}}")
		w.caps = false
		w.node("n1", "north", "g1", 2)
		if c.bid != "" {
			w.startNow(2, c.bid)
		}
		if c.hosts {
			w.node("acme", "north", "a1", 1)
		}
		w.estimatedASICs("asics", 4)
		w.set(curtail(fmt.Sprint(c.cap, "W")))
		b := w.composed()
		site := b.zones.at[zoneKey{site: "north"}]
		expect.Equal(t, name, b.headroom.estimated[site], c.wants)
	}
}

func TestAMachineThatFitsOnlyWithoutTheMarginRestsAndSaysWhy(t *testing.T) {
	for percent, want := range map[int64]int{104: 1, 105: 2} {
		w := newClusterWorld(t, realMiners)
		each := w.estimatedASICs("asics", 2)
		w.set(curtail(fmt.Sprint(2*each*percent/100, "W")))
		w.run()
		w.run()
		expect.Equal(t, fmt.Sprint("miners under a cap of ", percent, " % of their estimate"), 2-w.uses()["parked"], want)
		for _, d := range w.s.Devices.All() {
			expect.Equal(t, "the reason names the margin", has(d.Reason, workload.FigKeptFreeForEstimates), d.Assigned.Kind == workload.Parked)
		}
	}
}

func TestNoJobOutsideTheDecisionStopsForTheMargin(t *testing.T) {
	for short, want := range map[int64]bool{0: false, 1: true} {
		w := newClusterWorld(t, realMiners)
		w.node("n1", "north", "g1", 1)
		w.caps = false
		id := w.startNow(1, "1")
		w.drain(state.DrainTerms{}, "n1")
		w.estimatedASICs("asics", 1)
		rest := w.s.Rate(w.s.Policy, w.s.Devices.Ref("asics/0")).Rest()
		w.set(curtail(fmt.Sprint(300+rest-short, "W")))
		expect.Equal(t, fmt.Sprint("the job stops under a cap that lacks ", short, " W"), w.decidedRound().Stops(id), want)
	}
}

func TestSlowedOwnWorkCountsAtFullSpeedAgainstTheMargin(t *testing.T) {
	for bid, want := range map[string]int64{"0": 300 - 20, "1": 200 - 20} {
		w := newClusterWorld(t)
		w.node("n1", "north", "g1", 1)
		w.startNow(1, bid)
		w.patchDevice("n1/0", func(d *state.Device) { d.Work.Watts = 200 })
		expect.Equal(t, "watts above rest at a bid of "+bid, w.composed().headroom.runningJobWatts(), []int64{want})
	}
}
