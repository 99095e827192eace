package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnUnusedGuaranteeEarnsAtThePlacesThatProvideIt(t *testing.T) {
	c := founded(t, hostingSite, "{kind: Tenant, name: acme, guarantee: 5 GPU, "+contractPrices+"}")
	a, b := GPUPlace{Site: "north", Hall: "a"}, GPUPlace{Site: "north", Hall: "b"}
	for name, tc := range map[string]struct {
		inJobs    int64
		providers map[GPUPlace]int64
		want      map[GPUPlace]workload.Rate // A guaranteed GPU costs 1.5 USD an hour.
	}{
		"four are unused": {1, map[GPUPlace]int64{a: 1, b: 3}, map[GPUPlace]workload.Rate{a: 1.5e6, b: 4.5e6}},
		"no GPUs":         {1, nil, map[GPUPlace]workload.Rate{{Site: "north"}: 6e6}},
		"all are in jobs": {5, nil, map[GPUPlace]workload.Rate{}},
	} {
		var held BilledDevices
		held.Add(BilledDevices{InJobs: map[workload.TenantName]int64{"acme": tc.inJobs}, Providers: tc.providers})
		got := map[GPUPlace]workload.Rate{}
		for _, rate := range c.s.StandingRevenue(c.s.Rules(), held) {
			got[rate.GPUPlace] = rate.Rate
		}
		expect.Equal(t, name, got, tc.want)
	}
}

func TestHostedMachinesEarnTheirFeeByTheHour(t *testing.T) {
	c := founded(t, hostingSite, hostedBy("machine: 72 USD/month")) // November has 720 hours.
	held := BilledDevices{Machines: map[HostedFleet]int64{{Site: "north", Owner: "acme"}: 3}}
	expect.Equal(t, "rates", c.s.StandingRevenue(c.s.Rules(), held), []StandingRate{{GPUPlace{Site: "north"}, "acme", revenue.MachineFees, 300_000}})
}
