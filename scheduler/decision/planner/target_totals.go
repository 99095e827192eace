package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/workload"
)

// abilities describes the class for the totals of targets, as far as overrides and faults let its devices work now.
func (c *class) abilities() targetspec.Device {
	return targetspec.Device{GPU: c.kind == workload.GPU, Hosted: c.hosting != nil, TakesJobs: c.trainable() || c.key.filled,
		Coins: market.CoinsOf(c.options)}
}

// totalOf returns a target's total. A device outside the decision tells only its kind.
func (s *inventory) totalOf(t *config.Target, classes []int) targetspec.Total {
	var inScope []targetspec.Device
	for _, ci := range s.listed(classes) {
		inScope = append(inScope, s.classes[ci].abilities())
	}
	for _, d := range s.asideKind {
		if d.Kind == workload.GPU && d.In(t.Scope) {
			inScope = append(inScope, targetspec.Device{GPU: true})
		}
	}
	return targetspec.TotalOf(t, inScope)
}

// miscounted compares a share of devices that was stored without a total with a new one. It returns the miners that only
// the new one counts, and the hosted machines that only the stored one counts.
func (s *inventory) miscounted(g *goal) (ignored, hosted int64) {
	if g.ChosenTotal() != "" || g.Measure != config.MeasureDevices || !g.Mines() {
		return 0, 0
	}
	named := targetspec.TotalOf(g.WithTotals(nil, ""), nil)
	classes, _ := s.scopeOf(g.Scope)
	for _, ci := range s.listed(classes) {
		can, n := s.classes[ci].abilities(), int64(len(s.classes[ci].devices))
		switch stored := g.of.Counts(can); {
		case !stored && named.Counts(can):
			ignored += n
		case stored && can.Hosted && named.OwnOnly:
			hosted += n
		}
	}
	return ignored, hosted
}

// setTotal finds the total of a goal, and narrows its part to the classes that count.
func (rb *rowBuilder) setTotal(g *goal) {
	s := rb.inventory
	classes := slices.DeleteFunc(s.listed(g.part.Classes), func(ci int) bool { return !g.of.Counts(s.classes[ci].abilities()) })
	if len(classes) == 0 {
		g.of.Moving = false // No plan changes an empty total.
		return
	}
	if len(classes) < len(s.classes) {
		g.part.Classes = classes
	}
	switch g.of.Kind {
	case config.TotalCap:
		g.aside, _ = rb.workAside(g)
		g.total = rb.capacity(g)
	case config.TotalWork:
		g.aside, g.asideTotal = rb.workAside(g)
	case config.TotalRevenue: // addOtherRevenue counts what lies outside the decision.
	default:
		rb.countDevices(g, classes)
	}
}

func (rb *rowBuilder) countDevices(g *goal, classes []int) {
	for _, ci := range classes {
		g.total += int64(len(rb.inventory.classes[ci].devices))
	}
	if g.Unit() != config.UnitPPM || g.Per != "" {
		aside, working := rb.workAside(g)
		g.total += working
		g.aside, g.asideTotal = aside, aside
	}
}

// workAside sums the work that goes on outside the decision, such as jobs on a drained node: that of the goal's use,
// and all of it.
func (rb *rowBuilder) workAside(g *goal) (part, all int64) {
	kinds := map[workload.DeviceKind]bool{}
	for _, ci := range rb.inventory.listed(g.part.Classes) {
		kinds[rb.inventory.classes[ci].kind] = true
	}
	abilities := rb.View.Abilities(rb.Policy.Set)
	narrows := g.of.OwnOnly || g.ChosenTotal() == config.TotalMiners // Other totals take all work on their kinds of device.
	for id := range rb.excluded.fixed {                              // The order does not matter for sums.
		d := rb.View.Devices.Ref(id)
		_, inside := rb.inventory.place(id)
		works := d.Use.Kind == workload.Mining || d.Use.Kind == workload.Training
		if inside || !works || !d.In(g.Scope) || g.Measure == config.MeasureDevices && !kinds[d.Kind] {
			continue
		}
		if narrows && !g.of.Counts(abilities.Of(d)) {
			continue
		}
		use := targetspec.CoinPrefix + string(d.Work.Coin)
		if d.Use.Kind == workload.Training {
			use = targetspec.TenantPrefix + string(d.Work.Tenant)
		}
		watts := rb.excluded.draw(id)
		if d.JobDraw() > 0 {
			rating := rb.View.Rate(rb.Policy.Set, d)
			watts = rating.AtMeter(d.JobDraw()) + rating.NodeOrdered()
		}
		amount := g.part.Measure.Pick(1, watts, 0)
		if g.Measure == config.MeasureDevices || g.of.CountsUse(use) {
			all += amount
		}
		if targetspec.IsPart(use, g.Use) {
			part += amount
		}
	}
	return part, all
}

