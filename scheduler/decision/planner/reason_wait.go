package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Waiting gives the reasons of a round's queued jobs, at the round's own prices. Plans, lists and explanations all ask
// it. It caches its findings, so two goroutines must not share one.
type Waiting struct {
	Round *Round

	explainer *solve.Explainer
	found     map[workload.JobID]obstacle
	free      map[int]freeGPUs             // by class
	jobDraw   []int64                      // by zone; see Board.jobDraw
	closed    map[kinKey][]workload.Figure // see closedNodesFor

	acrossClasses map[gangShape][]int // see freeAcrossClasses

	hasOwnWork bool // An unpriced job is on the board.
}

// Why returns a queued job's reason. It reports false for a job that the round starts or did not consider, and while
// a dwell hides whether the job's recorded reason still holds.
func (w *Waiting) Why(id workload.JobID) (workload.Reason, bool) {
	o, waits := w.obstacleOf(id)
	if b := w.Round.Board; !waits || b.hides(o, b.View.Jobs.Ref(id).Reason) {
		return workload.Reason{}, false
	}
	return o.why, true
}

// Latest is Why, but also returns a dwell that hides the recorded reason.
func (w *Waiting) Latest(id workload.JobID) (workload.Reason, bool) {
	o, waits := w.obstacleOf(id)
	return o.why, waits
}

func (w *Waiting) obstacleOf(id workload.JobID) (obstacle, bool) {
	r, b := w.Round, w.Round.Board
	if o, cached := w.found[id]; cached {
		return o, true
	}
	if why, barred := b.barred[id]; barred {
		return obstacle{why: why}, true
	}
	_, refused := b.offering.waits[id]
	pos, offered := b.offering.jobAt[id]
	if !refused && (!offered || b.Problem.Jobs[pos].Current != decide.None || len(r.Jobs[pos]) > 0) {
		return obstacle{}, false
	}
	if w.found == nil {
		w.found = make(map[workload.JobID]obstacle, len(b.queue.asked))
		w.free = map[int]freeGPUs{}
		w.acrossClasses = map[gangShape][]int{}
		w.jobDraw = b.jobDraw(r.Result.Plan.Jobs)
		w.hasOwnWork = b.hasOwnWork()
	}
	o := w.findObstacle(b.View.Jobs.Ref(id))
	if o.why.Code == workload.CodePrice && b.offering.paysOnHeld[id] { // A higher bid is not what it lacks.
		if why, held := b.gangHolds.whyReserved(id); held {
			o = obstacle{why: why}
		}
	}
	if o.why.Code == workload.CodeNoFit {
		o.why.Figures = slices.Concat(o.why.Figures, w.closedNodesFor(b.View.Jobs.Ref(id)))
	}
	if isAboutPrice(o.why.Code) {
		o.why = b.withCure(o.why, b.View.Jobs.Ref(id))
	}
	w.found[id] = o // keepsStart asks about another job, which must not come back to this one.
	if has(o.why, workload.FigStartsBy) && !w.keepsStart(o.why) {
		o.why = o.why.Without(workload.FigStartsBy)
		w.found[id] = o
	}
	return o, true
}

// keepsStart reports whether the start that a reason promises lies ahead, and nothing but running jobs delays it.
func (w *Waiting) keepsStart(why workload.Reason) bool {
	if holder, other := why.Value(workload.FigForJob); other {
		why, _ = w.Latest(workload.JobID(holder))
	}
	start, promised := why.Value(workload.FigStartsBy)
	return promised && workload.Instant(start) > w.Round.Board.Now
}

func has(why workload.Reason, key workload.FigureKey) bool {
	return slices.ContainsFunc(why.Figures, key.Is)
}

// hides reports whether an obstacle is a dwell behind which a recorded reason may still hold. Recording DWELL lifts the
// dwell for one round, so the two reasons would alternate. Any other recorded reason has ended.
func (b *Board) hides(o obstacle, recorded workload.Reason) bool {
	if o.why.Code != workload.CodeDwell || !answered(recorded.Code) || has(recorded, workload.FigStartsBy) {
		return false
	}
	if has(recorded, workload.FigFrom) { // Only a solve that may start the job meets a coming cap or window.
		return true
	}
	opposed := o.rank != rankUnopposed
	switch recorded.Code {
	case workload.CodeCap: // A cap without room for the job is found before the dwell.
		return opposed && !has(recorded, workload.FigNeedsPower)
	case workload.CodeOffer, workload.CodePeak, workload.CodeEnergyQuota:
		return opposed
	case workload.CodeTarget, workload.CodeFloor:
		name := cmp.Or(recorded.Text(workload.FigTarget), recorded.Text(workload.FigCalendar))
		return opposed && slices.ContainsFunc(b.rows, func(row rowName) bool { return name == "" || row.name == name })
	}
	return recorded.Code == workload.CodeNoFit || isAboutPrice(recorded.Code)
}

