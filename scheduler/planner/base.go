package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// base is what every step reads: the cluster, its policy, the clocks and the terms of the question.
type base struct {
	View    *state.View
	Policy  *config.Set
	Cluster config.Cluster
	// Now is the market clock, Wall the real one.
	Now, Wall workload.Instant

	refs   []*state.Device     // as ids
	ids    []workload.DeviceID // of the view, in natural order
	active []workload.JobID    // jobs that have an attempt, ascending
	// reserved are the jobs with a window that is not over, ascending.
	reserved []workload.JobID
	terms    terms
	closed   closures
}

// newBase lists the jobs that a decision can concern: of the ten thousand that
// a state remembers most have ended. It looks at each job once, since a queue
// may be long, so it returns those that wait as well.
func newBase(v *state.View, policy *config.Set, now, wall workload.Instant, t terms) (*base, lineup) {
	b := &base{View: v, Policy: policy, Cluster: policy.Cluster(), Now: now, Wall: wall, ids: v.DeviceIDs(), terms: t, closed: closuresOf(v, wall)}
	b.refs = refsOf(v, b.ids)
	if t.sights == nil {
		b.terms.sights = b.sights()
	}
	waiting := lineup{at: map[kinKey]int{}}
	for id, j := range v.Jobs.All() { // sorted below, kinds and their members in newQueue
		if j.Reserved != nil && wall < j.Spec.NotBefore.Add(j.Spec.Limits.Time) {
			b.reserved = append(b.reserved, id)
		}
		switch {
		case j.Phase == workload.Active:
			b.active = append(b.active, id)
			waiting.topBid = max(waiting.topBid, market.Bid(policy, j.Spec))
		case j.Phase == workload.Queued && j.NotBefore <= wall && !t.withheld[id]:
			waiting.add(b, &j) // others back off or have no placement: their reason says so
		}
	}
	slices.Sort(b.active)
	slices.Sort(b.reserved)
	return b, waiting
}

// terms narrow a question after an answer was found wanting.
type terms struct {
	withheld map[workload.JobID]bool            // queued jobs that are left out
	lent     map[workload.DeviceID]bool         // the only devices that jobs may take from their dwell; nil: any
	because  map[workload.JobID]workload.Reason // of those withheld, where it is no lack of room
	evicted  map[workload.JobID]workload.Reason // running jobs in the way of a window; see window.go
	declined map[workload.SiteName]bool         // sites that leave an offer
	pace     map[workload.SiteName]pace         // see pace.go; nil: as it stands
	sides    map[workload.SiteName]side         // see peak.go; absent: that of the standing draw
	// later asks what a policy comes to in the end: nothing is too new to move, and
	// what may change in one round bounds nothing.
	later bool
	// sunk leaves out what a change costs once. A target would else look free as
	// soon as what it holds has run for long.
	sunk bool
	// spared leaves out the devices that a stopped job has yet to leave; see leaving.go.
	spared bool

	rule   Rule
	sights map[workload.SiteName]sight // see sight.go; nil: not looked yet
}

// attempt returns a job's attempt if it holds devices that may be decided on.
func (b *base) attempt(id workload.JobID) (state.Job, state.Attempt, bool) {
	j := b.View.Jobs.At(id)
	a, ok := j.Current()
	return j, a, ok && j.Phase == workload.Active && !a.Phase.Final() && a.Phase != workload.Stopping
}

func (b *base) horizonMinutes() int64 { return max(int64(b.Cluster.Horizon.Minutes()), 1) }
