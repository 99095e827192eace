package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A device that was seen to do other than its profile is decided by what it
// does, and its neighbours by the profile.
func TestMeasuredRateDecides(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 3)
	measured := func(id workload.DeviceID, rates ...workload.Measured) {
		w.do(state.Command{Actor: "node/n1", Devices: &state.DevicesChanged{Node: "n1", Measured: []state.DeviceMeasured{{Device: id, Rates: rates}}}})
	}
	kas := func(v int64) workload.Measured {
		return workload.Measured{Algorithm: "kheavyhash", Miner: "practice", Hashrate: v, Low: v / 100 * 98, High: v / 100 * 102}
	}
	const nominal = 1_000_000_000_000 // 1 GH/s in milli-hashes
	measured("n1/0", kas(nominal/10*6))
	measured("n1/1", kas(nominal/100*101))
	w.run()
	// At six tenths KAS brings less than RVN; within the interval the profile stands.
	w.wantUses(map[string]int{"KAS": 2, "RVN": 1})
	if d := w.s.Devices.At("n1/0"); d.Assigned.Option != "RVN" {
		t.Errorf("the slow device is ordered to %s", d.Assigned)
	}
	work := w.s.Devices.At("n1/1").Work.Hash
	if work != nominal {
		t.Errorf("accounted %d", work)
	}
	measured("n1/2", kas(nominal/10*11))
	w.pass(3600_000_000_000)
	w.run()
	if d := w.s.Devices.At("n1/2"); d.Assigned.Option != "KAS" || d.Work.Hash != nominal/10*11 {
		t.Errorf("the fast device is ordered to %s and accounted at %d", d.Assigned, d.Work.Hash)
	}
	// Garbage decides nothing.
	measured("n1/0", kas(nominal*40))
	w.pass(3600_000_000_000)
	w.run()
	if d := w.s.Devices.At("n1/0"); d.Work.Hash > nominal {
		t.Errorf("accounted at %d", d.Work.Hash)
	}
}
