// Package planner stands between names and numbers: it turns a View of the
// cluster into a decide.Problem, and what decide answers into a state.Plan, a
// forecast of a policy change, or an explanation. It is pure: the same view,
// instant and warm state give the same plan. It is a package of its own so that
// decide stays free of names, and because the leader's loop, the preview of a
// policy and the explanations all need it.
package planner

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Board is one round's question with the names behind its numbers.
type Board struct {
	View    *state.View
	Policy  *config.Set
	Cluster config.Cluster
	// Now is the market clock, Wall the real one.
	Now, Wall workload.Instant

	Problem   decide.Problem
	Inventory decide.Inventory

	ids    []workload.DeviceID // of the view, in natural order
	active []workload.JobID    // jobs that have an attempt, ascending
	terms  terms

	// What the steps of compose find out, in their order.
	surroundings // zones.go: the sites, and the tree of power below them
	asides       // aside.go: who is not asked about
	stock        // classes.go: the devices that are
	paces        // pace.go: how fast jobs go
	lifts        // dwell.go: whose dwell gives way to jobs
	queue        // queue.go: who waits, by claim
	mining       // mining.go: what each class could mine
	reservations // reserve.go: what waits for gangs
	offering     // jobs.go: who could run where
	rules        // rows.go: what couples them
}

// Compose builds the question. policy is usually the view's own; a preview
// passes another.
func Compose(v *state.View, policy *config.Set, now, wall workload.Instant) *Board {
	return compose(v, policy, now, wall, terms{})
}

// terms narrow a question after an answer was found wanting.
type terms struct {
	withheld map[workload.JobID]bool            // queued jobs that are left out
	lent     map[workload.DeviceID]bool         // the only devices that jobs may take from their dwell; nil: any
	because  map[workload.JobID]workload.Reason // of those withheld, where it is no lack of room
	declined map[workload.SiteName]bool         // sites that leave an offer
	pace     map[workload.SiteName]pace         // see pace.go; nil: as it stands
	sides    map[workload.SiteName]side         // see peak.go; absent: that of the standing draw
	// later asks what a policy comes to in the end: nothing is too new to move, and
	// what may change in one round bounds nothing.
	later bool
	// sunk leaves out what a change costs once. A target would else look free as
	// soon as what it holds has run for long.
	sunk bool
}

// compose builds the question on such terms.
func compose(v *state.View, policy *config.Set, now, wall workload.Instant, t terms) *Board {
	policy = v.Acting(policy)
	b := &Board{View: v, Policy: policy, Cluster: policy.Cluster(), Now: now, Wall: wall, ids: v.DeviceIDs(), terms: t}
	// 1. What each site allows now, and who asks for what.
	b.addOverrides()
	b.addSites()
	b.budgets = Budgets(v, policy, now, wall)
	b.addLive()
	// 2. Devices that stand outside the decision, one by one, then with their
	//    gangs, which needs to know what makes devices alike.
	b.setAside()
	keys := b.classKeys()
	b.yieldToCaps()
	b.setAsideGangs(keys)
	b.addGuarantees()
	// 3. Classes and the concrete inventory, with the queue that wants them.
	b.addClasses(keys)
	// 4. What each class could mine.
	b.addMining()
	// 5. Jobs and where they could run.
	b.addJobs()
	// 6. Rules that couple them.
	b.addRows()
	b.Problem.Policy = decide.Policy{HorizonMinutes: b.horizonMinutes(), HoldGapPPM: holdGapPPM,
		MaxMoves: int64(min(b.Cluster.MaxMoves, decide.MaxCount))}
	b.Problem.Tenants, b.Problem.Coins = len(b.tenants), len(b.coins)
	if t.later {
		b.Problem.Policy.MaxMoves = 0
	}
	if t.sunk {
		b.Problem.Policy.HoldGapPPM = 0
	}
	b.clamp()
	b.dropUncountable()
	return b
}

// holdGapPPM is the limit of the hold test: a standing plan within 0.5 % of the
// proven best is kept.
const holdGapPPM = 5_000
