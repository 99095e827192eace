package planner

import (
	"cmp"
	"slices"
	"sort"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A waiting job meets one obstacle in each place that has enough GPUs without a job. The obstacle of the highest rank
// is its reason. Only a job without such a place waits for room.

// obstacle is what keeps a job from one place.
type obstacle struct {
	why  workload.Reason
	rank obstacleRank
}

// obstacleRank rises with how near a job comes to its start.
type obstacleRank int

const (
	rankNone      obstacleRank = iota
	rankCap                    // A cap has no room, even if all miners stop.
	rankContested              // Miners under a cap earn more with the power.
	rankStartRule              // A start rule refuses the place.
	rankPrice                  // Another use of the GPUs, or of their energy, earns more.
	rankRow                    // The job pays best, but a target, a floor or a quota goes first.
	rankUnopposed              // The job pays best, and at most a dwell is in its way.
)

func (o obstacle) or(other obstacle) obstacle {
	if other.rank > o.rank {
		return other
	}
	return o
}

// maxPlacesWeighed bounds the places in which one job is weighed against miners and rows. The best paying go first.
const maxPlacesWeighed = 8

func (w *Waiting) findObstacle(j *state.Job) obstacle {
	r, b := w.Round, w.Round.Board
	refusal, refused := b.offering.waits[j.ID]
	if b.terms.withheld[j.ID] {
		return obstacle{why: refusal}
	}
	request := b.filter.request(j)
	if why, everywhere := b.filter.checkJob(request); everywhere {
		return obstacle{why: why}
	}
	pos := b.offering.jobAt[j.ID]
	if !refused && r.Result.Plan.Jobs[pos] != decide.None { // The counts place it, but the nodes do not.
		return obstacle{why: b.whyUnplaced(j, pos)}
	}
	best := w.refusedPlaces(j, w.freeCandidates(request))
	if !refused {
		best = best.or(w.offeredPlaces(j, pos))
	}
	if best.rank == rankNone {
		best = w.unproposedPlaces(request)
	}
	switch {
	case best.rank == rankNone && refused:
		return obstacle{why: refusal}
	case best.rank == rankNone:
		return obstacle{why: w.whyNoRoom(j, pos)}
	}
	if why, full := r.whyTenantFull(j); full && refusal.Code != workload.CodeBudget { // The end of a job may free no money.
		return obstacle{why: why}
	}
	return best
}

// unproposedPlaces returns the obstacle of free GPUs that span several classes. A gang gets no proposal for them while they
// dwell or lack memory.
func (w *Waiting) unproposedPlaces(request startRequest) obstacle {
	b, free := w.Round.Board, w.freeAcrossClasses(request)
	if best := w.refusedPlaces(request.job, free); best.rank != rankNone {
		return best
	}
	dwells := func(i int) bool { return b.dwell.locked[i] }
	for _, c := range free {
		if c.priced && b.values.surplus(c.segments()) >= 0 && slices.ContainsFunc(c.devices, dwells) {
			return obstacle{b.whyDwell(request.job), rankContested}
		}
	}
	return obstacle{}
}

// refusedPlaces returns the highest obstacle among those of some free places that a start rule refuses.
func (w *Waiting) refusedPlaces(j *state.Job, free []candidate) (best obstacle) {
	b := w.Round.Board
	var refused refusals
	dwells := func(s segment) bool { return w.freeIn(s.class).dwelling > 0 }
	for _, c := range free {
		if !c.priced || (b.values.surplus(c.segments()) < 0 && b.awaitsHold(j.ID)) {
			continue
		}
		rule := b.filter.refusing(c)
		if rule == nil || (rule == &localityRule && !slices.ContainsFunc(c.segments(), dwells)) {
			continue
		}
		var segments []decide.Segment
		for _, s := range c.segments() {
			segments = append(segments, decide.Segment{Class: s.class, Width: int64(s.width), WattsMeter: int64(s.width) * s.money.Watts})
		}
		switch why, zone := b.whyNoPower(j, segments, w.jobDraw); {
		case zone != decide.None && (rule == &localityRule || rule == &promiseRule):
			best = best.or(obstacle{why, rankCap})
		case rule == &localityRule: // That rule counts no GPU inside its dwell.
			best = best.or(obstacle{b.whyDwell(j), rankContested})
		default:
			refused.add(rule, c)
		}
	}
	if refused.rule != nil {
		return obstacle{refused.rule.explain(b.filter, refused.candidates), rankStartRule}
	}
	return best
}

// awaitsHold reports whether a gang waits for running jobs to leave GPUs on which it pays. Free GPUs on which it does
// not pay then say nothing about its start. A guaranteed job would take those too.
func (b *Board) awaitsHold(id workload.JobID) bool {
	h, holds := b.gangHolds.holdOf(id)
	return holds && h.free < h.width && !b.queue.owed[id]
}

// offeredPlaces returns the highest obstacle among a job's offers that have room.
func (w *Waiting) offeredPlaces(j *state.Job, pos int) (best obstacle) {
	b := w.Round.Board
	offers := slices.DeleteFunc(b.narrowestOffers(pos), func(f int) bool { return !w.hasRoom(f) || b.gainOf(f) < 0 && b.awaitsHold(j.ID) })
	slices.SortStableFunc(offers, func(f, g int) int { return cmp.Compare(b.gainOf(g), b.gainOf(f)) })
	weighed := 0
	for _, f := range offers {
		why, zone := b.whyNoPower(j, b.Problem.SegmentsOf(f), w.jobDraw)
		switch {
		case zone == decide.None && weighed < maxPlacesWeighed:
			weighed++
			best = best.or(w.weigh(j, f))
		case zone == decide.None, best.rank > rankCap, has(best.why, workload.FigLoweredBy):
		case best.rank == rankNone && w.Round.isOutbidForPower(f, zone):
			best = obstacle{workload.Why(workload.CodePrice, w.bidFigures(j, f)...), rankCap}
		case best.rank == rankNone, has(why, workload.FigLoweredBy): // A curtailment says more than a standing cap.
			best = obstacle{why, rankCap}
		}
	}
	return best
}

// weigh returns the obstacle of an offer that has free GPUs, and power if miners give way.
func (w *Waiting) weigh(j *state.Job, f int) obstacle {
	r, b := w.Round, w.Round.Board
	if why, short := w.whyHostedPower(f); short {
		return obstacle{why, rankStartRule}
	}
	gain := b.gainOf(f)
	if gain > 0 {
		if row := b.opposingRow(r.load(), f); row != decide.None {
			return obstacle{b.whyRow(row), rankRow}
		}
	}
	o := obstacle{workload.Why(workload.CodePrice), rankPrice}
	if gain > 0 {
		o = r.powerObstacle(f, gain)
	}
	if w.needsDwellingGPUs(f) {
		return obstacle{b.whyDwell(j), o.rank}
	}
	bid := workload.FigBidsPerGPU.Of(b.Policy.Bid(j.Spec))
	switch unpriced := b.Problem.Offers[f].Unpaid; {
	case unpriced && o.rank == rankUnopposed:
		o.why = workload.Why(workload.CodeQueue)
	case unpriced:
	case o.rank == rankPrice:
		o.why.Figures = append(o.why.Figures, w.bidFigures(j, f)...)
	case w.priceLine(f).Shortfall > 0:
		o.why = workload.Why(workload.CodePrice, w.bidFigures(j, f)...)
	case o.rank == rankContested:
	case r.Result.Stage == decide.StageHeld:
		o.why = workload.Why(workload.CodeHeld, workload.FigGap.Of(workload.PPM(r.Result.GapPPM)), bid)
	default:
		o.why = workload.Why(workload.CodeIntegrality, bid)
	}
	return o
}

// whyNoRoom returns the reason of a job whose places are taken. A rule that would keep the job from all of them once
// they are free goes first, as waiting for room would not help.
func (w *Waiting) whyNoRoom(j *state.Job, pos int) workload.Reason {
	r, b := w.Round, w.Round.Board
	h, holds := b.gangHolds.holdOf(j.ID)
	var rule workload.Reason
	open, certain := false, false
	for _, f := range b.narrowestOffers(pos) {
		why, zone := b.whyNoPower(j, b.Problem.SegmentsOf(f), nil)
		row := decide.None
		if zone == decide.None && holds { // A hold promises a start, so it gets the costlier checks too.
			vacated := r.vacate(f)
			why, zone = b.whyNoPower(j, b.Problem.SegmentsOf(f), b.jobDraw(vacated.plan.Jobs))
			row = b.opposingRow(vacated, f)
		}
		switch {
		case zone == decide.None && row == decide.None:
			open, certain = true, true
		case zone == decide.None && b.rows[row].seeks > 0: // Other work may offset a share of a moving total.
			open = true
		case zone == decide.None:
			rule = b.whyRow(row)
		case !has(rule, workload.FigLoweredBy):
			rule = why
		}
		if certain {
			break
		}
	}
	switch {
	case !open && rule.Code != "":
		return rule
	case holds && !certain && h.free < h.width:
		return h.why().Without(workload.FigStartsBy)
	}
	if why, held := b.gangHolds.whyHeld(j.ID); held {
		return why
	}
	if why, plain := w.whyTooFewFree(pos); plain {
		return why
	}
	lines := w.solverLines(solve.Query{Class: decide.None, Cell: decide.None, Job: pos})
	if len(lines) > 0 && lines[0].Code == solve.CodeNoFit && !w.lacksOnlyNodes(lines[0].Offer) {
		return workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(lines[0].Need), workload.FigBestPlaceHas.Of(lines[0].Have))
	}
	return b.whyUnplaced(j, pos)
}

