package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The gang has two GPUs in each rack. Those of r1 draw 400 W, those of r2 the 300 W of their profile.
func TestAGangCountsInEachClassByWhatItDrawsThere(t *testing.T) {
	w := cappedRacks(t, 1, 2, 9000, 9000)
	id := w.startNow(4, "1")
	w.measureJob(id, 300)
	for _, dev := range w.s.Nodes.At("n0-1").Devices {
		w.do(state.Command{Drew: &state.DevicesDrew{Devices: []state.DeviceDrew{{Device: dev, Since: w.s.Devices.At(dev).Since, Watts: 400}}}})
	}
	b, j := w.composedOn(terms{measured: true}), w.s.Jobs.Ref(id)
	expect.Equal(t, "watts", []workload.BoardWatts{b.paces.measuredDrawIn(j, 0), b.paces.measuredDrawIn(j, 1)}, []workload.BoardWatts{400, 300})
}

func TestAnOfferStatesItsMeasuredExcessAndItsPayApartFromItsClaim(t *testing.T) {
	for bid, paid := range map[string]bool{"1": true, "0": false} {
		w := worldOfG1(t, 1)
		w.measureJob(w.startNow(1, bid, high), 340)
		b := w.composedOn(terms{measured: true})
		got := b.Problem.Offers[0]
		expect.Equal(t, "watts and their excess", []int64{got.WattsMeter, got.OverdrawWatts}, []int64{340, 40})
		expect.Equal(t, "pays at a bid of "+bid, got.PaidMicroPerHour == b.paid(0) && got.PaidMicroPerHour > 0, paid)
	}
}
