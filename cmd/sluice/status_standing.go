package main

import (
	"fmt"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/workload"
)

// addStanding shows what a site owes for its highest draw, has left of its quota, has to draw and earns from the grid.
func (a *app) addStanding(l *lines, site *sluicev1.SiteStatus, cur string) {
	if p := site.GetHighest(); p != nil {
		l.add("highest", "%s  %s so far, which costs %s %s; above it a kWh costs %s more until %s", site.GetName(), watts(p.GetWatts()),
			workload.Decimal(p.GetCost(), 2), cur, perKWh(p.GetAboveMicroPerKwh(), cur), a.at(p.GetUntilMs()))
	}
	for _, p := range site.GetPromises() {
		next := ""
		if p.GetFromMs() != 0 {
			next = fmt.Sprintf("; from %s to %s", a.at(p.GetFromMs()), a.at(p.GetUntilMs()))
		}
		l.add("promised", "%s  %s less when called (%s), for %s%s", site.GetName(), watts(p.GetWatts()), p.GetCalendar(), perHour(p.GetEarnsMicroPerHour(), cur), next)
	}
	if pay := site.GetGridMicroPerHour(); pay > 0 {
		l.add("grid", "%s  pays %s, which is part of the revenue", site.GetName(), perHour(pay, cur))
	}
	for _, f := range site.GetFloors() {
		kept := "kept"
		if f.GetNowW() < f.GetLeastW() {
			kept = "NOT kept"
		}
		l.add("floor", "%s  %s of at least %s (%s): %s", place{site.GetName(), f.GetHall()}, watts(f.GetNowW()), watts(f.GetLeastW()), f.GetCalendar(), kept)
	}
	if q := site.GetQuota(); q != nil {
		l.add("quota", "%s", a.quotaWords(q, cur))
	}
}

// budgetWords says how far a tenant's budget is used up.
func budgetWords(b *sluicev1.Budget, cur string) string {
	return fmt.Sprintf("%s  %s of %s %s spent, running jobs may cost %s", b.GetTenant(), workload.Decimal(b.GetSpent(), 2), workload.Decimal(b.GetAmount(), 2), cur,
		workload.Decimal(b.GetCommitted(), 2))
}

func (c checkup) budgets(st *sluicev1.Status) {
	var near []string
	for _, b := range st.GetBudgets() {
		if workload.MulDiv(b.GetSpent(), 100, max(b.GetAmount(), 1), workload.Down) >= incident.NearlySpent {
			near = append(near, budgetWords(b, st.GetCurrency()))
		}
	}
	if len(near) > 0 {
		c.warn("budgets", "its jobs wait for the next month; raise the Tenant's budget to start them", "%s", some(near))
	}
}
