package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// timers is the operator's choice for a site's billing period. It stays for the period, as a miner that is plugged in
// late or unplugged early still pays the whole charge.
type timers struct {
	until  workload.Instant
	limits chargeLimits
	// gpus serves a rule under which GPUs mine between jobs. A limit of 0 stops a model's mining.
	gpus map[workload.ModelName]chargeLimits
}

// chargeLimits holds the watts that miners may add in the hours of each demand charge.
type chargeLimits map[chargeKey]int64

// chargeKey names a demand charge of a site in all its periods.
type chargeKey struct {
	key   string
	index int
}

func chargeKeyOf(d *tariff.Demand) chargeKey { return chargeKey{d.Item.Key, d.Item.Index} }

func (l chargeLimits) of(d *tariff.Demand) int64 {
	if watts, set := l[chargeKeyOf(d)]; set {
		return watts
	}
	return lookahead.Unlimited
}

// timerNow returns the lowest limit among the charges that count now, or before the draw could fall.
func (b *base) timerNow(site workload.SiteName, limits chargeLimits) int64 {
	watts := int64(lookahead.Unlimited)
	if len(limits) == 0 {
		return watts
	}
	for _, d := range b.terms.contracts[site].weighed() {
		if len(d.Spans(workload.Window{From: b.Now, Until: b.capsUntil() + 1})) > 0 {
			watts = min(watts, limits.of(&d))
		}
	}
	return watts
}

// timerStops reports whether the operator's timer keeps a class of GPUs from mining between jobs.
func (b *base) timerStops(c *class) bool {
	return b.timerNow(c.site, b.terms.rule.timers[c.site].gpus[c.key.model]) == 0
}

// WithTimers returns the rule with new timers for each site that has a new billing period or a new demand charge. A
// replay calls it before every round.
func (r Rule) WithTimers(v *state.View, now, wall workload.Instant) Rule {
	if !r.Operator {
		return r
	}
	var board *Board
	all := map[workload.SiteName]timers{}
	maps.Copy(all, r.timers)
	in := base{View: v, Policy: v.Effective(), Now: now}
	for site, contract := range in.siteContracts() { // Each site stands alone.
		outdated := func(d tariff.Demand) bool {
			_, set := all[site].limits[chargeKeyOf(&d)]
			return now >= all[site].until || (!set && all[site].limits != nil)
		}
		if !slices.ContainsFunc(contract.weighed(), outdated) {
			continue
		}
		if board == nil {
			board = r.Compose(nil, v, now, wall)
		}
		op := board.operator()
		op.headroom = newHeadroom(board.zones, board.inventory) // The board's own has the caps of limitMiners.
		all[site] = op.setTimers(site, board.energy.fixedWatts(site))
	}
	r.timers = all
	return r
}

// setTimers weighs a site's miners against its demand charges, over the longest billing period and at today's
// hashprice. fixed is the draw outside the decision, in watts.
func (op *operator) setTimers(site workload.SiteName, fixed int64) timers {
	contract, doc := op.terms.contracts[site], op.sites.byName[site].doc
	demands := contract.weighed()
	root, equipped := op.headroom.zones.at[zoneKey{site: site}]
	if len(demands) == 0 || !equipped {
		return timers{until: market.HourOf(op.Now) + workload.HourMillis}
	}
	period := slices.MaxFunc(demands, func(x, y tariff.Demand) int { return cmp.Compare(x.Millis(), y.Millis()) }).Window
	period.From = max(period.From, market.HourOf(op.Now)-market.CurvePast)
	ahead := op.newForecaster(site)
	ahead.base = op.withoutOffers(period.From)
	hours := ahead.futureUntil(period.Until, true).Outcomes()

	idle := fixed + op.headroom.idle[root]
	_, jobs := op.gpusWithJobs(site)
	charges := contract.chargesOver(period, idle+jobs.fullWatts)
	limitsOf := func(list []miners, quotaWh int64) chargeLimits {
		limits := chargeLimits{}
		for i, watts := range hours.FixedLimits(demandOf(idle, list), charges, quotaWh) {
			limits[chargeKeyOf(&demands[i])] = roundUpToMiners(list, watts, charges[i].Line)
		}
		return limits
	}

	room := op.room()
	room[root] = lookahead.Unlimited // A call of the grid that is in force now does not last for the period.
	if doc.Power.Cap > 0 {
		room[root] = max(doc.Power.Cap-idle, 0)
	}
	list, _ := op.plugged(site, op.allMiners(site, false), room)
	t := timers{until: period.Until, gpus: map[workload.ModelName]chargeLimits{}}
	t.limits = limitsOf(list, op.minersQuota(site, period, idle+jobs.meanWatts))
	mines := len(list) > 0
	for ci := range op.inventory.classes {
		if c := &op.inventory.classes[ci]; op.terms.rule.Operator && c.site == site && c.priced && !op.onlyMines(c) {
			if steps := op.steps(ci, false); len(steps) > 0 {
				t.gpus[c.key.model] = limitsOf(steps, lookahead.Unlimited)
				mines = true
			}
		}
	}
	if !mines { // A missing price may come.
		t.until = market.HourOf(op.Now) + workload.HourMillis
	}
	return t
}

// roundUpToMiners raises a limit to whole devices, so that they can use up a quota. A limit at the free watts stays.
func roundUpToMiners(list []miners, limit, free int64) int64 {
	if limit <= free {
		return limit
	}
	below := int64(0)
	for _, m := range list {
		if limit <= below+m.count*m.watts {
			return below + m.watts*workload.MulDiv(limit-below, 1, m.watts, workload.Up)
		}
		below += m.count * m.watts
	}
	return limit
}

// minersQuota returns the watt-hours that a site's quota leaves in a period beside a steady draw.
func (op *operator) minersQuota(site workload.SiteName, period workload.Window, watts int64) int64 {
	doc := op.sites.byName[site].doc
	if doc.EnergyQuota == nil {
		return lookahead.Unlimited
	}
	from, until, amount := op.terms.rule.Quota(doc, op.Now)
	share := workload.MulDiv(amount, period.Millis(), int64(until-from), workload.Down)
	return max(share-workload.MulDiv(watts, period.Millis(), workload.HourMillis, workload.Up), 0)
}

// chargesOver prices a kW above some watts for a whole period, in which a shorter charge falls due several times.
func (c siteContract) chargesOver(period workload.Window, watts int64) (charges []lookahead.Charge) {
	for _, d := range c.weighed() {
		metered := func(w workload.Window) (millis int64) {
			for _, span := range d.Spans(w) {
				millis += span.Millis()
			}
			return max(millis, 1)
		}
		d.Suppose(watts)
		price := workload.MulDiv(d.PerKW(c.full), metered(period), metered(d.Window), workload.Up)
		charges = append(charges, lookahead.Charge{Line: d.Free() - watts, MicroPerKW: price})
	}
	return charges
}

// timerLines returns the limits as lines of the whole draw, which the spending of a quota must plan for.
func (b *base) timerLines(site workload.SiteName, limits chargeLimits, floor int64) (lines []lookahead.Charge) {
	if len(limits) == 0 {
		return nil
	}
	for _, d := range b.terms.contracts[site].weighed() {
		lines = append(lines, lookahead.Charge{Line: workload.AddClamped(floor, limits.of(&d))})
	}
	return lines
}

func demandOf(idle int64, list []miners) lookahead.Demand {
	uses := make([]lookahead.Use, len(list))
	for i, m := range list {
		uses[i] = lookahead.Use{Watts: m.count * m.watts, Worth: m.worth}
	}
	return lookahead.NewDemand(idle, lookahead.Use{}, uses)
}
