package faultsim

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// memory is what the checks remember between events.
type memory struct {
	jobs       map[workload.JobID]state.Job
	ends       map[attemptKey]time.Duration // when an attempt's work is done
	codes      map[attemptKey]int
	lastChange time.Duration // when work last moved
	changes    int           // how often it has
	frozenAt   time.Duration
	lackedRoom bool                       // lackedRoom says that some update has found no free GPUs for a successor.
	steps      map[workload.JobID]int64   // how far any of its attempts has saved
	marks      map[share]int64            // what a shim has acknowledged last
	seq        map[workload.NodeID]uint64 // the newest report of each node that was taken
}

type attemptKey struct {
	job     workload.JobID
	attempt int
}

// spawned holds ruleAlone at the instant a process comes to life.
func (w *world) spawned(p *proc) {
	w.cover["processes"]++
	w.checkRequests(p)
	if job := p.run.Train; job != nil && !p.n.canRun(job.Spec) {
		w.fail(ruleAgents, "%s starts job %s, want a newer agent", p.n.id, job.Spec.Name)
	}
	for _, n := range w.nodes {
		for _, id := range sorted(n.procs) {
			q := n.procs[id]
			if q == p || !q.live {
				continue
			}
			for _, d := range p.run.Devices {
				if slices.Contains(q.run.Devices, d) {
					w.fail(ruleAlone, "%s runs on %s, which %s holds", p.run.ID, d, q.run.ID)
				}
			}
			if p.run.Train != nil && q.run.Train != nil && p.run.Train.Job == q.run.Train.Job && p.run.Train.Attempt != q.run.Train.Attempt {
				w.fail(ruleAlone, "attempt %d of job %d starts on %s while attempt %d still runs on %s", p.run.Train.Attempt, p.run.Train.Job, p.n.id, q.run.Train.Attempt, n.id)
			}
		}
	}
	for i, d := range p.run.Devices {
		if persisted := p.n.disk.memory.Durable.Epochs[d]; persisted != p.run.Epochs[i] && p.n.metas[p.run.ID].Epochs[i] < persisted {
			w.fail(ruleEpochs, "%s starts on %s under epoch %d, persisted is %d", p.run.ID, d, p.run.Epochs[i], persisted)
		}
	}
}

// applied holds what every command must leave intact.
func (w *world) applied(c state.Command, r state.Result) {
	if r.Error == "" {
		w.accepted(c)
	}
	if r.Error == "" && !r.Repeat {
		w.checkRestarts(c)
	}
	w.checkOrders(c, r)
	w.checkLinks(c)
	requeues := false
	for _, member := range w.jobCommands(c, r) {
		requeues = requeues || (member.Steer != nil && member.Steer.Requeue)
		if w.o.Endings {
			w.checkChains(member, r)
		}
	}
	if c.Events != nil {
		w.checkTold(*c.Events)
	}
	for id, n := range w.state.Nodes.All() { // each by itself: order does not matter
		w.seen.seq[id] = n.LastSeq
	}
	for id, now := range w.state.Jobs.All() { // each by itself: order does not matter
		catchesUp := now.Reports != nil // After a restore, a job skips the phases that the backup lacks.
		if was, known := w.seen.jobs[id]; known && !catchesUp {
			w.checkJob(was, now, requeues)
		}
		w.seen.jobs[id] = now
	}
	for id, j := range w.seen.jobs {
		if !w.state.Jobs.Has(id) && j.Spec.Replica == nil {
			w.fail(ruleJobs, "job %d is gone", id)
		}
	}
	if w.log.applied%31 == 0 && !w.leaping {
		if err := w.state.Book.Check(); err != nil {
			w.fail(ruleBooks, "%v", err)
		}
		w.cover["accounts checked"]++
	}
}

// accepted tells the judges of a command that the state has taken.
func (w *world) accepted(c state.Command) {
	w.countKinds(c)
	w.onCommand(c)
	w.checkRemovedUsers(c)
	w.checkPreemptions(c)
	w.followRequests(c)
	if c.Plan != nil {
		w.checkStopCauses(c.Plan)
		w.checkTurns(c.Plan)
		w.checkOwnWorkOrder(c.Plan)
		w.checkQueue(c.Plan)
		w.sampleStoppedJobs(c.Plan)
		w.countSpans(c.Plan)
		w.checkReplicaStops(c.Plan)
		w.checkKeptGPUs(c.Plan)
	}
	moves := c.Plan != nil && len(c.Plan.Moves)+len(c.Plan.Starts)+len(c.Plan.Stops) > 0
	if moves || c.Events != nil || c.Node != nil || c.Silent != nil || c.Scaled != nil || c.Request != "" {
		w.seen.lastChange = w.now
		w.seen.changes++
	}
	if c.Policy != nil {
		w.policyApplied()
	}
	if c.Policy != nil || c.Orders != nil {
		w.markLogged(c)
	}
	if c.Scaled != nil {
		w.checkUpdate(*c.Scaled)
	}
}

