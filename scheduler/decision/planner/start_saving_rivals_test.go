package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A cheap job has just been preempted by a rival, which has then failed. Nothing runs on the node's GPUs.
func TestAVictimWaitsOnlyForARivalThatRetriesSoonAndNeedsItsGPU(t *testing.T) {
	backsOff := func(d time.Duration) func(*world, *state.Job) {
		return func(w *world, j *state.Job) { j.NotBefore = w.at.Add(d) }
	}
	for name, c := range map[string]struct {
		edit func(*world, *state.Job)
		want workload.Phase
	}{
		"the longest back-off":     {backsOff(maxRetryWait), workload.Queued},
		"a longer one":             {backsOff(maxRetryWait + time.Millisecond), workload.Active},
		"a start time, no attempt": {func(_ *world, j *state.Job) { j.Failures, j.Attempts = 0, nil }, workload.Active},
		"a fault of its node":      {func(_ *world, j *state.Job) { j.Failures = 0 }, workload.Queued},
		"an equal bid":             {func(_ *world, j *state.Job) { j.Spec.Value.Bid = 1e6 }, workload.Active},
		"an equal bid, guaranteed": {func(_ *world, j *state.Job) {
			j.Spec.Value.Bid = 1e6
			j.Spec.Tenant = "lab"
		}, workload.Queued},
		"a rival for another model":  {func(_ *world, j *state.Job) { j.Spec.Gang.Models = []workload.ModelName{"g2"} }, workload.Active},
		"a rival that is too wide":   {func(_ *world, j *state.Job) { j.Spec.Gang.GPUs = 2 }, workload.Active},
		"a guarantee for the victim": {func(w *world, _ *state.Job) { w.set(tenant("default", 1, 9)) }, workload.Active},
	} {
		w := worldOfG1(t, 1, tenant("lab", 1, 0), tenant("rich", 0, 9))
		cheap := w.startNow(1, "1", savesOften)
		rival := w.startNow(1, "9", threeAttempts, of("rich"))
		w.crash(rival)
		w.patchJob(rival, func(j *state.Job) { c.edit(w, j) })
		w.run()
		expect.Equal(t, name, w.s.Jobs.At(cheap).Phase, c.want)
	}
}

func TestAVictimResumesBesideARivalThatRetriesIfThereIsRoomForBoth(t *testing.T) {
	w := worldOfG1(t, 1)
	cheap := w.startNow(1, "1", savesOften)
	w.crash(w.startNow(1, "9", threeAttempts))
	w.node("n2", "north", "g1", 1)
	w.run()
	w.wantPhase(workload.Active, cheap)
}

// The rival's attempt is still stopping on n1, and the victim could resume on n2.
func TestAVictimWaitsOnlyForAStoppingRivalThatWillReturn(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*state.Job, *state.Attempt)
		want bool
	}{
		"preempted":         {func(_ *state.Job, a *state.Attempt) { a.Preempted = true }, true},
		"a rank has failed": {func(_ *state.Job, a *state.Attempt) { a.Code = 1 }, true},
		"stopped for good":  {func(*state.Job, *state.Attempt) {}, false},
		"preempted, then held": {func(j *state.Job, a *state.Attempt) {
			a.Preempted = true
			j.Held = true
		}, false},
		"a replica has failed": {func(j *state.Job, a *state.Attempt) {
			a.Code = 1
			j.Spec.Replica = &workload.Replica{Service: "chat"}
		}, false},
	} {
		w := worldOfG1(t, 2)
		cheap := w.startNow(1, "1", savesOften)
		rival := w.startNow(2, "9", stretching(2, 3))
		w.node("n2", "north", "g1", 2)
		w.patchJob(rival, func(j *state.Job) {
			j.Attempts[0].Phase = workload.Stopping
			c.edit(j, &j.Attempts[0])
		})
		w.set(targetHaving("use: training, measure: devices, max: 9 GPUs"))
		expect.Equal(t, name, w.composed().offering.waits[cheap].Code == workload.CodeReserved, c.want)
	}
}

