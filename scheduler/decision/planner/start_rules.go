package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// startRules lists all that keeps a queued job from starting, whatever it bids. Rounds, immediate starts and
// exchanges apply the rules in this order, and explanations show their reasons.
var startRules = []*startRule{
	&admissionRule,
	&tenantLimitRule,
	&cheaperLaterRule,
	&profileRule,
	&sizeRule,
	&reservationRule,
	&gangHoldRule,
	&budgetRule,
	&promiseRule,
	&comingCapRule,
	&localityRule,
	&exchangeTargetRule,
}

// startRule checks one condition and explains it. A rule sets only the functions that it needs.
type startRule struct {
	// checkJob refuses a job on every class.
	checkJob func(f *startFilter, r startRequest) (why workload.Reason, refused bool)

	// allows checks one class and width. explain gets the candidates that it refused, if the job has no other.
	allows  func(f *startFilter, c candidate) bool
	explain func(f *startFilter, refused []candidate) workload.Reason
	// rank chooses the reason if several rules refused candidates: the lowest rank explains.
	rank int

	// checkRound names the jobs that must wait because a round's starts break the rule together.
	checkRound func(r *Round) map[workload.JobID]workload.Reason
}

// startRequest is a queued job, with what its tenant has left on the path that would start it.
type startRequest struct {
	job    *state.Job
	budget budgetCost
	// held counts the tenant's devices. It is 0 in a round, whose solver may stop the tenant's other jobs.
	held int
	// preempts says that the start frees its own devices, as an exchange does.
	preempts bool
	// nodes lists where the job may run if it is bound.
	nodes []workload.NodeID
	bound bool
}

// candidate is one way to start a job.
type candidate struct {
	startRequest
	class, width int
	money        market.Money // money is that of one device. It is zero unless priced is set.
	priced       bool
}

// startFilter applies the start rules. It holds the steps that they read.
type startFilter struct {
	*base
	budgets      *budgets
	inventory    *inventory
	paces        *paces
	dwell        *dwell
	later        *later
	calls        *calls
	reservations *reservations
	gangHolds    *gangHolds
}

// request describes a job as a round sees it.
func (f *startFilter) request(j *state.Job) startRequest {
	r := startRequest{job: j, budget: f.budgets.byTenant[j.Spec.Tenant].left()}
	r.nodes, r.bound = f.localTo(*j)
	return r
}

// candidate prices a job on a class, at its narrowest width.
func (f *startFilter) candidate(r startRequest, class int) candidate {
	c := candidate{startRequest: r, class: class, width: narrowest(r.job.Spec.Gang)}
	c.money, c.priced = f.paces.training(class, f.Policy.Bid(r.job.Spec), f.flexOf(r.job.Spec))
	return c
}

// checkJob returns the reason of the first rule that refuses a job on every class.
func (f *startFilter) checkJob(r startRequest) (workload.Reason, bool) {
	for _, rule := range startRules {
		if rule.checkJob == nil {
			continue
		}
		if why, refused := rule.checkJob(f, r); refused {
			return why, true
		}
	}
	return workload.Reason{}, false
}

// refusing returns the first rule that refuses a candidate, or nil.
func (f *startFilter) refusing(c candidate) *startRule {
	for _, rule := range startRules {
		if rule.allows != nil && !rule.allows(f, c) {
			return rule
		}
	}
	return nil
}

// refusals keeps the refused candidates of the rule that will explain a job's wait.
type refusals struct {
	rule       *startRule
	candidates []candidate
}

func (r *refusals) add(rule *startRule, c candidate) {
	if r.rule == nil || rule.rank < r.rule.rank {
		r.rule, r.candidates = rule, r.candidates[:0]
	}
	if rule == r.rule {
		r.candidates = append(r.candidates, c)
	}
}

// checkStarts returns the jobs of the first rule, by rank, that the round's starts break together.
func (r *Round) checkStarts() map[workload.JobID]workload.Reason {
	byRank := slices.SortedStableFunc(slices.Values(startRules), func(a, b *startRule) int { return a.rank - b.rank })
	for _, rule := range byRank {
		if rule.checkRound == nil {
			continue
		}
		if refused := rule.checkRound(r); len(refused) > 0 {
			return refused
		}
	}
	return nil
}

// starts reports whether the round starts the job at a position, by the solver's choice or by an exchange.
func (r *Round) starts(pos int) bool {
	return len(r.Jobs[pos]) > 0 && r.Board.View.Jobs.Ref(r.Board.offering.jobs[pos]).Phase == workload.Queued
}

// startingJobs lists the positions of the jobs that the round starts, the strongest claim first.
func (r *Round) startingJobs() []int {
	b := r.Board
	var out []int
	for pos := range b.offering.jobs {
		if r.starts(pos) {
			out = append(out, pos)
		}
	}
	slices.SortStableFunc(out, func(x, y int) int {
		return stronger(b.queue.memberOf(b.offering.jobs[x]), b.queue.memberOf(b.offering.jobs[y]))
	})
	return out
}
