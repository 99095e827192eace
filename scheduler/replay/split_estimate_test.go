package replay

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnEstimateCountsTheEnergyAboveIdleAndNoASIC(t *testing.T) {
	fleet := []cards{{model: "both", count: 2, speed: 1, usdPerDay: 4.8}}
	s := gpuHall(t, fleet, 1)
	s.Start.Devices.Ref(fleet[0].id(1)).Kind = workload.ASIC
	s.Jobs = []Job{{At: s.From, Spec: workload.Spec{Gang: workload.Gang{GPUs: 1}, Value: workload.Value{Bid: 1e6}}}}
	prices, _ := s.EnergyPrices("north")
	var dayOfOneKW workload.Money
	for _, quarter := range prices {
		dayOfOneKW += workload.Money(quarter.MicroPerKWh) / 4
	}
	e := s.newSplitEstimator()
	expect.Equal(t, "the GPUs", []any{len(e.groups), e.groups[0].gpus}, []any{1, []workload.DeviceID{fleet[0].id(0)}})
	// A card draws 220 W more for mining, and 320 W more in a job.
	expect.Equal(t, "a day of mining", e.groups[0].mining, groupWork{margin: 4_800_000 - dayOfOneKW*220/1000, wattHours: 24 * 220})
	expect.Equal(t, "the margin of a job", e.jobs[0].placements[0].margin, workload.Rate(1e6-dayOfOneKW/24*320/1000))
}

func TestAPlayedSplitCorrectsTheEstimatesNearIt(t *testing.T) {
	gpus := []workload.DeviceID{"n/0", "n/1", "n/2", "n/3", "n/4"}
	e := &splitEstimator{groups: []gpuGroup{{sample: &state.Device{}, gpus: gpus, mining: groupWork{margin: 100}}}, until: 1}
	search := SplitSearch{estimator: e}
	nets := func() (all []workload.Money) {
		for mining := range len(gpus) + 1 {
			all = append(all, e.net(e.estimate([]int{mining})))
		}
		return all
	}
	expect.Equal(t, "before a play", nets(), []workload.Money{0, 100, 200, 300, 400, 500})
	search.Record(e.splitOf([]int{4}), 400-70)
	search.Record(e.splitOf([]int{1}), 100-10)
	expect.Equal(t, "after two", nets(), []workload.Money{0 - 10, 100 - 10, 200 - 30, 300 - 50, 400 - 70, 500 - 70})
}

func TestAJobOfAnEstimatePrefersTheGPUsThatPayMost(t *testing.T) {
	s := gpuHall(t, []cards{{model: "a", count: 1, speed: 1}, {model: "b", count: 1, speed: 2}}, 1)
	s.Jobs = []Job{{At: s.From, Spec: workload.Spec{Gang: workload.Gang{GPUs: 1}, Value: workload.Value{Bid: 1e6}}}}
	var pay []workload.Rate
	for _, p := range s.newSplitEstimator().jobs[0].placements {
		pay = append(pay, p.pay)
	}
	expect.Equal(t, "pay", pay, []workload.Rate{2e6, 1e6})
}