func (w *world) checkJob(was, now state.Job, steered bool) {
	w.checkSaves(was, now)
	w.checkHeld(was, now)
	if was.Phase == now.Phase && len(was.Attempts) == len(now.Attempts) {
		return
	}
	allowed := map[workload.Phase][]workload.Phase{
		workload.Waiting: {workload.Queued, workload.Held, workload.Cancelled, workload.Failed},
		workload.Held:    {workload.Waiting, workload.Queued, workload.Cancelled},
		workload.Queued:  {workload.Active, workload.Held, workload.Cancelled, workload.Failed},
		workload.Active:  {workload.Queued, workload.Held, workload.Succeeded, workload.Failed, workload.Cancelled},
	}
	if len(now.Spec.After) > 0 { // A person may have requeued the job that it follows.
		allowed[workload.Active] = append(allowed[workload.Active], workload.Waiting)
	}
	if now.Changes > was.Changes && w.followsOpenJob(now) && !w.state.Has(state.FeatureMetDependencies) { // An older update checks the dependencies again.
		allowed[workload.Queued] = append(allowed[workload.Queued], workload.Waiting)
	}
	requeued := was.Phase.Final() && steered
	if was.Phase != now.Phase && !requeued && !slices.Contains(allowed[was.Phase], now.Phase) {
		w.fail(rulePhases, "job %d goes from %s to %s", now.ID, was.Phase, now.Phase)
	}
	if was.Phase == workload.Waiting && now.Phase == workload.Queued {
		w.checkQueued(now)
	}
	for _, a := range was.Attempts {
		i := slices.IndexFunc(now.Attempts, func(b state.Attempt) bool { return b.Number == a.Number })
		if i < 0 {
			continue // only the newest are kept
		}
		if b := now.Attempts[i]; a.Phase.Final() && b.Phase != a.Phase {
			w.fail(rulePhases, "attempt %d of job %d goes from %s to %s", a.Number, now.ID, a.Phase, b.Phase)
		}
	}
	w.cover["job "+string(now.Phase)]++
	for _, a := range now.Attempts[:max(len(now.Attempts)-1, 0)] {
		if !a.Phase.Final() {
			w.fail(rulePhases, "job %d has a newer attempt while %d is %s", now.ID, a.Number, a.Phase)
		}
	}
}

// followsOpenJob reports whether one of a job's predecessors has yet to end.
func (w *world) followsOpenJob(j state.Job) bool {
	return slices.ContainsFunc(j.Spec.After, func(after workload.After) bool {
		id, err := w.state.FindJob(after.Job)
		return err == nil && !w.state.Jobs.At(id).Phase.Final()
	})
}

// checkQueued holds when a job that waited on others may start: nothing of those is left
// that could still write what it reads.
func (w *world) checkQueued(j state.Job) {
	for _, after := range j.Spec.After {
		id, err := w.state.FindJob(after.Job)
		if err != nil {
			continue
		}
		for _, n := range w.nodes {
			for _, run := range sorted(n.procs) {
				if p := n.procs[run]; p.live && p.run.Train != nil && p.run.Train.Job == id {
					w.fail(ruleAlone, "job %d is %s while job %d, which it waits on, still runs on %s", j.ID, j.Phase, id, n.id)
				}
			}
		}
		w.cover["chains gone on"]++
	}
}

// checkRest holds once faults are over and the cluster had time to come to rest.
func (w *world) checkRest() {
	s := w.state
	for id, name := range w.client.acked {
		if j, ok := s.Jobs.Get(id); !ok || j.Spec.Name != name {
			w.fail(ruleJobs, "job %d (%s) was acknowledged and is not there", id, name)
		}
	}
	for _, n := range w.nodes {
		if s.Nodes.At(n.id).Silent || !n.up || n.link == nil || !n.control.Up() {
			w.fail(ruleBack, "node %s has not come back", n.id)
		}
		if len(n.control.Journal) > 0 {
			w.fail(ruleBack, "node %s still holds %d reports", n.id, len(n.control.Journal))
		}
		w.checkProcs(n)
	}
	for _, m := range w.machines() {
		if d := m.record(); !d.Settled() || d.Leaving != 0 {
			w.fail(ruleBack, "device %s is %s, ordered to be %s, left by job %d", d.ID, d.Use, d.Assigned, d.Leaving)
		}
	}
	for _, id := range s.JobIDs() {
		j := s.Jobs.At(id)
		if j.Phase == workload.Active && j.Spec.Replica == nil || j.Phase == workload.Queued && (j.Reason.Code == workload.CodeNew || w.o.Storm || w.o.Files) {
			w.fail(ruleDone, "job %d is %s: %s", id, j.Phase, j.Reason.Sentence("USD"))
		}
	}
}

// checkProcs compares what runs with what the state says.
func (w *world) checkProcs(n *node) {
	holds := map[workload.DeviceID]reconcile.RunID{}
	for _, id := range sorted(n.procs) {
		for _, d := range n.procs[id].run.Devices {
			holds[d] = id
		}
	}
	for _, m := range n.machines {
		d := m.device
		use := w.state.Devices.At(d.ID).Use.Kind
		if id, busy := holds[d.ID]; busy != (use == workload.Mining || use == workload.Training) {
			w.fail(ruleBack, "the state has %s on %s, which runs %q", use, d.ID, id)
		}
	}
}