// capacity returns the watts of the total cap.
func (rb *rowBuilder) capacity(g *goal) int64 {
	full := map[workload.SiteName]int64{}
	for _, ci := range rb.inventory.listed(g.part.Classes) {
		c := &rb.inventory.classes[ci]
		each := max(c.idle.Watts, rb.ratedJobWatts(c))
		for _, m := range rb.inventory.modes(ci) {
			each = max(each, m.Watts)
		}
		full[c.site] += (each + g.draws.nodeIdle[ci]) * int64(len(c.devices))
	}
	return min(targetspec.Capacity(rb.Policy.Set, g.Scope, full), maxMiningMicro)
}

// listed returns a copy of a row's classes, which are all if it names none.
func (s *inventory) listed(classes []int) []int {
	if len(classes) > 0 {
		return slices.Clone(classes)
	}
	all := make([]int, len(s.classes))
	for ci := range all {
		all[ci] = ci
	}
	return all
}

// reached returns what a goal's use has under a plan, and the total.
func (b *Board) reached(g *goal, plan decide.Plan) (part, total int64) {
	part = g.aside + b.bookedAmount(g, g.part, plan)
	if !g.of.Moving {
		return part, g.total
	}
	all := g.part
	all.Part = decide.PartMining
	total = g.asideTotal + b.bookedAmount(g, all, plan)
	if !g.of.OfMining() {
		all.Part = decide.PartJobs
		total += b.bookedAmount(g, all, plan)
	}
	if g.countsOther {
		planned := b.otherLevel(g, plan)
		part += planned.Amount - g.presentOther.Amount
		total += planned.Total - g.presentOther.Total
	}
	return part, total
}

// paid returns what an offer's owner pays per hour.
func (b *Board) paid(f int) int64 { return b.offering.offers[f].paid() }

// claimed returns an offer's revenue as the solver sees it, with its uplifts.
func (b *Board) claimed(f int) int64 { return b.Problem.Offers[f].NetMicroPerHour }

// amountOf sums the work of a plan that a row of an amount counts.
func (b *Board) amountOf(row decide.Row, plan decide.Plan) (sum int64) {
	for k, cell := range plan.Cells {
		if m, n := &b.Problem.Mining[k], cell.Keep+cell.Enter; n > 0 && b.countsCell(row, k) {
			sum += n * row.Measure.Pick(1, m.WattsMeter, m.GrossMicroPerHour)
		}
	}
	for _, f := range plan.Jobs {
		if f == decide.None || !b.countsOffer(row, f) {
			continue
		}
		var width, watts int64
		for _, s := range b.Problem.SegmentsOf(f) {
			if b.inRowScope(row, s.Class) {
				width, watts = width+s.Width, watts+s.WattsMeter
			}
		}
		sum += row.Measure.Pick(width, watts, workload.MulDiv(b.Problem.Offers[f].Revenue(), width, b.Problem.Offers[f].Width, workload.Down))
	}
	return sum
}

func (b *Board) countsCell(row decide.Row, k int) bool {
	m := &b.Problem.Mining[k]
	if row.Measure == decide.MeasureRevenue && b.inventory.classes[m.Class].hosting != nil { // Hosting is no mining revenue.
		return false
	}
	return row.CountsCoin(m.Coin) && b.inRowScope(row, m.Class)
}

func (b *Board) countsOffer(row decide.Row, f int) bool {
	o := &b.Problem.Offers[f]
	inScope := func(s segment) bool { return b.inRowScope(row, s.class) }
	return row.CountsTenant(b.Problem.Jobs[o.Job].Tenant) && slices.ContainsFunc(b.offering.offers[f].segments(), inScope)
}

// countedBy returns the work that a goal's row counts, as a row of an amount.
func (b *Board) countedBy(row int) decide.Row {
	if r := b.Problem.Rows[row]; r.Kind == decide.RowAmount {
		return r
	}
	return b.rows[row].goal.part
}
