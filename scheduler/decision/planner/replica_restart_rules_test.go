package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// crashedReplica has a replica on n1, which has served for an hour and has just exited.
func crashedReplica(t *testing.T, gpus int, value workload.Value, policy ...string) (*world, workload.JobID) {
	w := worldOfG1(t, gpus, policy...)
	replica := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1, value: value})[0]
	w.pass(time.Hour)
	w.crash(replica)
	return w, replica
}

// addSibling raises a service's maximum, and queues one more replica.
func (w *world) addSibling(replica workload.JobID) workload.JobID {
	svc := w.s.Services[w.s.Jobs.Ref(replica).Spec.Service()]
	spec := svc.Spec
	spec.Replicas.Max++
	w.do(state.Command{Service: &state.ServiceApplied{Spec: spec, Over: svc.Applied}})
	return w.grow(replica)
}

func TestWhoMayTakeARestartingReplicasGPU(t *testing.T) {
	job := func(bid string, edits ...func(*workload.Spec)) func(*world) workload.JobID {
		return func(w *world) workload.JobID { return w.submit("job", 1, bid, edits...) }
	}
	critical := func(w *world) workload.JobID { return w.submit("job", 1, "2.001", w.due(time.Hour), limit(time.Hour)) }
	other := func(w *world) workload.JobID {
		return w.queueModel(model{name: "embed", gpus: 1, min: 1, replicas: 1, value: bidOf(2_001_000)})[0]
	}
	for name, c := range map[string]struct {
		value   workload.Value
		arrival func(*world) workload.JobID
		want    bool
	}{
		"a bid that would repay its stop": {bidOf(2e6), job("9"), true},
		"a bid that would not":            {bidOf(2e6), job("2.001"), false},
		"a critical job with that bid":    {bidOf(2e6), critical, true},
		"a replica with that bid":         {bidOf(2e6), other, true},
		"a sibling":                       {bidOf(2e6), func(w *world) workload.JobID { return w.addSibling(1) }, false},
		"own work of a higher priority":   {workload.Value{Priority: workload.Low}, job("0", high), true},
	} {
		w, replica := crashedReplica(t, 1, c.value)
		id := c.arrival(w)
		expect.Equal(t, name, w.composed().filter.mayDisplace(w.s.Jobs.Ref(id), replica), c.want)
	}
}

func TestUnderATargetWeakerJobsWaitForAReplicasFirstBackOff(t *testing.T) {
	ceiling := targetHaving("use: training, measure: devices, max: 2 GPUs")
	for name, c := range map[string]struct {
		policy, bid string
		failures    int
		holds, want bool
	}{
		"a weaker job":       {ceiling, "1", 1, false, true},
		"its hold":           {ceiling, "1", 1, true, false},
		"without a target":   {southSite, "1", 1, false, false},
		"a job that outbids": {ceiling, "9", 1, false, false},
		"a later back-off":   {ceiling, "1", 5, false, false},
	} {
		w, replica := crashedReplica(t, 3, bidOf(2e6), c.policy)
		w.patchJob(replica, func(j *state.Job) { j.Failures = c.failures })
		j := w.s.Jobs.Ref(w.submit("job", 1, c.bid))
		_, waits := keptShareRule.checkJob(w.composed().filter, startRequest{job: j, waits: c.holds})
		expect.Equal(t, name, waits, c.want)
	}
}

// Three GPUs rest at 60 W, and the replica and the job add 280 W each.
func TestAStartMustLeaveARestartingReplicaItsPower(t *testing.T) {
	for name, c := range map[string]struct {
		cap, bid string
		want     workload.Phase
	}{
		"power for both":     {"620W", "1", workload.Active},
		"power for one":      {"619W", "1", workload.Queued},
		"a job that outbids": {"619W", "9", workload.Active},
	} {
		w, _ := crashedReplica(t, 3, bidOf(2e6), northWith("power: {cap: "+c.cap+"}"))
		id := w.submit("job", 1, c.bid)
		w.run()
		expect.Equal(t, name, w.s.Jobs.At(id).Phase, c.want)
	}
}

func TestAReplicaKeepsPowerUntilARoundAfterItsBackOffHasAnsweredIt(t *testing.T) {
	w, replica := crashedReplica(t, 1, bidOf(2e6))
	end := w.s.Jobs.At(replica).NotBefore
	expect.Equal(t, "before an answer", len(minimumsOf(w.s.View(), end).restarting), 1)
	w.patchJob(replica, func(j *state.Job) { j.Reason = workload.Why(workload.CodeCap) })
	expect.Equal(t, "in the back-off", len(minimumsOf(w.s.View(), end-1).restarting), 1)
	expect.Equal(t, "after it", len(minimumsOf(w.s.View(), end).restarting), 0)
}

func TestRestartingReplicasKeepNoMoreThanTheirTenantsLimit(t *testing.T) {
	w := worldOfG1(t, 2)
	for _, id := range w.serveModel(model{name: "chat", gpus: 1, min: 2, replicas: 2, value: bidOf(2e6)}) {
		w.crash(id)
	}
	for _, gpus := range []int{1, 2} {
		w.set(tenant("default", 0, gpus))
		expect.Equal(t, fmt.Sprint("kept under a limit of ", gpus), w.composed().excluded.outside["default"], int64(gpus))
	}
}

func TestRestartingAndFailingReplicasAreKindsOfTheirOwn(t *testing.T) {
	w, restarting := crashedReplica(t, 1, bidOf(2e6))
	sibling, failing := w.addSibling(restarting), w.addSibling(restarting)
	w.patchJob(failing, func(j *state.Job) { j.Failures = 5 })
	b := w.composed()
	for _, id := range []workload.JobID{restarting, failing} {
		if got := b.kinOf(w.s.Jobs.Ref(id)); got == b.kinOf(w.s.Jobs.Ref(sibling)) {
			t.Errorf("job %d: got the kind %+v of its new sibling, want another", id, got)
		}
	}
}

func TestAfterAFaultOfItsNodeOnlyAQueuedReplicaIsSentToTheOtherNodes(t *testing.T) {
	for name, c := range map[string]struct {
		nodes int
		edit  func(*state.Job)
		want  []workload.NodeID
	}{
		"a replica":          {2, func(*state.Job) {}, []workload.NodeID{"n2"}},
		"on the only node":   {1, func(*state.Job) {}, nil},
		"an ordinary job":    {2, func(j *state.Job) { j.Spec.Replica = nil }, nil},
		"one that has begun": {2, func(j *state.Job) { j.Phase = workload.Active }, nil},
		"an old fault":       {2, func(j *state.Job) { j.NotBefore = start.Add(-state.StrikeTTL) }, nil},
	} {
		w := worldOfG1(t, 1)
		replica := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1})[0]
		if c.nodes == 2 {
			w.node("n2", "north", "g1", 1)
		}
		w.tell(replica, state.WorkloadEvent{Kind: state.EventExited, Code: 1, Cause: workload.CauseNode})
		j := w.s.Jobs.At(replica)
		c.edit(&j)
		expect.Equal(t, name, w.composed().nodesAfterFault(&j), c.want)
	}
}
