package incident

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Five machines of 3 kW do not answer.
func TestAHostLosesFeesAndAnOutageStaysCritical(t *testing.T) {
	for price, want := range map[int64]workload.Rate{80_000: 1_200_000, 0: 0} {
		f := hall(t, 10, 5)
		for slot, id := range f.View.Nodes.At("n1").Devices {
			owner := []workload.TenantName{"red", "blue"}[slot%2]
			f.View.Devices.Ref(id).Hosting = &state.Hosting{Owner: owner, Energy: revenue.Sale{Item: revenue.ItemEnergy, Price: price}}
			f.Suspects = append(f.Suspects[:slot], f.View.Devices.Ref(id))
		}
		all := List(f)
		expect.Equal(t, "cost", all[0].Cost, want)
		expect.Equal(t, "severity", all[0].Severity(), SeverityCritical)
		own := OfTenants(f.View, all, []workload.TenantName{"blue"})[0]
		expect.Equal(t, "blue's part", own.What+": "+own.Text, "n1/1, 3: It is offline, and may hash on")
	}
}
