package planner

import (
	"cmp"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/workload"
)

// A share of revenue is one of all kinds but adjustments. The solver's row holds only the miners and jobs that it
// decides. The other revenue shifts that row's limit, so it adds nothing to the value of any device.

// otherRevenue is what a goal counts beside its row.
type otherRevenue struct {
	// outside is the work of the host's devices outside the decision. The books count it by device.
	outside state.TargetLevel
	// hosted is the hosted machines' energy.
	hosted state.TargetLevel
	// billed counts the hosted machines, and the devices on which jobs run now.
	billed state.BilledDevices
	// margins holds the watts that the account assumes for the parked devices of each site with an offer. They have no price.
	margins map[workload.SiteName]int64
}

// countOtherRevenue takes each device's revenue as the ledger books it now.
func (b *Board) countOtherRevenue(g *goal) *otherRevenue {
	other := &otherRevenue{billed: b.hostedMachines(), margins: map[workload.SiteName]int64{}}
	countProvider := b.View.GuaranteeProviders()
	for at, d := range b.refs {
		if g.Total != "" { // A target without a total goes on counting guarantees for the first site.
			countProvider(&other.billed, d)
		}
		if d.Use.Kind == workload.Training {
			other.billed.AddInJobs(d.Work.Tenant, 1)
		}
		inside := b.inventory.index[at] != decide.None
		if inside && d.Assigned.Kind == workload.Parked && b.paysForRest(d.Site) {
			other.margins[d.Site] += b.drawOf(d, power.Undecided).Margin
		}
		if !d.In(g.Scope) || d.Allocated() || (inside && d.Hosting == nil) { // addFilled counts the allocated ones.
			continue
		}
		do := b.View.Activity(d)
		kind := revenue.KindOf(do.Use.Kind, do.Coin)
		level := g.levelOf(kind, subjectOf(&do), b.View.Book.Hourly(&do))
		if kind == revenue.HostedEnergy {
			other.hosted = other.hosted.Plus(level)
		} else {
			other.outside = other.outside.Plus(level)
		}
	}
	return other
}

// subjectOf returns the narrowest use of a target that covers an activity.
func subjectOf(do *ledger.Doing) string {
	if do.Coin != "" {
		return targetspec.CoinPrefix + string(do.Coin)
	}
	return targetspec.TenantPrefix + string(do.Tenant)
}

// levelOf returns what some revenue adds to a goal. Hosting and the grid are part of no use, and a coin's share is one of
// mining.
func (g *goal) levelOf(kind revenue.Kind, subject string, rate workload.Rate) (level state.TargetLevel) {
	source := kind.Source()
	if (source == revenue.FromMining || source == revenue.FromTraining) && targetspec.IsPart(subject, g.Use) {
		level.Amount = int64(rate)
	}
	if source == revenue.FromMining || g.part.Part != decide.PartCoin {
		level.Total = int64(rate)
	}
	return level
}

// otherLevel returns all of a goal's revenue under a plan that its row lacks.
func (b *Board) otherLevel(g *goal, plan decide.Plan) state.TargetLevel {
	draw := func(site workload.SiteName) int64 { return b.plannedDraw(site, plan) - g.other.margins[site] }
	return g.other.outside.Plus(b.besideWork(g, b.billedUnder(g.other.billed, plan), draw))
}

// bookedBesideWork is besideWork as the ledger books it now. A job that has yet to start uses no guarantee there.
func (b *Board) bookedBesideWork(g *goal) state.TargetLevel {
	return b.besideWork(g, g.other.billed, func(site workload.SiteName) int64 { return b.View.Book.Drawing[site] })
}

// besideWork returns a goal's revenue that is neither the host's mining nor a job. Fees and grid payments
// belong to a site, so they count for no narrower scope.
func (b *Board) besideWork(g *goal, billed state.BilledDevices, draw func(workload.SiteName) int64) state.TargetLevel {
	level, in := g.other.hosted, g.scope()
	for _, s := range b.standingRevenue(billed) {
		if cmp.Or(in.Site, s.Site) == s.Site && cmp.Or(in.Hall, s.Hall) == s.Hall && cmp.Or(in.Model, s.Model) == s.Model {
			level = level.Plus(g.levelOf(s.Kind, targetspec.TenantPrefix+string(s.Tenant), s.Rate))
		}
	}
	if in != (config.Scope{Site: in.Site}) {
		return level
	}
	for site := range b.sites.byName { // The order does not matter for a sum.
		if in.Site != "" && in.Site != site {
			continue
		}
		var watts int64
		if b.paysForRest(site) { // No other pay depends on the draw.
			watts = draw(site)
		}
		level = level.Plus(g.levelOf(revenue.Grid, "", b.View.Book.GridRate(site, watts)))
	}
	return level
}

func (b *Board) paysForRest(site workload.SiteName) bool {
	return b.View.Book.Offers[site].Now.MicroPerKWh > 0
}

// plannedDraw returns what a site draws once its devices follow a plan. The books' draw would not serve, as it dips while
// miners restart. The grid's pay would then rise with each change of a coin, and a share would ask for the next.
func (b *Board) plannedDraw(site workload.SiteName, plan decide.Plan) int64 {
	watts := b.energy.fixedWatts(site) + b.inventory.idleWatts(site)
	root, hasDevices := b.zones.at[zoneKey{site: site}]
	if !hasDevices {
		return watts
	}
	for k, cell := range plan.Cells {
		m := &b.Problem.Mining[k]
		if class := &b.inventory.classes[m.Class]; class.site == site {
			watts += (cell.Keep + cell.Enter) * (m.WattsMeter - class.idle.Watts)
		}
	}
	return watts + b.jobDraw(plan.Jobs)[root]
}

// addOtherRevenue completes a goal of revenue before its row is built. An upgraded cluster counts it only after the raise,
// which warns of the new share.
func (b *Board) addOtherRevenue(g *goal) {
	g.other = b.countOtherRevenue(g)
	if g.countsOther = b.View.Has(state.FeatureAllRevenue); g.countsOther {
		g.presentOther = b.otherLevel(g, b.presentWork())
		g.aside += g.presentOther.Amount
		g.asideTotal += g.presentOther.Total
	}
}
