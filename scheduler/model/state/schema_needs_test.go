package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestNewFieldsOfOldCommandsNeedNewerServers(t *testing.T) {
	for name, c := range map[string]Command{
		"a node that paces":    {Node: &NodeRegistered{Paces: true}},
		"a device that defies": {Node: &NodeRegistered{Devices: []workload.Device{{Defies: workload.Defiance{Cause: workload.NoAnswer}}}}},
		"dropped quotes":       {Quotes: &QuotesObserved{Gone: []string{"f"}}},
		"peaks":                {Quotes: &QuotesObserved{Peaks: map[workload.SiteName][2]ledger.PeakTerms{}}},
		"promises":             {Quotes: &QuotesObserved{Promises: map[workload.SiteName]workload.Rate{}}},
		"an assumed price":     {Quotes: &QuotesObserved{Energy: map[workload.SiteName][]ledger.Step{"s": {{Assumed: 1}}}}},
		"new work":             {Plan: &Plan{Reasons: []DeviceReason{{Work: &Work{}}}}},
		"a power limit":        {Plan: &Plan{Starts: []Start{{Devices: []Seat{{Work: Work{PowerCap: 1}}}}}}},
	} {
		expect.Equal(t, name, c.Needs(), Version10)
	}
	expect.Equal(t, "plain prices", Command{Quotes: &QuotesObserved{Observations: []market.Observation{{}}, Energy: energy(1)}}.Needs(), Version4)
	expect.Equal(t, "a pool's fee", Command{Payments: &PaymentsReported{Payments: []ledger.Payment{{Kind: ledger.Charged}}}}.Needs(), Version12)
	newer := []workload.Device{{PowerLimit: 1, Pace: 1}}
	expect.Equal(t, "devices for an old cluster", New().LoggableDevices(newer), []workload.Device{{}})
	expect.Equal(t, "for a new one", founded(t).s.LoggableDevices(newer), newer)
}
