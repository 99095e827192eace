package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func TestPowerByHandAgainstCaps(t *testing.T) {
	f, op := working(t)
	power := func() *sluicev1.Power {
		t.Helper()
		m, err := op.GetPower(t.Context(), &sluicev1.GetPowerRequest{})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	m := power()
	if len(m.Zones) != 1 || m.StopMs != 10_000 || len(m.Energy) != 1 || len(m.Orders) != 0 {
		t.Fatalf("%v", m)
	}
	// 279 W x 1.04, rounded up, for each of eight; at rest 22 W x 1.04.
	z := m.Zones[0]
	if z.Site != "hall-1" || z.NowW != 8*291 || z.CapW != 3000 || z.CapBy != "" || z.ShedW != 8*(291-23) || z.Devices != 8 || z.OverSinceMs != 0 {
		t.Errorf("%v", z)
	}
	// KAS grosses 73 184 less 4 %, for 268 W more than at rest.
	if l := m.Lines; len(l) != 1 || l[0].Model != "RTX 3080" || l[0].Devices != 8 || l[0].ParksAboveMicroPerKwh < 262_000 || l[0].ParksAboveMicroPerKwh > 262_300 ||
		l[0].StartsBelowMicroPerKwh >= l[0].ParksAboveMicroPerKwh || l[0].StartsBelowMicroPerKwh <= 0 {
		t.Errorf("%v", l)
	}

	f.apply(`{kind: Override, name: low, scope: {site: hall-1}, power: {to: 1kW}, reason: "the grid asked"}`)
	m = power()
	if z := m.Zones[0]; z.CapW != 1000 || z.CapBy != "low" || z.OverSinceMs != m.ToMs {
		t.Errorf("over its cap: %v", z)
	}
	// No round has been decided since, as while decisions are frozen: the bound holds all the same.
	if s, err := op.GetStatus(t.Context(), &sluicev1.GetStatusRequest{}); err != nil || s.Sites[0].CapW != 1000 || s.PowerW.Cap != 1000 {
		t.Errorf("the status names another cap: %v, %v", s.GetSites(), err)
	}
	if o := m.Orders; len(o) != 1 || o[0].Name != "low" || o[0].What != "cap" || o[0].CapW != 1000 || o[0].Scope != "hall-1" || o[0].Reason != "the grid asked" || o[0].UntilMs != 0 {
		t.Errorf("%v", o)
	}
	if _, err := op.GetPower(t.Context(), &sluicev1.GetPowerRequest{Hours: 25}); kindOf(err) != workload.Invalid {
		t.Errorf("25 hours: %v", err)
	}
}

func TestOrdersInForceAndAhead(t *testing.T) {
	f, op := working(t)
	soon, past := f.now.Time().Add(3*time.Hour).Format(time.RFC3339), f.now.Time().Add(-time.Hour).Format(time.RFC3339)
	f.apply(`{kind: Override, name: ended, power: {to: 1kW}, until: "` + past + `", reason: over}`)
	f.apply(`{kind: Override, name: later, use: park, from: "` + soon + `", reason: maintenance}`)
	f.apply(`{kind: Calendar, name: evening, site: hall-1, reduce: {by: 1kW}, reference: "contract 7"}`)
	f.apply(`{kind: Calendar, name: dear, site: hall-1, reduce: {to: 1kW}, strike: {low: 5 USD/kWh, high: 9 USD/kWh}}`)
	m, err := op.GetPower(t.Context(), &sluicev1.GetPowerRequest{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, o := range m.Orders {
		got = append(got, fmt.Sprintf("%s %s %d %s", o.Name, o.What, o.CapW, o.Reason))
	}
	if want := "evening cap 2000 contract 7, later park -1 maintenance"; strings.Join(got, ", ") != want {
		t.Errorf("%s, want %s", strings.Join(got, ", "), want)
	}
	if z := m.Zones[0]; z.CapW != 2000 || z.CapBy != "evening" {
		t.Errorf("%v", z)
	}
}

func TestAnOfferIsAmongTheRulesInForce(t *testing.T) {
	f, op := working(t)
	f.apply(`{kind: Calendar, name: paid, site: hall-1, offer: {baseline: 2kW, pay: 900 USD/MWh}}`)
	m, err := op.GetPower(t.Context(), &sluicev1.GetPowerRequest{})
	if got := m.GetOrders(); err != nil || len(got) != 1 || got[0].Name != "paid" {
		t.Errorf("got %v, %v; want the Calendar paid", got, err)
	}
}
