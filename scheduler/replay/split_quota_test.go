package replay

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAQuotaGoesToTheMinersThatEarnMostByTheirEnergy(t *testing.T) {
	north, south := gpuGroup{sample: &state.Device{Site: "north"}}, gpuGroup{sample: &state.Device{Site: "south"}}
	e := splitEstimator{groups: []gpuGroup{north, north, south}}
	work := []groupWork{{margin: 100, wattHours: 1000}, {margin: 300, wattHours: 1000}, {margin: 7, wattHours: 1000}}
	for quota, want := range map[int64]workload.Money{0: 7, 1000: 300 + 7, 1500: 300 + 50 + 7, 3000: 300 + 100 + 7} {
		left := map[workload.SiteName]int64{"north": quota}
		expect.Equal(t, fmt.Sprint("the margin within ", quota, " Wh"), e.minersWithinQuotas(work, left), want)
		expect.Equal(t, "what is left", left, map[workload.SiteName]int64{"north": max(quota-2000, 0)})
	}
}

// Four GPUs idle at 30 W for one day.
func TestTheIdleDrawComesOutOfAQuotaFirst(t *testing.T) {
	for quota, want := range map[string]int64{"10kWh": 10_000 - 4*30*24, "1kWh": 0} {
		site := "{kind: Site, name: north, zone: UTC, tariff: flat, power: {cooling: {pue: 1.0}}, energyQuota: {amount: " + quota + ", per: day}}"
		s := gpuHall(t, []cards{{model: "both", count: 4, speed: 1, usdPerDay: 4.8}}, 1, site)
		expect.Equal(t, "what is left of "+quota, s.spareEnergy(), map[workload.SiteName]int64{"north": want})
	}
}

func TestWorkThatDrawsNothingAboveIdleKeepsItsMarginUnderAQuota(t *testing.T) {
	left := map[workload.SiteName]int64{"north": 0}
	expect.Equal(t, "margin", spendQuota(left, "north", groupWork{margin: 7}), 7)
}
