package faultsim

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// Options describe one run. The zero value of a duration or count means the
// documented default.
type Options struct {
	Seed uint64
	// Faults is how long faults are injected, default 150 s of virtual time;
	// the cluster then has Settle, default 30 minutes, to work off its queue and
	// come to rest.
	Faults, Settle time.Duration
	// Decide uses the real planner; otherwise plans are drawn at random, which
	// visits more states in less time.
	Decide bool
	// Endings makes chains of the jobs, and has nodes lose their disks; see endings.go.
	Endings bool
	// Trace receives a line for every event of note.
	Trace func(string)
}

// Coverage counts what happened in a run, so that a campaign can prove that it
// met the cases it claims to.
type Coverage map[string]int

// Violation is a broken promise.
type Violation struct {
	Seed uint64
	At   time.Duration // virtual
	Rule rule
	Text string
}

// rule is a promise that the cluster must keep.
type rule string

// Held after every event or command.
const (
	ruleAlone    rule = "one process a device, one attempt a job"
	ruleEpochs   rule = "epochs only rise"
	ruleSaves    rule = "what is saved stays known"
	ruleJobs     rule = "an acknowledged job is there, once"
	ruleReplicas rule = "replicas are equal"
	rulePhases   rule = "jobs take the phases in their order"
	ruleBooks    rule = "the accounts add up"
	ruleLimits   rule = "bans and caps are kept"
	ruleOrders   rule = "a person's order stands"
	ruleFrozen   rule = "in a freeze things only stop"
	ruleDecision rule = "a decision passes its check"
	ruleSetup    rule = "the run can begin"
)

// Held once faults are over and the cluster had time to come to rest.
const (
	ruleBack  rule = "every node is back and runs what the state says"
	ruleDone  rule = "every job has ended, or is told why not"
	ruleQuiet rule = "without a fault nothing moves"
)

func (v *Violation) Error() string {
	return fmt.Sprintf("seed %d at %s: %s: %s", v.Seed, v.At, v.Rule, v.Text)
}

// began is when every run begins: Thursday 2026-01-15, 12:00 UTC.
var began = workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))

// world is one run.
type world struct {
	o       Options
	rng     *rand.Rand
	now     time.Duration
	queue   events
	serial  uint64 // of events: equal instants keep their order
	cover   Coverage
	failed  *Violation
	store   config.Snapshot // the policy as people have written it
	revised time.Duration   // when the log had the second revision of it; 0: it has not
	calm    bool            // faults are over
	state   *state.State
	newest  *state.View  // see view
	twin    *state.State // applies what was encoded and is restored from snapshots
	log     commits
	servers []*server
	leader  *server
	term    int
	nodes   []*node
	client  client
	seen    memory
	ending  endings
	ordered orderedDevices
	frozen  uint64 // since which command
}

// newWorld makes a cluster that nobody uses or harms yet.
func newWorld(o Options) *world {
	if o.Faults == 0 {
		o.Faults = 150 * time.Second
	}
	if o.Settle == 0 {
		o.Settle = 30 * time.Minute
	}
	w := &world{o: o, rng: rand.New(rand.NewPCG(o.Seed, 0x5_1_01CE)), cover: Coverage{}, ordered: orderedDevices{}, state: state.New(), twin: state.New(),
		seen: memory{jobs: map[workload.JobID]state.Job{}, ends: map[attemptKey]time.Duration{}, codes: map[attemptKey]int{},
			steps: map[workload.JobID]int64{}, marks: map[share]int64{}, seq: map[workload.NodeID]uint64{}}}
	w.ending = endings{cancelled: map[workload.JobID]uint64{}, resumed: map[attemptKey]int64{}, begun: map[share]bool{}, markers: map[directory]map[string]training.Markers{}}
	w.cover["runs"] = 1
	w.build()
	return w
}

// Run plays one cluster. It returns what happened, and the first broken promise
// if there was one.
func Run(o Options) (Coverage, *Violation) {
	w := newWorld(o)
	w.client.begin()
	w.plague()
	w.after(w.o.Faults, w.heal)
	w.run(w.o.Faults+w.o.Settle, func() bool { return w.calm && w.now-w.seen.lastChange > quiet })
	w.compare()
	if w.failed == nil {
		w.checkRest()
	}
	return w.cover, w.failed
}

// run plays what happens up to a time, or until the cluster is at rest.
func (w *world) run(until time.Duration, atRest func() bool) {
	for len(w.queue) > 0 && w.queue[0].at <= until && w.failed == nil && !atRest() {
		e := heap.Pop(&w.queue).(event)
		w.now = e.at
		w.cover["events"]++
		e.do()
		if w.failed == nil {
			w.check()
		}
	}
}

// quiet is how long nothing may have been committed before a calm cluster counts
// as at rest: longer than any lease with its grace and margin.
const quiet = 100 * time.Second

func (w *world) fail(r rule, format string, args ...any) {
	if w.failed == nil {
		w.failed = &Violation{Seed: w.o.Seed, At: w.now, Rule: r, Text: fmt.Sprintf(format, args...)}
	}
}

func (w *world) tracef(format string, args ...any) {
	if w.o.Trace != nil {
		w.o.Trace(fmt.Sprintf("%9.3f ", w.now.Seconds()) + fmt.Sprintf(format, args...))
	}
}

// event is something that will happen.
type event struct {
	at     time.Duration
	serial uint64
	do     func()
}

type events []event

func (q events) Len() int { return len(q) }
func (q events) Less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].serial < q[j].serial
}
func (q events) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *events) Push(e any)   { *q = append(*q, e.(event)) }
func (q *events) Pop() any {
	old := *q
	e := old[len(old)-1]
	*q = old[:len(old)-1]
	return e
}

func (w *world) after(d time.Duration, do func()) {
	w.serial++
	heap.Push(&w.queue, event{w.now + max(d, 0), w.serial, do})
}

// every repeats do for as long as it returns true.
func (w *world) every(d time.Duration, do func() bool) {
	w.after(d, func() {
		if do() {
			w.every(d, do)
		}
	})
}

// Draws.

func (w *world) chance(percent int) bool { return w.rng.IntN(100) < percent }

func (w *world) between(lo, hi time.Duration) time.Duration {
	return lo + time.Duration(w.rng.Int64N(int64(hi-lo)+1))
}

func pick[T any](w *world, list []T) T { return list[w.rng.IntN(len(list))] }

// wall is the real clock, the same as the market's here: the market runs at the
// speed of the world.
func (w *world) wall() workload.Instant { return began.Add(w.now) }
