package planner

import (
	"cmp"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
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
}

// countOtherRevenue takes each device's revenue as the ledger books it now.
func (b *Board) countOtherRevenue(g *goal) *otherRevenue {
	other := &otherRevenue{billed: b.hostedMachines()}
	countProvider := b.View.GuaranteeProviders()
	for at, d := range b.refs {
		if g.Total != "" { // A target without a total goes on counting guarantees for the first site.
			countProvider(&other.billed, d)
		}
		if d.Use.Kind == workload.Training {
			other.billed.AddInJobs(d.Work.Tenant, 1)
		}
		inside := b.inventory.index[at] != decide.None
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
	return g.other.outside.Plus(b.besideWork(g, b.billedUnder(g.other.billed, plan), plan))
}

// bookedBesideWork is besideWork as the ledger books it now. A job that has yet to start uses no guarantee there.
func (b *Board) bookedBesideWork(g *goal) state.TargetLevel {
	return b.besideWork(g, g.other.billed, b.presentWork())
}

// besideWork returns a goal's revenue under a plan that is neither the host's mining nor a job. Fees and grid payments
// belong to a site, so they count for no narrower scope.
func (b *Board) besideWork(g *goal, billed state.BilledDevices, plan decide.Plan) state.TargetLevel {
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
		if in.Site == "" || in.Site == site {
			level = level.Plus(g.levelOf(revenue.Grid, "", b.gridRevenue(site, plan)))
		}
	}
	return level
}

// gridRevenue returns what the grid pays a site once a plan has changed its present draw.
func (b *Board) gridRevenue(site workload.SiteName, plan decide.Plan) workload.Rate {
	book := b.View.Book
	watts := book.Drawing[site]
	if classes, found := b.inventory.scopeOf(&config.Scope{Site: site}); found && book.Offers[site].Now.MicroPerKWh > 0 {
		present := b.presentWork()
		for _, part := range []decide.Part{decide.PartMining, decide.PartJobs} {
			row := decide.Row{Part: part, Measure: decide.MeasurePower, Classes: classes}
			watts += b.amountOf(row, plan) - b.amountOf(row, present)
		}
	}
	return book.GridRate(site, watts)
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
