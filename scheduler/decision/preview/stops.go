package preview

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Action is a person's order that the log has taken on a fork. It knows the jobs that the order itself stops.
type Action struct {
	Stops
	before, after *state.View
	now, wall     workload.Instant
	// keptDisks says that the job's nodes update or reboot, which may make it wait for its files.
	keptDisks bool
	within    *time.Duration     // It is the deadline of a drain.
	updated   workload.ServiceID // An update replaces this service's replicas.
}

// TryAction plays the commands of one order, and reads only the jobs that they name. The error is the log's refusal.
// The result is partial until Follow has asked the planner, if the order may set off further stops.
func TryAction(v *state.View, now, wall workload.Instant, commands ...state.Command) (*Action, error) {
	after, err := planner.ViewAfterCommands(v, now, wall, commands...)
	if err != nil {
		return nil, err
	}
	a := &Action{before: v, after: after, now: now, wall: wall}
	for _, c := range commands {
		a.addStopsOf(c)
	}
	slices.SortStableFunc(a.Jobs, func(x, y StoppedJob) int { return cmp.Compare(x.Job.ID, y.Job.ID) })
	a.Jobs = slices.CompactFunc(a.Jobs, func(x, y StoppedJob) bool { return x.Job.ID == y.Job.ID })
	for i := range a.Jobs {
		stop := &a.Jobs[i]
		if j := after.Jobs.Ref(stop.Job.ID); j == nil || j.Phase.Final() {
			stop.end()
		}
		if stop.Outcome != Ends && !stop.findObstacle(after) && stop.Timing != AtLeaseEnd {
			a.Partial = true // It returns to the queue, and may displace another job.
		}
	}
	a.sort()
	return a, nil
}

func (a *Action) addStopsOf(c state.Command) {
	switch {
	case c.Drain != nil:
		a.addDrain(*c.Drain)
	case c.Fence != nil:
		for _, stop := range a.add(a.jobsOn(c.Fence.Node)...) {
			stop.loseNode(a.after, a.now, a.wall)
		}
	case c.Remove != nil:
		a.addRevocation(c.Remove.Node)
	case c.Cancel != nil:
		a.add(append([]workload.JobID{c.Cancel.Job}, c.Cancel.Others...)...)
	case c.Steer != nil && c.Steer.Requeue:
		a.add(c.Steer.Job)
	case c.Changed != nil:
		a.addChange(c.Changed.Job)
	case c.Batch != nil:
		for i, id := range c.Batch.Jobs {
			if !c.Batch.Refused.Has(i) && a.after.Jobs.Has(id) {
				a.addStopsOf(c.Batch.Member(i, a.before.Jobs.At(id)))
			}
		}
	case c.Scaled != nil:
		a.add(c.Scaled.Stop...)
		a.Partial = a.Partial || c.Scaled.Start > 0 || c.Scaled.Canary
		a.addReplaced(c.Scaled.Service, c.Scaled.Stop)
	case c.ServiceDeleted != nil:
		a.add(a.before.Services[c.ServiceDeleted.Service].Replicas...)
	case c.TenantRemoved != nil:
		a.add(a.before.HoldingsOf(c.TenantRemoved.Tenant, nil).Jobs...)
	}
}

func (a *Action) jobsOn(node workload.NodeID) []workload.JobID {
	return a.before.JobsOn(a.before.Nodes.At(node))
}

// add describes a stop at once for those of the jobs that run. The results are valid until the next call.
func (a *Action) add(ids ...workload.JobID) (added []*StoppedJob) {
	first := len(a.Jobs)
	for _, id := range ids {
		if runOf(a.before, id).attempt > 0 {
			a.Jobs = append(a.Jobs, newStoppedJob(a.before, id, a.now, a.wall))
		}
	}
	for i := range a.Jobs[first:] {
		added = append(added, &a.Jobs[first+i])
	}
	return added
}

// addDrain follows the planner's rule for drained nodes. A job on several nodes stops with the first of them.
func (a *Action) addDrain(order state.NodesDrained) {
	waits := map[workload.JobID]bool{}
	var ids []workload.JobID
	for _, node := range order.Nodes {
		for _, id := range a.jobsOn(node) {
			waited, seen := waits[id]
			if !seen && runOf(a.before, id).attempt > 0 {
				ids = append(ids, id)
			}
			waits[id] = !a.after.Nodes.At(node).Drained() && (waited || !seen)
		}
	}
	slices.Sort(ids)
	for _, id := range ids {
		stop := newStoppedJob(a.before, id, a.now, a.wall)
		if stop.scheduleDrain(order.Within, a.before.ShortestGrace(stop.Job), waits[id], a.wall) {
			a.Jobs = append(a.Jobs, stop)
		} else {
			a.Finishing = append(a.Finishing, id)
		}
	}
	a.keptDisks = order.Serviced()
	a.within = order.Within
	if order.Within != nil { // Follow asks which nodes could take the jobs now.
		order.Within = new(time.Duration(0))
		a.after, _ = planner.ViewAfterCommands(a.before, a.now, a.wall, state.Command{Drain: &order}) // It has passed already.
	}
}

