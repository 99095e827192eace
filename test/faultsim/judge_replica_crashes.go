package faultsim

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// minKeep is the least time for which a replica that keeps failing keeps its GPUs.
const minKeep = 10 * time.Minute

// checkKeptGPUs holds ruleKeptGPUs for a plan that the state has applied.
func (w *world) checkKeptGPUs(p *state.Plan) {
	if w.o.Storm || w.features[withUpgrade] {
		return
	}
	for _, start := range p.Starts {
		j := w.state.Jobs.At(start.Job)
		a, _ := j.Current()
		if uint64(a.Epoch) != w.state.Index || j.CostChanged > p.Basis {
			continue
		}
		w.checkTakenGPUs(&j, a)
		isForRank := func(stop state.Stop) bool { return stop.Cause == state.StopRank }
		if j.Spec.Serving() != nil && j.Failures+w.hangsBefore(j) >= 2 && len(p.Starts) == 1 && slices.ContainsFunc(p.Stops, isForRank) {
			w.fail(ruleKeptGPUs, "replica %d preempts after %d exits and %d hangs; want it on GPUs without a job", j.ID, j.Failures, w.hangsBefore(j))
		}
	}
}

// hangsBefore counts the replicas of a new replica's revision that ran just before it, and were replaced without ever being ready.
func (w *world) hangsBefore(replica state.Job) (hangs int) {
	for _, id := range slices.Backward(w.state.JobIDs()) {
		j := w.state.Jobs.Ref(id)
		if id >= replica.ID || j.Spec.Service() != replica.Spec.Service() {
			continue
		}
		a, _ := j.Current()
		ran := valueIf(a.Phase.Final(), a.Ran, w.state.Wall-a.Began)
		timedOut := a.Began != 0 && a.Readiness.Startup == 0 && ran.Sub(0) >= workload.DefaultStartTimeout
		if !timedOut || j.Spec.Replica.Revision != replica.Spec.Replica.Revision {
			break
		}
		hangs++
	}
	return hangs
}

// checkTakenGPUs judges a start on the GPUs of a replica that waits for its restart.
func (w *world) checkTakenGPUs(taker *state.Job, taken state.Attempt) {
	for _, j := range w.restartingReplicas(taker) {
		last, _ := j.Current()
		overlaps := slices.ContainsFunc(last.Devices, func(id workload.DeviceID) bool { return slices.Contains(taken.Devices, id) })
		if !overlaps || w.hasRunSince(last, taker.ID) {
			continue
		}
		w.cover["a restarting replica lost its GPUs"]++
		if !w.couldPreempt(taker, &j) {
			w.fail(ruleKeptGPUs, "job %d takes %v from replica %d; want only work that could have preempted it", taker.ID, last.Devices, j.ID)
		}
	}
}

// isKeptFrom reports whether ruleKeptGPUs forbids a job the machine.
func (m *machine) isKeptFrom(taker *state.Job) bool {
	w := m.n.w
	return slices.ContainsFunc(w.restartingReplicas(taker), func(j state.Job) bool {
		last, _ := j.Current()
		return slices.Contains(last.Devices, m.device.ID) && !w.hasRunSince(last, taker.ID) && !w.couldPreempt(taker, &j)
	})
}

// restartingReplicas lists the replicas of other services than a job's that keep their GPUs for a restart.
func (w *world) restartingReplicas(taker *state.Job) (restarting []state.Job) {
	for _, s := range w.services {
		svc, _ := w.recordOf(s)
		replicas := w.state.Replicas(svc)
		if s.lends || len(replicas) > s.min || taker.Spec.Service() == svc.Spec.ID() { // Others may make up its minimum.
			continue
		}
		for _, j := range replicas {
			if w.awaitsRestart(j) {
				restarting = append(restarting, j)
			}
		}
	}
	return restarting
}

// awaitsRestart reports whether a queued replica has exited, and was ready less than minKeep ago.
func (w *world) awaitsRestart(j state.Job) bool {
	for i, a := range slices.Backward(j.Attempts) {
		if a.Phase != workload.Exited || j.Phase != workload.Queued {
			return false
		}
		if isFirst := len(j.Attempts)-i == j.Failures; isFirst {
			return a.Readiness.Startup > 0 && w.state.At.Sub(a.Ended) < minKeep
		}
	}
	return false
}

// hasRunSince reports whether any job but the taker has had one of an attempt's GPUs after it.
func (w *world) hasRunSince(old state.Attempt, taker workload.JobID) bool {
	for id, j := range w.state.Jobs.Refs() { // Any match will do.
		for _, a := range j.Attempts {
			isTaking := id == taker && uint64(a.Epoch) == w.state.Index
			if !isTaking && a.Epoch > old.Epoch && slices.ContainsFunc(a.Devices, func(d workload.DeviceID) bool { return slices.Contains(old.Devices, d) }) {
				return true
			}
		}
	}
	return false
}

// couldPreempt is outranks for a replica within its minimum, to which no equal replica is preferred.
func (w *world) couldPreempt(j, replica *state.Job) bool {
	if j.Spec.Replica != nil {
		return w.state.Bid(j.Spec) > w.state.Bid(replica.Spec) && !w.isOwnWork(replica)
	}
	return j.Reserved != nil || j.Spec.Value.Deadline != 0 || w.outranks(j, replica)
}

// checkMinimums holds ruleMinimumFirst. The services of a seed have one rank, and one GPU for each replica.
func (w *world) checkMinimums() {
	if _, frozen := w.ordered[freeze]; frozen {
		return
	}
	lacksRoom := func(j state.Job) bool {
		return j.Phase == workload.Queued && j.Failures == 0 && j.Reason.Code == workload.CodeNoFit
	}
	isOutOfReach := func(p *proc) bool { return p.n.drained() || !p.n.machines[p.run.Devices[0].Slot()].sound() }
	hasNoPlace := func(j state.Job) bool {
		a, _ := j.Current()
		return j.Phase != workload.Active || w.state.Nodes.At(a.Devices[0].Node()).Silent || w.state.Nodes.At(a.Devices[0].Node()).Drained()
	}
	for _, s := range w.services {
		svc, _ := w.recordOf(s)
		replicas := w.state.Replicas(svc)
		if s.lends || !slices.ContainsFunc(replicas, lacksRoom) || len(slices.DeleteFunc(replicas, hasNoPlace)) >= s.min {
			continue
		}
		for _, other := range w.services {
			stoppable := slices.DeleteFunc(w.serving(other), isOutOfReach)
			makesRoom := func(p *proc) bool { return p.run.Train.Spec.Run.Memory.Amount > 0 || p.n.hasRoomFor(&svc.Spec.Job, 1) }
			if !other.lends && len(stoppable) > other.min && slices.ContainsFunc(stoppable, makesRoom) {
				w.doubt(ruleMinimumFirst, s.name, time.Minute, "lacks a replica while %s has %d; want %d", other.name, len(stoppable), other.min)
			}
		}
	}
}
