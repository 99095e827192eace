package replay

import (
	"testing"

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
