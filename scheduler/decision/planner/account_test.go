package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/conflict"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Four GPUs rest at 80 W, and their node at 200 W. A job adds 290 W on one of them, and mining 190 W on each other.
func TestAPromiseCountsWhatCannotGiveWay(t *testing.T) {
	freeze := func(w *world) { w.set("{kind: Override, name: f, reason: r, scope: {node: n1}, freeze: true}") }
	silence := func(w *world) { w.do(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{"n1"}}}) }
	for name, c := range map[string]struct {
		grace  time.Duration
		change func(*world)
		want   int64
	}{
		"a quick job":               {time.Minute, func(*world) {}, 280},
		"a slow job":                {5 * time.Minute, func(*world) {}, 570},
		"a slow job that overdraws": {5 * time.Minute, func(w *world) { w.measureJob(1, 320) }, 590},
		"a frozen quick job":        {time.Minute, freeze, 280},
		"a frozen slow job":         {5 * time.Minute, freeze, 570},
		"a silent quick job":        {time.Minute, silence, 1140},
		"a silent slow job":         {5 * time.Minute, silence, 1140},
	} {
		w := newWorld(t, eveningCall+"}")
		w.server("n1", 50, 60)
		w.submit("job", 1, "1", savesWithin(c.grace))
		w.run()
		c.change(w)
		expect.Equal(t, name, w.composed().calls.bySite["north"][0].stuck, c.want)
	}
}

func TestASlowJobWaitsWhereItsNodeUsesUpAPromise(t *testing.T) {
	w := newWorld(t, eveningCall+"}")
	w.server("n1", 200, 200)
	id := w.submit("slow", 1, "1", savesWithin(5*time.Minute))
	w.run()
	w.wantJob(id, workload.Queued, workload.CodeNotice)
}

func TestTiersCountTheNodesOwnDraw(t *testing.T) {
	w := newWorld(t)
	w.server("n1", 50, 60)
	expect.Equal(t, "range", fmt.Sprint(drawRange(w.s, w.s.Effective(), "north")), "280 1440")
}

func TestConflictsCountWhatAPlaceCanDraw(t *testing.T) {
	const half = "{kind: Target, name: a, use: training, measure: power, total: cap, min: 50%, scope: {site: north}}"
	const untyped = "{kind: DeviceProfile, model: g1, idle: 20W, measure: true, training: {speed: 1, power: 300W}}"
	const floor = "{kind: Target, name: a, use: training, measure: power, min: 600W}"
	ceiling := func(watts string) string {
		return "{kind: Target, name: b, use: training, measure: power, max: " + watts + "}"
	}
	for name, c := range map[string]struct {
		documents []string
		want      int
	}{
		"half of four GPUs fits":        {[]string{untyped, half, ceiling("600W")}, 0},
		"half of four GPUs is too much": {[]string{untyped, half, ceiling("590W")}, 1},
		"the node leaves enough":        {[]string{floor, northHaving("power: {cap: 1040W}")}, 0},
		"the node leaves too little":    {[]string{floor, northHaving("power: {cap: 1030W}")}, 1},
	} {
		w := newWorld(t, c.documents...)
		w.server("n1", 100, 100)
		expect.Equal(t, name, len(conflict.Find(w.s.View(), w.docs, []config.Key{{Kind: config.KindTarget, Name: "a"}}, w.at)), c.want)
	}
}

// measureJob logs a draw for each device of a job, which counts as real from then on.
func (w *world) measureJob(id workload.JobID, watts workload.BoardWatts) {
	attempt, _ := w.s.Jobs.At(id).Current()
	for _, device := range attempt.Devices {
		d := w.s.Devices.At(device)
		d.Sim, d.Driver = false, "nvml"
		w.do(state.Command{Devices: &state.DevicesChanged{Node: d.Node, Devices: []workload.Device{d.Device}}})
		w.do(state.Command{Drew: &state.DevicesDrew{Devices: []state.DeviceDrew{{Device: device, Since: d.Since, Watts: watts}}}})
	}
}