// whyUnplaced returns the reason of a job for which enough GPUs are free, but not on the nodes that it may use.
func (b *Board) whyUnplaced(j *state.Job, pos int) workload.Reason {
	if b.offering.bound[pos] {
		return b.inventory.whyLocal(*j)
	}
	if why, reserved := b.gangHolds.whyReserved(j.ID); reserved {
		return why
	}
	return workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(int64(narrowest(j.Spec.Gang))))
}

func (b *base) whyDwell(j *state.Job) workload.Reason {
	return workload.Why(workload.CodeDwell, workload.FigNeeds.Of(int64(narrowest(j.Spec.Gang))), workload.FigDwell.Of(b.Cluster.MinDwell))
}

// whyTenantFull reports whether a limit on a tenant's GPUs leaves no room for a job beside the tenant's others.
func (r *Round) whyTenantFull(j *state.Job) (workload.Reason, bool) {
	b, tenant, needs := r.Board, j.Spec.Tenant, int64(narrowest(j.Spec.Gang))
	for i, row := range b.Problem.Rows {
		if row.Kind != decide.RowTenant || row.Sense != decide.AtMost || b.tenants[row.Tenant] != tenant {
			continue
		}
		used := int64(0)
		for pos, devices := range r.Jobs {
			if b.Problem.Jobs[pos].Tenant == row.Tenant {
				used += int64(len(devices))
			}
		}
		if used+needs <= row.Limit {
			continue
		}
		figures := []workload.Figure{workload.FigRule.Of(b.rowText(i))}
		if b.rows[i].kind == config.KindTenant {
			used += b.excluded.outside[tenant]
			figures = append(figures, workload.FigNeeds.Of(needs), workload.FigInUse.Of(used), workload.FigMayHave.Of(int64(b.limit(tenant))))
		}
		return workload.Why(workload.CodeQuota, figures...), true
	}
	return workload.Reason{}, false
}

