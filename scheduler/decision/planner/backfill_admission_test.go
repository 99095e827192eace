package planner

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyOwnWorkOfLowPriorityThatNothingProtectsYields(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*state.Job)
		want bool
	}{
		"plain":               {func(*state.Job) {}, true},
		"of normal priority":  {func(j *state.Job) { j.Spec.Value.Priority = workload.Normal }, false},
		"with a deadline":     {func(j *state.Job) { j.Spec.Value.Deadline = start.Add(99 * time.Hour) }, false},
		"with a guarantee":    {func(j *state.Job) { j.Spec.Tenant = "lab" }, false},
		"a replica":           {func(j *state.Job) { j.Spec.Replica = &workload.Replica{Service: "chat"} }, false},
		"a reservation":       {func(j *state.Job) { j.Reserved = []workload.DeviceID{"n1/0"} }, false},
		"started by its turn": {func(j *state.Job) { j.Attempts[0].Passed = 1 }, false},
	} {
		w := worldOfG1(t, 1, "{kind: Tenant, name: lab, billing: internal, guarantee: 1 GPU}")
		id := w.startNow(1, "0", low, limit(9*time.Hour))
		w.patchJob(id, c.edit)
		expect.Equal(t, name, w.composed().queue.yieldsNow(id), c.want)
	}
}

func TestLowPriorityWorkYieldsInAClusterWithoutTenants(t *testing.T) {
	w := worldOfG1(t, 1)
	w.drop(config.KindTenant, "default")
	id := w.startNow(1, "0", low)
	expect.Equal(t, "yields", w.composed().queue.yieldsNow(id), true)
}

func TestNoJobYieldsThatDoesNotRunOrThatABatchSchedulerRuns(t *testing.T) {
	w := worldOfG1(t, 1)
	runs := w.startNow(1, "0", low)
	waits := w.submit("waits", 1, "0", low)
	q := w.composed().queue
	expect.Equal(t, "a queued job", q.yieldsNow(waits), false)
	expect.Equal(t, "an unknown job", q.yieldsNow(waits+1), false)
	expect.Equal(t, "under a batch scheduler", w.composedOn(terms{rule: Rule{JobsAtAnyPrice: true}}).queue.yieldsNow(runs), false)
}

func TestLowPriorityWorkTakesHeldGPUsOnlyForMoreThanAShortJobsTime(t *testing.T) {
	const shortest = shortJob - workload.DefaultGrace // A job with this limit has left its GPU after shortJob.
	for name, c := range map[string]struct {
		runs time.Duration
		rule Rule
		want int
	}{
		"a start after a short job's time": {shortest + time.Second, Rule{}, workload.MaxGang},
		"a start within that time":         {shortest, Rule{}, 0},
		"a batch scheduler":                {9 * time.Hour, Rule{JobsAtAnyPrice: true}, 0},
	} {
		w := worldOfG1(t, 2)
		w.startNow(1, "1", limit(c.runs))
		w.submit("gang", 2, "0")
		id := w.submit("endless", 1, "0", low)
		expect.Equal(t, name, w.composedOn(terms{rule: c.rule}).gangHolds.admittedWidth(id, 0), c.want)
	}
}

func TestAShortJobMayNotDelayAKnownStart(t *testing.T) {
	w := worldOfG1(t, 2)
	w.startNow(1, "1", limit(shortJob+time.Minute))
	w.submit("gang", 2, "2")
	id := w.submit("short", 1, "1", limit(shortJob))
	expect.Equal(t, "admitted GPUs", w.composed().gangHolds.admittedWidth(id, 0), 0)
}

// A gang holds n1, and n2's two GPUs are free.
func TestOnlyAJobThatCanStartUsesUpWhatTheHoldsLeave(t *testing.T) {
	for name, c := range map[string]struct {
		gpus int
		bid  string
		edit func(*workload.Spec)
		want int
	}{
		"one GPU":           {1, "1", normal, 1},
		"both GPUs":         {2, "1", normal, 0},
		"outbid by a coin":  {1, "0.01", normal, 2},
		"too much memory":   {1, "1", memory(200), 2},
		"too wide to start": {3, "1", normal, 2},
	} {
		w := newWorld(t)
		w.machine("n1", "north", 2)
		w.startNow(1, "1", limit(time.Hour))
		w.machine("n2", "north", 2)
		w.submitBound(2, "9", "n1")
		w.patchJob(1, func(j *state.Job) { j.Spec.Limits.Protected = time.Hour })
		w.submit("between", c.gpus, c.bid, c.edit)
		last := w.submit("last", 1, "0")
		expect.Equal(t, name, w.composed().gangHolds.admittedWidth(last, 0), c.want)
	}
}

// The gang holds one GPU on each of three nodes, of which two have three more.
func TestAWeakerJobOpensOnlyTheHeldNodesThatItNeeds(t *testing.T) {
	w := worldOfG1(t, 4)
	w.startNow(4, "1", onOneNode)
	w.node("n2", "north", "g1", 4)
	w.node("n3", "north", "g1", 4)
	w.submit("gang", 3, "1", gangPerNode(1))
	first, second, third := w.submit("first", 1, "0.9"), w.submit("second", 3, "0.8", onOneNode), w.submit("third", 3, "0.7", onOneNode)
	opened := w.composed().gangHolds.opened
	expect.Equal(t, "nodes", [][]int{opened[first], opened[second], opened[third]}, [][]int{{1}, {2}, nil})
}

func TestARestartingReplicaStandsBehindNoHold(t *testing.T) {
	w := worldOfG1(t, 2)
	replica := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1})[0]
	w.crash(replica)
	w.pass(w.s.Jobs.At(replica).NotBefore.Sub(w.at))
	gang := w.submit("gang", 2, "0", high)
	other := w.submit("other", 1, "0")
	expect.Equal(t, "the holds in each job's way", w.composed().gangHolds.firstHold, map[workload.JobID]int{other: 0})
	expect.Equal(t, "blockers", w.holdSummaryOf(gang).blockers, []workload.JobID{replica})
}

func TestAReplicaThatHasWonItsTrialPassesHoldsAndHoldsOnlyJobsBack(t *testing.T) {
	w := newWorld(t)
	w.nodeBusyFor("n1", "g1", 2, 1)
	wide := w.queueModel(model{name: "wide", gpus: 2, min: 1, replicas: 1, value: bidOf(3e6)})[0]
	narrow := w.queueModel(model{name: "narrow", gpus: 1, min: 1, replicas: 1, value: bidOf(2e6)})[0]
	job := w.submit("job", 1, "1")
	heldBack := func(won map[workload.JobID]bool) []workload.JobID {
		return slices.Sorted(maps.Keys(w.composedOn(terms{replicas: won}).gangHolds.firstHold))
	}
	expect.Equal(t, "before a trial", heldBack(nil), []workload.JobID{narrow, job})
	expect.Equal(t, "after the wide replica's trial", heldBack(map[workload.JobID]bool{wide: true}), []workload.JobID{job})
}