// scheduleDrain sets the time at which a drain stops the job. It reports false if the job runs to its end.
func (s *StoppedJob) scheduleDrain(within *time.Duration, shortestGrace time.Duration, waitsForTurn bool, wall workload.Instant) (stops bool) {
	attempt, _ := s.Job.Current()
	switch {
	case attempt.Phase == workload.Reserved && !waitsForTurn:
		return true
	case s.Job.Spec.Serving() != nil && (within == nil || *within > shortestGrace):
		s.Timing = OnceReplaced
		s.end()
		if within != nil {
			s.dependsOnSuccessor = shortestGrace < s.Grace
			s.scheduleReplicaDrain(*within, shortestGrace)
		}
		return true
	case within == nil:
		return false
	}
	if shortestGrace < s.Grace && *within > 0 { // The deadline leaves a replica no time to wait for a successor.
		s.Grace = max(*within, state.MinDrainGrace)
	}
	s.Within = max(*within-s.Grace, 0)
	if waitsForTurn {
		s.Timing = AtTurn
	} else if s.Within > 0 {
		s.Timing = Within
	}
	return s.Job.Spec.Limits.Time == 0 || planner.RunLeft(s.Job, wall).Sub(0) > s.Within
}

// addRevocation adds the jobs of a node that is shut out. Checkpoints on its own disk go with it.
func (a *Action) addRevocation(node workload.NodeID) {
	removed := *a.after // The log keeps the node until the leases of its jobs have ended.
	removed.Nodes = a.after.Nodes.Clone()
	removed.Nodes.Delete(node)
	for _, stop := range a.add(a.jobsOn(node)...) {
		j := stop.Job
		stop.Timing = AtLeaseEnd
		stop.loseNode(&removed, a.now, a.wall)
		hasCopy := j.Copies != nil && len(j.Copies.Safe) > 0
		if slices.Contains(j.CopySources(), node) && !a.before.SharesDir(node, j.Spec.Checkpoint.Dir) && !hasCopy {
			stop.Outcome = Restarts
		}
	}
}

// addChange adds a job whose new time limit has passed. A new rank may cause stops that only the planner knows.
func (a *Action) addChange(id workload.JobID) {
	was, j := a.before.Jobs.Ref(id), a.after.Jobs.Ref(id)
	if j.Spec.Limits.Time > 0 && planner.RunLeft(j, a.wall) == 0 {
		for _, stop := range a.add(id) {
			stop.end()
		}
		return
	}
	a.Partial = a.Partial || j.Spec.Value != was.Spec.Value || j.Spec.Gang.GPUs != was.Spec.Gang.GPUs
}

// Follow plays the leader's rounds without the action and with it. That tells where the stopped jobs find room, and which
// others make way for them. last is the leader's newest round.
func (a *Action) Follow(last *planner.Round) {
	without, _ := last.Follow(a.before, a.now, a.wall, false)
	with, round := last.Follow(planner.Obeyed(a.after, a.before.Index, a.now, a.wall), a.now, a.wall, false)
	told := map[workload.JobID]bool{}
	first := StoppedJob{Timing: Now} // A job that makes way stops with the first job that needs its place.
	for i := range a.Jobs {
		stop := &a.Jobs[i]
		told[stop.Job.ID] = true
		if stop.Outcome == Ends || stop.Timing == AtLeaseEnd {
			continue
		}
		stop.findRoom(with, a.wall)
		if stop.Room != FreeRoom {
			continue
		}
		if first.Job == nil || stop.Within < first.Within {
			first = *stop
		}
		if j := with.Jobs.Ref(stop.Job.ID); a.keptDisks && !j.Blank && j.UsesCheckpointDir() { // The node may go before its copy.
			stop.Room, stop.Nodes = "", nil
		}
	}
	for _, id := range a.before.JobIDs() {
		attempt := runOf(a.before, id).attempt
		if told[id] || attempt == 0 || runOf(without, id).attempt != attempt || runOf(with, id).attempt == attempt {
			continue
		}
		stop := newStoppedJob(a.before, id, a.now, a.wall)
		stop.Timing, stop.Within = first.Timing, first.Within
		stop.findRoom(with, a.wall)
		a.Jobs, told[id] = append(a.Jobs, stop), true
	}
	if a.updated != "" || slices.ContainsFunc(a.Jobs, func(stop StoppedJob) bool { return stop.Room == NoRoom || stop.dependsOnSuccessor }) {
		longRun, _ := round.Follow(with, a.now, a.wall, true)
		a.doubtNoRoom(longRun)
		a.findSuccessors(longRun)
		a.findOutage(longRun)
	}
	a.Finishing = slices.DeleteFunc(a.Finishing, func(id workload.JobID) bool { return told[id] })
	a.Partial = false
	a.sort()
}

// ForcedStops lists the jobs that the new orders of a policy take off their devices at once. It needs no planner, so it
// knows nothing of caps and prices.
func ForcedStops(v *state.View, changed *config.Set, now, wall workload.Instant) Stops {
	var orders []*config.Override
	for _, d := range config.Diff(v.Policy, changed) {
		doc, _ := changed.Get(d.Key)
		if o := doc.Override; o != nil && o.ActiveAt(now) && (o.Use == config.OverridePark || o.Use == config.OverrideMine) {
			orders = append(orders, o)
		}
	}
	isTaken := func(id workload.DeviceID) bool { return slices.ContainsFunc(orders, v.Devices.Ref(id).Under) }
	stops := Stops{Partial: true}
	for id, j := range v.Jobs.Refs() { // The list is sorted below.
		if j.Phase != workload.Active {
			continue
		}
		if a, _ := j.Current(); a.Phase != workload.Stopping && slices.ContainsFunc(a.Devices, isTaken) {
			stops.Jobs = append(stops.Jobs, newStoppedJob(v, id, now, wall))
		}
	}
	stops.sort()
	return stops
}
