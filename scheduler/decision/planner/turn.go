package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A turn lets one job of a tenant go before all bids, so that others cannot pass it for ever. Like a hold, it follows from
// the state in each round. A backlog that moves gets none, or a sweep would shut everybody out on its second day.

const (
	// A backlog is served while it gets one in servedOneIn starts.
	servedOneIn = 5
	// maxTurnCandidates bounds the kinds of one tenant that are examined for its turn. The longest waits go first.
	maxTurnCandidates = 256
	// maxTurnTrials bounds how often a round passes turns on because a target forbids their jobs.
	maxTurnTrials = 4
)

// withTurns returns the board on which the starving jobs have their turns. Whether a job could start shows only on a
// finished board, so this composes a second one.
func (b *Board) withTurns(holds *gangHoldBuilder) *Board {
	if b.terms.turns != nil || b.terms.ageless || b.terms.rule.JobsAtAnyPrice {
		return b
	}
	b.terms.turns = map[workload.JobID]bool{}
	starving := holds.starvingJobs()
	for trial := 1; len(starving) > 0; trial++ {
		t := b.terms
		t.turns = map[workload.JobID]bool{}
		for _, ids := range starving { // The order does not matter for a set.
			t.turns[ids[0]] = true
		}
		next, settled := b.recompose(t), true
		for tenant, ids := range starving { // Each tenant stands alone, so order does not matter.
			if !next.rowsForbid(ids[0]) {
				continue
			}
			starving[tenant], settled = ids[1:], false
			if len(ids) == 1 || trial >= maxTurnTrials {
				delete(starving, tenant)
			}
		}
		if settled {
			return next
		}
	}
	return b
}

// rowsForbid reports whether a target, floor or quota would keep a job waiting even if no other job ran.
func (b *Board) rowsForbid(id workload.JobID) bool {
	pos, offered := b.offering.jobAt[id]
	if !offered || len(b.Problem.Rows) == 0 {
		return false
	}
	idle := planLoad{
		plan:       decide.Plan{Cells: b.presentWork().Cells, Jobs: slices.Repeat([]int{decide.None}, len(b.Problem.Jobs))},
		draw:       b.headroom.idle,
		jobDevices: make([]int64, len(b.Problem.Classes)),
	}
	return !slices.ContainsFunc(b.narrowestOffers(pos), func(f int) bool {
		row := b.opposingRow(idle, f)
		return row == decide.None || b.rows[row].seeks > 0 // Other work may offset a share of a moving total.
	})
}

// starvingJobs lists, for each tenant, the first few starving jobs that lack nothing but devices. A job that waits for work
// without a time limit may never start, so it stands behind the others.
func (rb *gangHoldBuilder) starvingJobs() map[workload.TenantName][]workload.JobID {
	candidates := rb.queue.longestWaits()
	if len(candidates) == 0 {
		return nil
	}
	past, releases := rb.pastStarts(), rb.releases()
	starving := map[workload.TenantName][]workload.JobID{}
	for tenant, members := range candidates { // Each tenant stands alone, so order does not matter.
		var bounded, unbounded []workload.JobID
		for _, m := range members {
			if len(bounded) == maxTurnTrials || past.serve(m) || !past.pass(m.entry) {
				continue
			}
			switch h, possible := rb.holdFor(releases, m); {
			case possible && h.known():
				bounded = append(bounded, m.id)
			case possible:
				unbounded = append(unbounded, m.id)
			}
		}
		if len(bounded)+len(unbounded) > 0 {
			starving[tenant] = append(bounded, unbounded...)
		}
	}
	return starving
}

// longestWaits lists, by tenant, the first job of each kind if it has waited for turnAfter. The longest wait is first.
func (q *queue) longestWaits() map[workload.TenantName][]member {
	byTenant := map[workload.TenantName][]member{}
	for _, k := range q.kins {
		var longest member
		for _, m := range k.members {
			// The clock is an upper bound of the wait, and is cheaper to read than the claim.
			if m.entry.replica || m.level != plain || m.entry.claim.wait.at(q.Now) <= longest.turn {
				continue
			}
			if m.turn = q.ownClaimFrom(m.entry.claim, m.entry.job).waited; m.turn > longest.turn {
				longest = m
			}
		}
		if int64(longest.turn) >= turnAfter.Milliseconds() {
			byTenant[k.key.tenant] = append(byTenant[k.key.tenant], longest)
		}
	}
	for tenant, members := range byTenant { // Each tenant stands alone, so order does not matter.
		slices.SortFunc(members, func(x, y member) int { return cmp.Or(cmp.Compare(y.turn, x.turn), cmp.Compare(x.id, y.id)) })
		byTenant[tenant] = members[:min(len(members), maxTurnCandidates)]
	}
	return byTenant
}

// pastStarts holds the jobs that have started, in no order. The state remembers ended jobs for long enough.
type pastStarts struct {
	*base
	all      []*state.Job
	lastDay  []firstStart                             // These jobs had their first start within turnAfter.
	lastTurn map[workload.TenantName]workload.Instant // A job of the tenant last started by its turn then.
}

type firstStart struct {
	id     workload.JobID
	tenant workload.TenantName
	width  int
	base   int64
}

func (b *base) pastStarts() pastStarts {
	p := pastStarts{base: b, lastTurn: map[workload.TenantName]workload.Instant{}}
	for _, j := range b.View.Jobs.Refs() { // Readers only count the jobs that match, so order does not matter.
		if len(j.Attempts) == 0 {
			continue
		}
		tenant := j.Spec.Tenant
		p.all = append(p.all, j)
		if first := &j.Attempts[0]; first.Number == 1 && b.Now.Sub(first.Created) < turnAfter {
			p.lastDay = append(p.lastDay, firstStart{j.ID, tenant, narrowest(j.Spec.Gang), b.ownClaim(j).base()})
		}
		if last, _ := attemptOf(j); last.Passed != 0 {
			p.lastTurn[tenant] = max(p.lastTurn[tenant], last.Created)
		}
	}
	return p
}

// serve reports whether a job stands in a backlog that has had its share of the last day's starts. The backlog is the older
// jobs of its tenant that are at least as wide, and rank no higher.
func (p pastStarts) serve(m member) bool {
	width, backlog, younger := narrowest(m.entry.job.Spec.Gang), 0, 0
	for _, s := range p.lastDay {
		switch {
		case s.id > m.id:
			younger++
		case s.id < m.id && s.tenant == m.entry.tenant && s.width >= width && s.base <= m.base:
			backlog++
		}
	}
	return backlog > 0 && backlog*servedOneIn >= backlog+younger
}

// pass reports whether a younger job has started on GPUs that suit a waiting one. Only starts after the tenant's last turn
// count, so that no two of its turns follow each other.
func (p pastStarts) pass(e *jobEntry) bool {
	since := max(e.job.Submitted, e.job.Queued, e.attempt.Ended, p.lastTurn[e.tenant]+1)
	return slices.ContainsFunc(p.all, func(j *state.Job) bool {
		a, _ := attemptOf(j)
		return j.ID > e.id && a.Created >= since && len(a.Devices) > 0 && state.Eligible(e.job.Spec, p.View.Devices.At(a.Devices[0]))
	})
}
