package planner

import (
	"iter"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// planLoad is a plan with its draw by zone, in watts. Reasons change copies of it to see what a start would do.
type planLoad struct {
	plan       decide.Plan
	draw       []int64
	jobDevices []int64 // by class
}

func (r *Round) load() planLoad { return planLoad{r.Result.Plan, r.draw, r.jobDevices} }

func (l planLoad) clone() planLoad {
	return planLoad{decide.Plan{Cells: slices.Clone(l.plan.Cells), Jobs: slices.Clone(l.plan.Jobs)}, slices.Clone(l.draw), slices.Clone(l.jobDevices)}
}

// vacate returns the round's load without the jobs that share a class with an offer.
func (r *Round) vacate(f int) planLoad {
	b, l := r.Board, r.load().clone()
	classes := make([]bool, len(b.Problem.Classes))
	for _, s := range b.Problem.SegmentsOf(f) {
		classes[s.Class] = true
	}
	overlaps := func(other int) (found bool) {
		for s := range b.segmentsOf(other) {
			found = found || classes[s.Class]
		}
		return found
	}
	for pos, placed := range l.plan.Jobs {
		if placed == decide.None || !overlaps(placed) {
			continue
		}
		l.plan.Jobs[pos] = decide.None
		for s := range b.segmentsOf(placed) {
			b.addToZones(l.draw, s.Class, -b.aboveIdle(s))
			l.jobDevices[s.Class] -= s.Width
		}
	}
	return l
}

// opposingRow returns the first target, floor or quota of energy that an offer's start would violate, or None.
func (b *Board) opposingRow(before planLoad, f int) int {
	for i, row := range b.Problem.Rows {
		if (b.rows[i].goal != nil && row.Kind != decide.RowTenant || row.Kind == decide.RowPower) && b.opposes(i, before, f) {
			return i
		}
	}
	return decide.None
}

// opposes reports whether a row would be missed, or missed by more, if an offer took the place of miners.
func (b *Board) opposes(i int, before planLoad, f int) bool {
	n, row := b.rows[i], b.Problem.Rows[i]
	after := b.withOffer(before, f, row)
	b.shedMiners(after, row)
	if row.Kind == decide.RowPower {
		return miss(row, after.draw[row.Zones[0]]) > miss(row, before.draw[row.Zones[0]])
	}
	if row.Kind == decide.RowAmount && miss(row, b.amountOf(row, after.plan)) > miss(row, b.amountOf(row, before.plan)) {
		return true // The amount that was searched for a share may ask for more than the share.
	}
	return n.slack(b.reached(n.goal, after.plan)) < min(0, n.slack(b.reached(n.goal, before.plan)))
}

// miss returns by how much an amount misses a row's limit.
func miss(row decide.Row, amount int64) int64 {
	return max(bySense(row.Sense, row.Limit-amount, amount-row.Limit), 0)
}

// withOffer returns a load in which an offer has started. It takes resting GPUs first, and those that a row counts last.
func (b *Board) withOffer(before planLoad, f int, row decide.Row) planLoad {
	l := before.clone()
	l.plan.Jobs[b.Problem.Offers[f].Job] = f
	b.addLoad(l, f, row)
	return l
}

// drawWith returns the draw of withOffer, without a copy of all jobs.
func (r *Round) drawWith(f int) []int64 {
	l := r.load()
	l.plan.Jobs = nil
	l = l.clone()
	r.Board.addLoad(l, f, decide.Row{})
	return l.draw
}

// addLoad adds the devices and the draw of a waiting job's offer, and stops the miners on those devices.
func (b *Board) addLoad(l planLoad, f int, row decide.Row) {
	for _, s := range b.Problem.SegmentsOf(f) {
		l.jobDevices[s.Class] += s.Width
	}
	used := slices.Clone(l.jobDevices)
	for cell, m := range b.Problem.Mining {
		used[m.Class] += l.plan.Cells[cell].Keep + l.plan.Cells[cell].Enter
	}
	for _, s := range b.Problem.SegmentsOf(f) {
		b.addToZones(l.draw, s.Class, b.aboveIdle(s))
		missing := used[s.Class] - b.Problem.Classes[s.Class].Devices
		for cell := range b.cellsCountedLast(row) {
			if missing > 0 && b.Problem.Mining[cell].Class == s.Class {
				missing -= b.stopMiners(l, cell, missing)
			}
		}
	}
}

// shedMiners stops miners until a load keeps its caps. Those that a row counts stop last.
func (b *Board) shedMiners(l planLoad, row decide.Row) {
	for z, zone := range slices.Backward(b.Problem.Zones) { // A child stands after its parent.
		for cell := range b.cellsCountedLast(row) {
			if !isLower(zone.CapW, l.draw[z]) {
				break
			}
			m := b.Problem.Mining[cell]
			class := b.Problem.Classes[m.Class]
			if each := m.WattsMeter - class.IdleWatts; each > 0 && b.zones.below(class.Zone, z) {
				b.stopMiners(l, cell, workload.MulDiv(l.draw[z]-zone.CapW, 1, each, workload.Up))
			}
		}
	}
}

// cellsCountedLast yields all cells, ending with those that a row counts.
func (b *Board) cellsCountedLast(row decide.Row) iter.Seq[int] {
	return func(yield func(int) bool) {
		for _, counted := range []bool{false, true} {
			for cell := range b.Problem.Mining {
				if b.countsCell(row, cell) == counted && !yield(cell) {
					return
				}
			}
		}
	}
}

// stopMiners parks up to so many miners of a cell, and returns how many it parked.
func (b *Board) stopMiners(l planLoad, cell int, wanted int64) int64 {
	m, miners := b.Problem.Mining[cell], l.plan.Cells[cell].Keep+l.plan.Cells[cell].Enter
	stopped := min(wanted, miners)
	l.plan.Cells[cell] = decide.CellPlan{Keep: miners - stopped}
	b.addToZones(l.draw, m.Class, -stopped*(m.WattsMeter-b.Problem.Classes[m.Class].IdleWatts))
	return stopped
}

// whyRow returns the reason of a job that a row keeps off.
func (b *Board) whyRow(i int) workload.Reason {
	switch n := b.rows[i]; n.kind {
	case config.KindTarget:
		return workload.Why(workload.CodeTarget, workload.FigTarget.Of(n.name))
	case config.KindSite:
		return b.whyEnergyQuota(workload.SiteName(n.name))
	case config.KindCalendar:
		floors := b.sites.byName[b.zones.list[b.Problem.Rows[i].Zones[0]].key.site].floors
		floor := floors[slices.IndexFunc(floors, func(f Floor) bool { return f.Calendar == n.name })]
		return workload.Why(workload.CodeFloor, workload.FigCalendar.Of(n.name), workload.FigAtLeast.Of(floor.Power))
	}
	return workload.Why(workload.CodeTarget, workload.FigRule.Of(b.rowText(i)))
}

func (b *Board) whyEnergyQuota(site workload.SiteName) workload.Reason {
	figures, _ := b.energy.saves(site, 0, 0)
	return workload.Why(workload.CodeEnergyQuota, figures...)
}

// segmentsOf yields Problem.SegmentsOf. It allocates nothing, for loops over all jobs.
func (b *Board) segmentsOf(f int) iter.Seq[decide.Segment] {
	return func(yield func(decide.Segment) bool) {
		if o := &b.Problem.Offers[f]; len(b.Problem.Segments) == 0 || b.offering.offers[f].pinned == nil {
			yield(decide.Segment{Offer: f, Class: o.Class, Width: o.Width, WattsMeter: o.WattsMeter})
			return
		}
		slices.Values(b.Problem.SegmentsOf(f))(yield)
	}
}

// countJobDevices counts the devices of some offers by class.
func (b *Board) countJobDevices(offers []int) []int64 {
	devices := make([]int64, len(b.Problem.Classes))
	for _, f := range offers {
		if f == decide.None {
			continue
		}
		for s := range b.segmentsOf(f) {
			devices[s.Class] += s.Width
		}
	}
	return devices
}

// targetNeeding returns the row of a target that the plan would miss without one miner of a cell, or decide.None. The last
// miner overshoots the bound, so such a row may have no price.
func (r *Round) targetNeeding(cell int) int {
	b := r.Board
	one := decide.Plan{Cells: make([]decide.CellPlan, cell+1)}
	one.Cells[cell].Keep = 1
	for i, row := range b.Problem.Rows {
		if b.rows[i].kind != config.KindTarget || row.Kind != decide.RowAmount || row.Sense != decide.AtLeast {
			continue
		}
		if own := b.amountOf(row, one); own > 0 && r.workFor(i)-own < row.Limit {
			return i
		}
	}
	return decide.None
}
