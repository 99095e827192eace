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
