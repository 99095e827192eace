package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOneASICOfANewModelIsMeasuredUnderAFullCap(t *testing.T) {
	for name, c := range map[string]struct {
		hashrate int64
		want     int
	}{"better": {200e15, 2}, "worse": {85e15, 0}} {
		w := newWorld(t, realMiners, northHaving("power: {cap: 7kW}"))
		w.realNode("old", "a1", "sha256d", 2)
		w.run()
		w.pass(time.Hour)
		w.realNode("new", "a9", "sha256d", 2)
		minersAfter := func(d time.Duration) (ids []workload.DeviceID) {
			for range 3 {
				w.pass(d / 3)
				w.run()
			}
			for _, id := range []workload.DeviceID{"new/0", "new/1"} {
				if w.s.Devices.At(id).Assigned.Kind == workload.Mining {
					ids = append(ids, id)
				}
			}
			return ids
		}
		pilots := minersAfter(30 * time.Minute)
		if len(pilots) != 1 {
			t.Fatalf("%s: got the pilots %v, want one", name, pilots)
		}
		w.wantReason("parked", workload.CodeCap)
		w.measure(pilots[0], c.hashrate, 3000)
		expect.Equal(t, name, len(minersAfter(time.Hour)), c.want)
	}
}

// Two g1 fill the cap or the ceiling.
func TestOneGPUOfANewModelIsMeasuredAtTheCostOfAnotherMiner(t *testing.T) {
	for _, rule := range []string{northHaving("power: {cap: 800W}"), targetHaving("use: mining, measure: devices, max: 2 GPUs")} {
		w := newWorld(t, realMiners, rule)
		w.node("old", "north", "g1", 4)
		w.run()
		w.pass(time.Hour)
		w.realNode("new", "g9", "", 2)
		w.run()
		w.run()
		got := []workload.Code{w.s.Devices.At("new/0").Reason.Code, w.s.Devices.At("new/1").Reason.Code}
		if (got[0] == workload.CodeMeasuring) == (got[1] == workload.CodeMeasuring) {
			t.Errorf("%s: got the reasons %v, want one GPU on trial", rule, got)
		}
	}
}

func TestAMissingPilotHoldsBackNoExchange(t *testing.T) {
	b := &Board{}
	b.rows = []rowName{{kind: config.KindDeviceProfile}, {kind: config.KindTarget}}
	b.Problem.Rows = make([]decide.Row, 2)
	r := &Round{Board: b, Result: decide.Result{Targets: []decide.TargetReport{{Row: 0, Short: 1}, {Row: 1}}}}
	expect.Equal(t, "the row that an exchange must not harm", r.firstMissedRow(), decide.None)
	r.Result.Targets[1].Short = 1
	expect.Equal(t, "with a missed target", r.firstMissedRow(), 1)
}

func TestAPilotEndsNoRunningTrial(t *testing.T) {
	w := newWorld(t, realMiners, northHaving("power: {cap: 4300W}"))
	w.realNode("asic", "a9", "sha256d", 1)
	w.run()
	w.realNode("other", "a8", "sha256d", 1)
	for round := range 6 {
		w.pass(10 * time.Minute)
		w.run()
		if got := w.s.Devices.At("asic/0").Reason.Code; got != workload.CodeMeasuring {
			t.Fatalf("round %d: got the reason %s for the first ASIC, want MEASURING", round, got)
		}
	}
}