// offersOf returns the range of a job's offers.
func (b *Board) offersOf(pos int) (first, end int) {
	all := b.Problem.Offers
	first = sort.Search(len(all), func(f int) bool { return all[f].Job >= pos })
	end = first
	for end < len(all) && all[end].Job == pos {
		end++
	}
	return first, end
}

// narrowestOffers lists a job's offers of the least width. Whatever keeps these off keeps the wider ones off too.
func (b *Board) narrowestOffers(pos int) (offers []int) {
	all := b.Problem.Offers
	for f, end := b.offersOf(pos); f < end; f++ {
		switch {
		case len(offers) == 0 || all[f].Width < all[offers[0]].Width:
			offers = append(offers[:0], f)
		case all[f].Width == all[offers[0]].Width:
			offers = append(offers, f)
		}
	}
	return offers
}

// gainOf returns by how much an offer's claim exceeds the best other use of its GPUs, at the tariff.
func (b *Board) gainOf(f int) workload.Rate {
	gain := workload.Rate(b.claimed(f))
	for _, s := range b.Problem.SegmentsOf(f) {
		gain -= workload.Rate(s.Width) * (b.offering.offers[f].money.Energy + b.values.others[s.Class])
	}
	return gain
}

// bidFigures returns a job's bid, and the bid that the round's prices ask for an offer if that is higher.
func (w *Waiting) bidFigures(j *state.Job, f int) []workload.Figure {
	b := w.Round.Board
	bid := b.Policy.Bid(j.Spec)
	figures := []workload.Figure{workload.FigBidsPerGPU.Of(bid)}
	if ask := b.bidFor(j, w.priceLine(f)); ask > bid {
		figures = append(figures, workload.FigPricesAsk.Of(ask))
	}
	return figures
}

// priceLine returns what a job's GPUs and power cost in the place of an offer, at the solver's prices.
func (w *Waiting) priceLine(f int) solve.Line {
	o := w.Round.Board.Problem.Offers[f]
	if w.hasOwnWork { // The solver's prices then hold weights, which nobody pays.
		return w.Round.Board.tariffLine(f)
	}
	for _, line := range w.solverLines(solve.Query{Device: true, Class: o.Class, Cell: decide.None, Job: o.Job}) {
		if line.Code == solve.CodeBid {
			return line
		}
	}
	return solve.Line{Offer: f}
}

func (w *Waiting) solverLines(q solve.Query) []solve.Line {
	if w.explainer == nil {
		w.explainer = solve.NewExplainer(&w.Round.Board.Problem, &w.Round.Result)
	}
	return w.explainer.Explain(q).Lines
}
