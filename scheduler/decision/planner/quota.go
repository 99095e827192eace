package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// A quota of energy couples this hour with all hours to come. What couples them
// is one number, the price of a kWh beyond its tariff: at the right one the
// miners that bring least per kWh stay off in the dearest hours, and the quota
// lasts just as long as its period. Package lookahead finds it. A row is the backstop:
// it shares the quota out among hours of one price, and keeps the idle draw covered.

// Quota is what a site has left of its energy for the period.
type Quota struct {
	LeftWh      int64
	Until       workload.Instant
	MicroPerKWh int64 // what a kWh has to bring beyond its tariff to be among those that fit
	LimitW      int64 // what may be drawn now
}

// addQuotas prices the energy of the sites that have a quota.
func (eb *energyBuilder) addQuotas() {
	for d := range eb.Policy.OfKind(config.KindSite) {
		if d.Site.EnergyQuota == nil || eb.View.Book == nil {
			continue
		}
		name := workload.SiteName(d.Name)
		if _, ok := eb.zones.at[zoneKey{site: name}]; !ok {
			continue // no device there
		}
		q := eb.quota(name, d.Site)
		if eb.quotas == nil {
			eb.quotas = map[workload.SiteName]Quota{}
		}
		eb.quotas[name] = q
		if eb.raisePrice(name, q.MicroPerKWh); eb.terms.rule.Myopic { // it runs into the quota as into a cap
			eb.lowerCap(eb.zones.at[zoneKey{site: name}], q.LimitW-eb.fixedWatts(name))
		}
	}
}

// addQuotas bounds the draw of the sites that have a quota.
func (rb *rowBuilder) addQuotas() {
	for d := range rb.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		if q, ok := rb.energy.quotas[name]; ok && !rb.terms.rule.Myopic {
			rb.row(rowName{kind: config.KindSite, name: d.Name}, decide.Row{Kind: decide.RowPower, Tier: tierOf(quotaTier, inPower), Sense: decide.AtMost,
				Limit: max(q.LimitW-rb.energy.fixedWatts(name), 0), Zones: []int{rb.zones.at[zoneKey{site: name}]}})
		}
	}
}

// Quotas are the sites' quotas of energy as this board saw them.
func (b *Board) Quotas() map[workload.SiteName]Quota { return b.energy.quotas }

// quota works out the price and the limit of one site.
func (eb *energyBuilder) quota(name workload.SiteName, site *config.Site) Quota {
	from, until, amount := eb.terms.rule.Quota(site, eb.Now)
	drawn, counted := eb.View.Book.Drawn[name]
	used := workload.MulDiv(drawn, 1, workload.HourMillis, workload.Up)
	if !counted { // a preview of a new quota: as if it had been kept to so far
		used = workload.MulDiv(amount, int64(eb.Now-from), int64(until-from), workload.Down)
	}
	q := Quota{Until: until, LeftWh: max(amount-used, 0)}
	rest, floor := max(int64(until-eb.Now), 1), eb.baseLoad(name)
	over := func(wattHours, millis int64) int64 {
		return min(workload.MulDiv(wattHours, workload.HourMillis, millis, workload.Down), decide.MaxCount*1000)
	}
	spare := q.LeftWh - workload.MulDiv(floor, rest, workload.HourMillis, workload.Up)
	most := floor + over(spare, min(rest, workload.HourMillis)) // never more than is left, in the hour to come
	promised := eb.promisedEnergy(name, site, until)
	spare -= promised
	q.LimitW = floor + over(spare, min(rest, workload.HourMillis))
	ahead, sees := eb.terms.forecasts[name]
	switch {
	case spare > 0 && eb.terms.rule.DailyBudget:
		worth := eb.spendBudget(name, used)
		q.MicroPerKWh = worth.Price
		if worth.Shared {
			q.LimitW = min(q.LimitW, worth.Watts)
		}
	case spare <= 0 || !sees && !eb.terms.rule.Myopic: // without a price an even pace is all that can be said
		q.LimitW = over(max(q.LeftWh-promised, 0), rest)
	case sees:
		demand, bursts := eb.demand(name, until)
		worth := ahead.quota.Quota(demand, spare, eb.timerLines(name, eb.terms.rule.timers[name].Limits, floor))
		if worth.Price > 0 && eb.demandCharges(name) != nil { // Less is drawn below the lines.
			worth = ahead.quota.Quota(demand, spare, eb.payingLines(name, demand, worth.Price))
		}
		if q.MicroPerKWh = worth.Price; worth.Shared {
			q.LimitW = min(q.LimitW, floor+worth.Watts+bursts)
		}
	}
	if watts := eb.promisedWatts(name); watts > 0 {
		q.LimitW = max(q.LimitW, min(max(q.LimitW, floor)+watts, most))
	}
	return q
}

// saves says that a use which draws so much more per device gains less than its energy is
// worth in other hours of the quota, if so.
func (e *energy) saves(site workload.SiteName, more int64, gain workload.Rate) ([]workload.Figure, bool) {
	q := e.quotas[site]
	figures := []workload.Figure{workload.FigEachKWhHasToEarn.Of(q.MicroPerKWh), workload.FigKWhLeft.Of(q.LeftWh / 1000), workload.FigUntil.Of(q.Until)}
	return figures, q.MicroPerKWh > 0 && workload.MulDiv(q.MicroPerKWh, more, 1000, workload.Up) >= int64(gain)
}
