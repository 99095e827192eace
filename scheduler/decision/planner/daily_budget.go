package planner

import (
	"maps"

	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// An operator without Sluice spends a quota by an even daily budget. Each midnight, the rest of the quota is divided
// among the days that are left. Idle draw and jobs come off a day's share first, and miners get the remainder in the
// day's best hours.

// dailyBudget is what a site may have drawn in its quota's period when a day ends.
type dailyBudget struct {
	until     workload.Instant
	wattHours int64
}

// WithBudgets returns the rule with a new daily budget for each site whose day has ended. A replay calls it before
// every round, and has a round at every midnight.
func (r Rule) WithBudgets(v *state.View, now workload.Instant) Rule {
	if !r.DailyBudget || v.Book == nil {
		return r
	}
	budgets := map[workload.SiteName]dailyBudget{}
	maps.Copy(budgets, r.budgets)
	for d := range v.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		if d.Site.EnergyQuota == nil || now < budgets[name].until {
			continue
		}
		_, end, amount := r.Quota(d.Site, now)
		_, midnight := config.PeriodOf("day", now, d.Site.Location())
		until := min(midnight, end)
		used := workload.MulDiv(v.Book.Drawn[name], 1, workload.HourMillis, workload.Up)
		share := workload.MulDiv(max(amount-used, 0), int64(until-now), int64(end-now), workload.Down)
		budgets[name] = dailyBudget{until: until, wattHours: used + share}
	}
	r.budgets = budgets
	return r
}

// spendBudget returns the price of a kWh at which a site's miners use up today's budget. If the present hour fits
// only in part, the result has the site's whole draw as its Watts.
func (eb *energyBuilder) spendBudget(site workload.SiteName, usedWh int64) lookahead.Quota {
	budget := eb.terms.rule.budgets[site]
	load, bursts := eb.jobLoad(site, budget.until)
	expected := load
	if past := eb.aboveIdle(site, eb.View.JobLoads[site]); past.Watts > load.Watts {
		expected = past
	}
	floor := eb.baseLoad(site)
	spare := budget.wattHours - usedWh - workload.MulDiv(floor+expected.Watts, int64(budget.until-eb.Now), workload.HourMillis, workload.Up)
	miners := eb.demandWith(site, state.JobLoad{Devices: expected.Devices})
	lines := eb.timerLines(site, eb.terms.rule.timers[site].Limits, floor)
	worth := eb.newForecaster(site).futureUntil(budget.until, true).Outcomes().Quota(miners, spare, lines)
	worth.Watts += floor + load.Watts + bursts
	return worth
}