func isAboutPrice(c workload.Code) bool {
	return c == workload.CodePrice || c == workload.CodeHeld || c == workload.CodeIntegrality
}

// maxRenewedSize is the largest number of devices and offers for which a held round renews the recorded reasons.
// Lists and explanations ask the latest round at any size.
const maxRenewedSize = 5_000

// addWaits records the reasons of queued jobs that have changed.
func (r *Round) addWaits(p *state.Plan) {
	b, waiting := r.Board, Waiting{Round: r}
	held := r.Result.Stage == decide.StageHeld
	renews := !held || len(b.inventory.devices)+len(b.Problem.Offers) <= maxRenewedSize
	record := func(id workload.JobID) {
		recorded := b.View.Jobs.Ref(id).Reason
		if _, offered := b.offering.jobAt[id]; offered && !renews && answered(recorded.Code) {
			return
		}
		why, waits := waiting.Why(id)
		if held && isAboutPrice(recorded.Code) && (isAboutPrice(why.Code) || waiting.found[id].rank == rankContested) {
			return // A held round has not weighed the job again.
		}
		if waits && b.isOutdated(recorded, why) {
			p.Waits = append(p.Waits, state.Wait{Job: id, Reason: why})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(b.barred)) {
		if len(p.Waits) < maxAsked {
			record(id)
		}
	}
	asked := slices.Concat(b.queue.asked, slices.Collect(maps.Keys(b.terms.withheld)))
	slices.Sort(asked)
	for _, id := range slices.Compact(asked) {
		record(id)
	}
	b.queue.addUnasked(p)
}

// addUnasked records that the new and requeued jobs which a round leaves out wait for their turn. A long queue would flood the log.
func (q *queue) addUnasked(p *state.Plan) {
	length := 0
	for i := range q.kins {
		length += len(q.kins[i].members)
	}
	if length > maxAsked {
		return
	}
	for _, k := range q.kins {
		for _, m := range k.members[k.asked:] {
			if code := m.entry.job.Reason.Code; code != workload.CodeQueue && !answered(code) {
				p.Waits = append(p.Waits, state.Wait{Job: m.id, Reason: workload.Why(workload.CodeQueue)})
			}
		}
	}
}

// isOutdated reports whether a job's recorded reason names another rule, place or job than its present one, or
// promises a start that no longer holds. Other figures move with every price, and would flood the log.
func (b *Board) isOutdated(recorded, why workload.Reason) bool {
	oldHolder, _ := recorded.Value(workload.FigForJob)
	newHolder, _ := why.Value(workload.FigForJob)
	cause := workload.TextFigure(workload.FigBecause)
	dataMoved := why.Code == workload.CodeDataLocal && recorded.Text(cause) != why.Text(cause)
	if tellsOtherwise(recorded, why) || oldHolder != newHolder || dataMoved {
		return true
	}
	for _, place := range []workload.TextFigure{workload.FigZone, workload.FigDrained, workload.FigFaulty, workload.FigFilesOn,
		workload.FigBlockedBy, workload.FigBlockedWithoutLimit, workload.FigLacks,
		workload.FigTenantWithoutPrice, workload.FigCustomerWithoutPrice, workload.FigKeptBehaviour} {
		if recorded.Text(place) != why.Text(place) {
			return true
		}
	}
	start, promised := recorded.Value(workload.FigStartsBy)
	return promised != has(why, workload.FigStartsBy) || promised && workload.Instant(start) <= b.Now
}

// answered reports whether a round has given a queued job this code, and so has weighed it since it was queued.
func answered(c workload.Code) bool {
	switch c {
	case workload.CodeNoFit, workload.CodeNoModel, workload.CodeNoProfile, workload.CodeOverride, workload.CodePrice, workload.CodeCap,
		workload.CodeQuota, workload.CodeDataLocal, workload.CodeNoDiskRoom, workload.CodeHeld, workload.CodeIntegrality, workload.CodeReserved,
		workload.CodePeak, workload.CodeBudget, workload.CodeNotice, workload.CodeLater, workload.CodeTarget, workload.CodeFloor,
		workload.CodeOffer, workload.CodeEnergyQuota, workload.CodeNodeResources:
		return true
	}
	return false
}
