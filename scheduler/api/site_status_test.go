package api

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const standingText = `kind: Site
name: hall-1
zone: Europe/Berlin
power: {cap: 10kW, cooling: {pue: 1.1}}
tariff: peaky
legalEntity: Example Mining LLC
---
kind: Tariff
name: peaky
currency: USD
bands: [{price: 0.02 USD/kWh}]
demandCharge: {price: 6 USD/kW, per: month}
---
kind: Calendar
name: reserve
site: hall-1
reduce: {to: 4kW}
window: {hours: "17:00-21:00"}
credit: 87600 USD/MW-year
---
kind: Tenant
name: research
borrow: 8 GPU
budget: 500 USD/month
`

// What a site owes and earns as a whole, what tenants may still spend and whose money
// it is stand in the answers, once every server of the cluster acts on it.
func TestStandingsAreTold(t *testing.T) {
	f := newFake(t)
	op := NewOperator(f.core(), quiet())
	f.observe()
	apply := func() []string {
		t.Helper()
		m, err := op.ApplyPolicy(as(t, "ann", identity.Admin), &sluicev1.ApplyPolicyRequest{Document: standingText})
		if err != nil {
			t.Fatal(err)
		}
		return m.GetNotes()
	}
	follow := func() {
		if c, some := leader.Quotes(f.View(), nil, f.now); some {
			f.must(c)
		}
		if c, some := leader.Bills(f.View(), f.now, nil); some {
			f.must(c)
		}
	}
	if notes := strings.Join(apply(), "\n"); !strings.Contains(notes, "demandCharge will count after sluice cluster raise") || !strings.Contains(notes, "budget will count") {
		t.Errorf("told %q", notes)
	}
	follow()
	if s, err := op.GetStatus(t.Context(), nil); err != nil || len(s.GetBudgets()) != 0 || s.GetSites()[0].GetHighest() != nil {
		t.Errorf("before all servers act on them: %v, %v", s.GetBudgets(), err)
	}
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	if notes := apply(); len(notes) != 0 {
		t.Errorf("told %q", notes)
	}
	follow()
	f.settle()
	f.advance(time.Hour)
	f.observe()
	follow()
	s, err := op.GetStatus(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	site := s.GetSites()[0]
	if site.GetLegalEntity() == "" || site.GetHighest().GetWatts() == 0 || site.GetHighest().GetAboveMicroPerKwh() == 0 || len(site.GetPromises()) != 1 ||
		site.GetPromises()[0].GetEarnsMicroPerHour() != 60_000 || len(s.GetBudgets()) != 1 || s.GetBudgets()[0].GetAmount() != 500_000_000 {
		t.Errorf("status has %+v, %+v", site, s.GetBudgets())
	}
	m, err := op.GetMoney(t.Context(), &sluicev1.GetMoneyRequest{})
	if err != nil {
		t.Fatal(err)
	}
	total := m.GetTotals()
	if total.GetGridRevenue() != 60_000 || total.GetPeakCharges() == 0 || len(m.GetEntities()) != 1 || m.GetEntities()[0].GetLegalEntity() != "Example Mining LLC" ||
		workload.Money(m.GetEntities()[0].GetNet()) != workload.Money(total.GetNet()) {
		t.Errorf("money has %+v, %+v", total, m.GetEntities())
	}
	// As in the books, energy is without the charge for the highest draw.
	type amounts interface {
		GetRevenue() int64
		GetEnergy() int64
		GetPeakCharges() int64
		GetNet() int64
	}
	all := []amounts{total, m.GetEntities()[0]}
	for _, p := range m.GetPoints() {
		all = append(all, p)
	}
	for _, a := range all {
		if a.GetRevenue()-a.GetEnergy()-a.GetPeakCharges() != a.GetNet() {
			t.Errorf("net is not revenue less energy and peak charges: %+v", a)
		}
	}
	if e := m.GetEntities()[0]; e.GetEnergy() != total.GetEnergy() || e.GetPeakCharges() != total.GetPeakCharges() {
		t.Errorf("the only entity has %+v of %+v", e, total)
	}
}
