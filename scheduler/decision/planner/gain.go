package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/baseline"
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// A running cluster states its gain over the hall without Sluice, whose ASICs mine as package baseline says and
// whose GPUs run jobs or idle. A replay plays that hall with a past of its own. A round has only the present, and
// decides what it cannot know in that hall's favour:
//
//   - A job that waits for cheaper hours earns Sluice nothing, as both halls run it at the same time.
//   - A day's budget is the even share of the quota, or of what Sluice has left if that is more.
//   - That hall's highest draw is today's, while Sluice answers for the highest of the period.
//   - Outside the hours of a demand charge, that hall's peak is at most Sluice's.

// Gain is what the plan nets per hour above the hall without Sluice, at the present prices.
func (r *Round) Gain() workload.Rate {
	b := r.Board
	own, other := r.usages()
	peaks := b.operator().AddMiners(&other, b.meterOf)
	gain := own.Net - other.Net + b.energy.undrawn(own.Watts) - b.energy.undrawn(other.Watts)
	for site, p := range b.energy.peaks { // Order does not matter for a sum.
		contract := b.terms.contracts[site]
		gain += contract.hourlyCost(peaks[site]) - contract.costAt(b.Now, own.SiteWatts(site)+p.aside)
	}
	return gain
}

func (b *Board) meterOf(site workload.SiteName) baseline.Meter {
	_, charged := b.energy.peaks[site]
	quota, limited := b.energy.quotas[site]
	return baseline.Meter{Charged: charged, HasQuota: limited, LeftWh: quota.LeftWh}
}

// usages returns the plan's usage, and that of the other hall's jobs. Those are the plan's jobs, and the jobs that
// mining has outbid.
func (r *Round) usages() (own, other baseline.Usage) {
	b := r.Board
	classes := b.baselineClasses()
	own, other = baseline.AtRest(classes), baseline.AtRest(classes)
	for i, cell := range r.Result.Plan.Cells {
		c := &b.mining.cells[i]
		class := &b.inventory.classes[c.class]
		if class.kind == workload.GPU && measures(class, c.option) { // Only its energy is known yet, so it counts as idle.
			continue
		}
		own.Add(c.class, cell.Keep+cell.Enter, c.money)
		if class.hosting != nil { // The other hall has the same customers.
			other.Add(c.class, cell.Keep+cell.Enter, c.money)
		}
	}
	free, runs := b.inventory.classSizes(), make([]bool, len(b.offering.jobs))
	add := func(u *baseline.Usage, o offer) {
		runs[o.job] = true
		for _, s := range o.segments() {
			u.Add(s.class, int64(s.width), s.money)
		}
	}
	for _, f := range r.Result.Plan.Jobs {
		if f != decide.None && b.offering.offers[f].takeFrom(free) {
			add(&own, b.offering.offers[f])
			if !b.runsForTarget(f) {
				add(&other, b.offering.offers[f])
			}
		}
	}
	for _, o := range b.offering.offers {
		outbid := o.money.Net() > -b.inventory.classes[o.class].idle.Energy && b.values.surplus(o.segments()) <= 0
		if outbid && !runs[o.job] && o.takeFrom(free) {
			add(&other, o)
		}
	}
	return own, other
}

// runsForTarget reports whether a target asks for a job that does not pay for its energy. The other hall has no target.
func (b *Board) runsForTarget(f int) bool {
	if o := b.offering.offers[f]; o.money.Unpriced() || o.money.Net() > -b.inventory.classes[o.class].idle.Energy {
		return false
	}
	for i, n := range b.rows {
		if n.kind == config.KindTarget && b.Problem.Rows[i].Sense == decide.AtLeast && b.countsOffer(b.countedBy(i), f) {
			return true
		}
	}
	return false
}

// Baseline is what two simpler rules would net now with the same devices: mine
// the best coin always, and park always.
func (b *Board) Baseline() (allMining, allParked workload.Rate) {
	mining, parked := b.Counterfactuals()
	return mining.Net(), parked.Net()
}

// Counterfactuals are the totals of both rules.
func (b *Board) Counterfactuals() (allMining, allParked market.PerHour) {
	classes := b.baselineClasses()
	modes := make([][]market.Money, len(classes))
	for _, c := range b.mining.cells {
		if !c.banned && c.option.Hash > 0 {
			modes[c.class] = append(modes[c.class], c.money)
		}
	}
	nodes, paid := b.nodeIdleCost(), b.sites.gridPay()
	withSites := func(sum market.PerHour, u baseline.Usage) market.PerHour {
		sum.Energy += nodes
		sum.Gross += b.energy.undrawn(u.Watts) + paid
		for site, p := range b.energy.peaks { // Order does not matter for a sum.
			sum.Peaks += b.terms.contracts[site].steadyCost(u.SiteWatts(site) + p.aside)
		}
		return sum
	}
	return withSites(baseline.AllMining(classes, b.Problem.Zones, modes)), withSites(baseline.AllParked(classes))
}
