package planner

import (
	"maps"
	"unique"

	"github.com/sluice-project/sluice/scheduler/decision/admission"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// base holds what every step reads: the cluster, its policy, the clocks and the terms of the problem.
type base struct {
	View    *state.View
	Policy  config.Effective
	Cluster config.Cluster
	// Now is the market clock, Wall the real one.
	Now, Wall workload.Instant

	*topology
	roster     state.Roster
	refs       []*state.Device  // refs is the roster's list of devices.
	written    *config.Set      // written is Policy before any conversion.
	active     []workload.JobID // active lists the jobs that have an attempt, ascending.
	activeJobs []*jobEntry      // activeJobs is parallel to active.
	jobRoster  jobRoster
	// reserved lists the jobs whose window is not over, ascending.
	reserved  []workload.JobID
	oldAgents map[state.AgentVersion][]workload.NodeID
	fullDisks map[workload.TenantName][]workload.NodeID
	loans     []*state.Job // loans lists the queued replicas that lend, ascending.
	retrying  []*state.Job // retrying lists the failed jobs whose back-off ends soon.
	terms     terms
	closed    closures
	gate      *admission.Gate
	// barred holds the queued jobs that their tenants no longer admit, or that a user's limit leaves no room. They are in no queue.
	barred map[workload.JobID]workload.Reason
	// userGPUs counts the devices of the running jobs of the users who have a limit.
	userGPUs map[state.Account]int
	needsBid map[workload.TenantName]bool // See tenantsNeedingBids.
	// overQuota counts the devices of the tenants whose running jobs have more than a step of their schedule has left them.
	overQuota map[workload.TenantName]int
	// tuned holds the cards that have a tuning of their own.
	tuned map[workload.DeviceID]bool

	relocations relocations
	minimums    minimums
	// shortFirst says that a wait counts against the time limit.
	shortFirst bool
	// reservesRequests says that placement counts memory and CPUs.
	reservesRequests bool
}

// newBase also returns the waiting jobs, so that a long queue is read only once.
func newBase(v *state.View, written *config.Set, now, wall workload.Instant, t terms, last *base) (*base, lineup) {
	written = written.At(now)
	policy := v.EffectiveOf(written)
	policy.Set = policy.Set.At(now)
	b := &base{View: v, Policy: policy, written: written, Cluster: policy.Cluster(), Now: now, Wall: wall, terms: t}
	b.roster, b.topology = listFleet(v, last)
	b.refs = b.roster.Devices
	b.oldAgents = oldAgentsOf(v, b.roster.Nodes)
	b.fullDisks = fullDisksOf(b.roster.Nodes)
	b.closed = closuresOf(v, b.roster.Nodes, wall)
	b.minimums = minimumsOf(v, wall)
	b.gate, b.barred = admission.NewGate(v, policy.Rules), map[workload.JobID]workload.Reason{}
	if t.forecasts == nil {
		b.terms.contracts = b.siteContracts()
		b.terms.forecasts = b.forecastSites(last)
	}
	b.shortFirst = !v.Keeps(legacy.ArrivalOrder)
	b.reservesRequests = v.ReservesRequests()
	b.needsBid = b.tenantsNeedingBids()
	b.tuned = b.Policy.TunedCards()
	b.jobRoster = b.listJobs(last)
	b.minimums.openNode(b)
	b.userGPUs = countUserGPUs(b.jobRoster.entries)
	waiting := b.sortJobs()
	b.overQuota = b.findTenantsOverQuota()
	return b, waiting
}

// sortJobs divides the roster into the base's lists and the jobs that wait.
func (b *base) sortJobs() lineup {
	entries, t := b.jobRoster.entries, &b.terms
	b.active, b.activeJobs = make([]workload.JobID, 0, len(entries)), make([]*jobEntry, 0, len(entries))
	waiting := lineup{at: map[unique.Handle[kinKey]]int{}}
	waiting.jobs = make([]*jobEntry, 0, len(entries))
	waiting.kinds = make([]int, 0, len(entries))
	var replicas []*state.Job
	for _, e := range entries {
		id, j := e.id, e.job
		if e.reserved && b.Wall < j.Spec.NotBefore.Add(j.Spec.Limits.Time) {
			b.reserved = append(b.reserved, id)
		}
		if e.replica && j.Phase == workload.Queued && j.Spec.Lending() != nil {
			b.loans = append(b.loans, j)
		}
		switch {
		case e.active:
			b.active, b.activeJobs = append(b.active, id), append(b.activeJobs, e)
			waiting.topBid = max(waiting.topBid, e.claim.bid)
		case !e.simple && j.Phase != workload.Queued:
		case e.notBefore > b.Wall && b.retriesSoon(j):
			b.retrying = append(b.retrying, j)
		case e.notBefore > b.Wall || t.withheld[id]: // It backs off or has no placement, as its reason says.
		case !e.simple && b.gate.CheckStart(j) != nil:
			b.barred[id], _ = b.whyNotAdmitted(j)
		case e.userLimit > 0 && b.userRoom(j, nil) < narrowest(j.Spec.Gang):
			b.barred[id] = b.whyUserIsFull(j, nil)
		case e.replica && j.Spec.Serving() != nil:
			replicas = append(replicas, j)
		case !b.skipsTrial(j):
			waiting.add(b, e)
		}
	}
	b.relocations = b.findRelocations()
	for _, j := range replicas { // Their kinds depend on the relocations.
		waiting.add(b, b.entryOf(j.ID))
	}
	return waiting
}

// terms modify the problem when a round has to solve it again.
type terms struct {
	withheld map[workload.JobID]bool            // These queued jobs are left out.
	lent     map[workload.DeviceID]bool         // Jobs may end the dwell of these devices only; nil allows any.
	because  map[workload.JobID]workload.Reason // It says why a job is withheld, unless for lack of room.
	evicted  map[workload.JobID]workload.Reason // These running jobs block a reservation or a coming cap.
	yielding map[workload.JobID]bool            // These running jobs lose their protection to a guarantee; see protection.go.
	declined map[workload.SiteName]bool         // These sites decline an offer to draw less.
	pace     map[workload.SiteName]pace         // Nil keeps the present paces; see pace.go.
	sides    map[workload.SiteName]side         // A missing site keeps the side of its present draw; see peak.go.
	// capsUntil makes the caps up to that instant count now, and tooSlow holds the running jobs that could not save
	// by then. coming lists the caps that limit the starts of jobs. See coming.go.
	capsUntil workload.Instant
	tooSlow   map[workload.JobID]bool
	coming    []comingCap
	// later asks for the long-run outcome of a policy: it ignores dwell and the limits on changes per round.
	later bool
	// sunk leaves out the one-time costs of a change. Otherwise a target would look free once its work has run for
	// long.
	sunk bool
	// peaks replaces the highest draws so far by those without a target; see target_peaks.go.
	peaks []state.TargetPeak
	// spared leaves out the devices that a stopped job has yet to leave; see leaving.go.
	spared bool
	// kept holds the running jobs that a pass protects.
	kept map[workload.JobID]bool
	stopTerms
	// turns says for how long the jobs whose turn it is have starved. Nil means not computed yet; see turn.go.
	turns map[workload.JobID]workload.Instant
	// ahead holds the queued jobs that count for more than any other unpriced job; see own_work_order.go.
	ahead map[workload.JobID]bool
	// targetsFirst lifts the running jobs that a guarantee covers instead of protecting them. offsets lets work on any
	// device make up for a ceiling on a share. noExchanges leaves all victims to the solver, except those of
	// soleExchange's job. See target_passes.go.
	targetsFirst, offsets, noExchanges bool
	soleExchange                       workload.JobID
	// ageless gives no job its turn, and work below minRank counts for almost nothing.
	// replicas holds the needed replicas that run on those terms, and therefore on any. See replica_rank.go.
	minRank  int64
	ageless  bool
	replicas map[workload.JobID]bool
	// pilot is the device that gets room for its trial; see pilot.go.
	pilot pilot
	// movable lets any job take the replicas that could relocate; see relocation.go.
	movable bool
	// firstRests holds the watts that caps leave for devices which an earlier solve has parked; see first_rest.go.
	firstRests map[workload.DeviceID]int64
	// capCuts holds the watts that caps leave for what jobs draw beyond their profiles; see overdraw.go.
	capCuts map[zoneKey]int64
	// measured counts jobs by their measured draw where that exceeds the profile.
	measured bool
	// marginal holds the running jobs whose GPUs count by their own figures; see marginal.go.
	marginal map[workload.JobID]bool

	rule      Rule
	forecasts map[workload.SiteName]siteForecast // Nil means not computed yet; see site_forecast.go.
	contracts map[workload.SiteName]siteContract // They are computed with the forecasts; see contract.go.
}

// withholding returns the terms with further jobs left out, each for its reason.
func (t terms) withholding(reasons map[workload.JobID]workload.Reason) terms {
	withheld, because := map[workload.JobID]bool{}, map[workload.JobID]workload.Reason{}
	maps.Copy(withheld, t.withheld)
	maps.Copy(because, t.because)
	for id, why := range reasons { // The order does not matter for a set.
		withheld[id], because[id] = true, why
	}
	t.withheld, t.because = withheld, because
	return t
}

// attempt returns a job's attempt if it holds devices that may be decided on.
func (b *base) attempt(id workload.JobID) (*state.Job, *state.Attempt, bool) {
	j := b.View.Jobs.Ref(id)
	a, runs := attemptOf(j)
	return j, a, runs
}

// noAttempt stands in for the attempt of a job that has none. Nothing writes to it.
var noAttempt state.Attempt

func attemptOf(j *state.Job) (a *state.Attempt, runs bool) {
	if j == nil || len(j.Attempts) == 0 {
		return &noAttempt, false
	}
	a = &j.Attempts[len(j.Attempts)-1]
	return a, j.Phase == workload.Active && !a.Phase.Final() && a.Phase != workload.Stopping
}

func (b *base) horizonMinutes() int64 { return max(int64(b.Cluster.Horizon.Minutes()), 1) }
