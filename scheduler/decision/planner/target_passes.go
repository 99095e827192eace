package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// putTargetsFirst lets a missed target or floor stop a job that a guarantee covers. Such a job would not start
// against the target either.
func (r *Round) putTargetsFirst(solver solver) *Round {
	b := solver.first
	if !r.missesRow() {
		return r
	}
	covered := slices.DeleteFunc(slices.Clone(b.active), func(id workload.JobID) bool { return !b.queue.owed[id] || len(r.devicesOf(id)) == 0 })
	if len(covered) == 0 {
		return r
	}
	t := b.terms
	t.targetsFirst = true
	result := solver.again(r, t)
	if !slices.ContainsFunc(covered, result.Stops) {
		return r
	}
	return r.choose(result, forGuarantees, false)
}

// weighExchanges withholds the exchanges if their jobs no longer need them, or if a missed target or floor comes closer
// without them. The solver weighs all other starts against the rows, but takes an exchange as given. Of several, the
// first that does no harm alone stays.
func (r *Round) weighExchanges(solver solver) *Round {
	b := r.Board
	if len(b.exchanges) == 0 {
		return r
	}
	if plain := r.withoutNeedlessExchanges(solver); plain != r {
		return plain
	}
	row := r.firstMissedRow()
	if row == decide.None {
		return r
	}
	none := solver.again(r, b.withOneExchange(0, row))
	if !r.harms(row, none) {
		return r
	}
	if len(b.exchanges) == 1 {
		return none
	}
	for _, x := range b.exchanges {
		one := solver.again(r, b.withOneExchange(x.job, row))
		if len(one.Board.exchanges) > 0 && !one.harms(one.Board.twinOf(b.rows[row]), none) {
			return one
		}
	}
	return none
}

// withoutNeedlessExchanges returns the round without exchanges if the same jobs start and fewer stop. A job gets its
// victims for the lack that the last round found, and room may have opened since.
func (r *Round) withoutNeedlessExchanges(solver solver) *Round {
	b := r.Board
	if slices.ContainsFunc(b.exchanges, func(x exchange) bool { return !lackedPowerOrRoom(b.View.Jobs.Ref(x.job).Reason.Code) }) {
		return r
	}
	t := b.terms
	t.noExchanges = true
	plain := solver.again(r, t)
	losesStart := slices.ContainsFunc(r.startingJobs(), func(pos int) bool { return !plain.Places(b.offering.jobs[pos]) })
	stopsOther := slices.ContainsFunc(plain.preempted(), func(id workload.JobID) bool { return !r.Stops(id) })
	if losesStart || stopsOther || len(plain.preempted()) == len(r.preempted()) {
		return r
	}
	return r.choose(plain, forGuarantees, true)
}

// withOneExchange returns terms that withhold the jobs of all other exchanges for a row. Job 0 leaves none.
func (b *Board) withOneExchange(job workload.JobID, row int) terms {
	reasons := map[workload.JobID]workload.Reason{}
	for _, x := range b.exchanges {
		if x.job != job {
			reasons[x.job] = b.whyRow(row)
		}
	}
	t := b.terms.withholding(reasons)
	t.noExchanges, t.soleExchange = true, job
	return t
}

// harms reports whether the round without exchanges serves the rows better than this one.
func (r *Round) harms(row int, none *Round) bool {
	seeksMore := false
	if row != decide.None && r.Board.rows[row].seeks > 0 {
		// A share's row asks for nothing once the victims, which were its only work, are gone.
		twin := none.Board.twinOf(r.Board.rows[row])
		seeksMore = twin != decide.None && none.workFor(twin) > r.workFor(row)
	}
	return r.choose(none, forGuarantees, seeksMore) == none
}

// firstMissedRow returns the strongest row whose amount or share the plan misses, or decide.None. A pilot's row holds
// back no job, so it does not count.
func (r *Round) firstMissedRow() int {
	b, first := r.Board, decide.None
	for _, t := range r.Result.Targets {
		n := b.rows[t.Row]
		missed := t.Short > 0 || (n.seeks > 0 && n.slack(b.reached(n.goal, r.Result.Plan)) < 0)
		if missed && n.kind != config.KindDeviceProfile && (first == decide.None || b.Problem.Rows[t.Row].Tier < b.Problem.Rows[first].Tier) {
			first = t.Row
		}
	}
	return first
}

// workFor returns the plan's amount of the work that a row counts.
func (r *Round) workFor(row int) int64 {
	return r.Board.amountOf(r.Board.Problem.Rows[row], r.Result.Plan)
}

// offsetCeilings tries to keep a ceiling on the jobs' share with resting devices that no job could use, such as ASICs.
// Their loss may be smaller than that of a job which the ceiling holds back.
func (r *Round) offsetCeilings(solver solver) *Round {
	b := r.Board
	binds := false
	for i, n := range b.rows {
		if row := b.Problem.Rows[i]; row.Others && row.Limit > 0 && !n.goal.Mines() && r.restsOutside(row) {
			binds = true
		}
	}
	if !binds {
		return r
	}
	t := b.terms
	t.offsets = true
	result := solver.again(r, t)
	if result.missesShare() {
		return r
	}
	return r.choose(result, forMoney, result.worth() > r.worth())
}

// restsOutside reports whether a device that a row does not count rests, although it could mine.
func (r *Round) restsOutside(row decide.Row) bool {
	b := r.Board
	notMining := b.uncounted(decide.Row{Part: decide.PartMining}, r.Result.Plan)
	return slices.ContainsFunc(b.Problem.Mining, func(m decide.MiningCell) bool {
		return !m.Banned && notMining[m.Class] > 0 && !b.inRowScope(row, m.Class)
	})
}

// missesShare reports whether the plan exceeds a ceiling on a moving total.
func (r *Round) missesShare() bool {
	b := r.Board
	return slices.ContainsFunc(b.rows, func(n rowName) bool {
		return n.seeks > 0 && n.sense == decide.AtMost && !n.goal.Mines() && n.slack(b.reached(n.goal, r.Result.Plan)) < 0
	})
}