// The tenant's running job has two GPUs, and two rivals with one GPU each retry. Only a covered rival goes before the victim.
func TestAVictimWaitsOnlyForTheRivalsThatTheRestOfAGuaranteeCovers(t *testing.T) {
	for guarantee, want := range map[int]workload.Phase{2: workload.Active, 3: workload.Active, 4: workload.Queued} {
		w := worldOfG1(t, 4, tenant("lab", 4, 9))
		w.startNow(2, "0.5", of("lab"), stretching(1, 2))
		cheap := w.startNow(1, "1", savesOften)
		w.pass(time.Hour)
		first, second := w.submit("a", 1, "0.5", of("lab"), threeAttempts), w.submit("b", 1, "0.5", of("lab"), threeAttempts)
		w.run()
		w.run()
		w.wantPhase(workload.Queued, cheap)
		w.crash(first)
		w.crash(second)
		w.set(tenant("lab", guarantee, 9))
		w.run()
		expect.Equal(t, fmt.Sprint("the victim beside a guarantee of ", guarantee), w.s.Jobs.At(cheap).Phase, want)
	}
}

// Jobs of 3 and 7 USD start on two of three GPUs, and the victim could take the third.
func TestAVictimWaitsOnlyForAGangThatOutranksAStartingJob(t *testing.T) {
	for name, c := range map[string]struct {
		bid      string
		starting bool
		want     bool
	}{
		"above the lower one": {"5", true, true},
		"below both":          {"2", true, false},
		"both have started":   {"5", false, false},
	} {
		w := worldOfG1(t, 3)
		cheap := w.startNow(3, "1", savesOften, stretching(1, 3), limit(10*time.Minute))
		jobs := []workload.JobID{w.submit("high", 1, "7", limit(time.Hour)), w.submit("middle", 1, "3", limit(time.Hour))}
		w.run()
		for _, id := range jobs {
			w.patchJob(id, func(j *state.Job) {
				if c.starting {
					j.Attempts[0].Phase = workload.Starting
					j.Attempts[0].Started = 0
				}
			})
		}
		w.submit("gang", 2, c.bid)
		expect.Equal(t, name, w.composed().offering.waits[cheap].Code == workload.CodeReserved, c.want)
	}
}

func TestAnExtraReplicaWaitsForAMinimumOfItsRankThatRetries(t *testing.T) {
	w := worldOfG1(t, 1)
	chat := w.queueModel(model{name: "chat", gpus: 1, min: 1, replicas: 2, value: bidOf(2e6)})
	w.run()
	w.node("n2", "north", "g1", 1)
	w.run()
	w.becomeReady(chat...)
	embed := w.queueModel(model{name: "embed", gpus: 1, min: 1, replicas: 1, value: bidOf(2e6)})[0]
	w.run()
	w.wantPhase(workload.Queued, chat[1])
	w.patchJob(embed, func(j *state.Job) {
		j.Attempts[0].Phase = workload.Stopping
		j.Attempts[0].Preempted = true
	})
	expect.Equal(t, "the extra replica's reason", w.composed().offering.waits[chat[1]].Code, workload.CodeReserved)
}

func TestAVictimWaitsForAReplicaThatRetriesUnlessThatKeepsFailing(t *testing.T) {
	w, replica := crashedReplica(t, 1, bidOf(2e6))
	expect.Equal(t, "after one exit", w.composed().retrying, []*state.Job{w.s.Jobs.Ref(replica)})
	w.patchJob(replica, func(j *state.Job) { j.Failures = 5 })
	expect.Equal(t, "after five", w.composed().retrying, nil)
}

// The cap stops both jobs, and then leaves room for the narrow one alone.
func TestAVictimWaitsAWhileForAStrongerOneUnderATarget(t *testing.T) {
	w := worldOfG1(t, 3, targetHaving("use: training, measure: devices, max: 9 GPUs"))
	cheap := w.startNow(1, "1", savesOften)
	w.startNow(2, "9", savesOften)
	w.set(northHaving("power: {cap: 100W}"))
	w.run()
	w.run()
	w.set(northHaving("power: {cap: 400W}"))
	w.run()
	w.wantJob(cheap, workload.Queued, workload.CodeReserved)
	w.pass(returnWait)
	w.run()
	w.wantPhase(workload.Active, cheap)
}
