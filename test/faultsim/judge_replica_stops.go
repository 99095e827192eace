package faultsim

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// checkReplicaStops judges a plan that preempts replicas; checkUpdate judges the leader's other stops. A service may
// fall below its minimum only if no node has room for a successor, and never for a job that bids no more.
func (w *world) checkReplicaStops(p *state.Plan) {
	if w.o.Storm || !w.state.Has(state.FeatureRelocations) {
		return
	}
	stopped := map[workload.JobID]bool{}
	for _, stop := range p.Stops {
		a, _ := w.state.Jobs.At(stop.Job).Current()
		stopped[stop.Job] = stop.Reason.Code == workload.CodePreempted && a.Phase == workload.Stopping && w.wasReadyFor(p, stop.Job)
	}
	for _, s := range w.services {
		serving := w.serving(s)
		victims := slices.DeleteFunc(slices.Clone(serving), func(p *proc) bool { return !stopped[p.run.Train.Job] })
		if s.lends || len(serving)-len(victims) >= s.min {
			continue
		}
		for _, victim := range victims {
			w.checkReplicaStop(victim)
		}
	}
}

// wasReadyFor reports whether a replica is ready, and was so in the view on which a plan was decided.
func (w *world) wasReadyFor(p *state.Plan, id workload.JobID) bool {
	a, _ := w.state.Jobs.At(id).Current()
	if w.leader == nil || w.leader.lastRound == nil || w.leader.lastRound.Board.View.Index != p.Basis {
		return a.Readiness.Ready
	}
	seen, _ := w.leader.lastRound.Board.View.Jobs.At(id).Current()
	return a.Readiness.Ready && seen.Readiness.Ready
}

func (w *world) checkReplicaStop(p *proc) {
	j := w.state.Jobs.Ref(p.run.Train.Job)
	a, _ := j.Current()
	w.cover["a plan took a service below its minimum"]++
	unaware := w.recent(nodeFault, alarmTimeout) || w.recent(processFault, alarmTimeout) || w.recent(updateFault, progressTimeout)
	if a.Reason.Text(workload.FigZone) != "" || (j.Standing.Spare && unaware) { // A cap awaits no successor.
		return
	}
	if w.target != nil || w.under(floorLimit, p.n) { // These go before bids, and may close the room.
		return
	}
	for _, id := range a.Devices {
		taker := w.state.Jobs.Ref(w.state.Devices.At(id).Assigned.Job)
		if taker == nil || taker.ID == j.ID {
			continue
		}
		value := taker.Spec.Value
		if value.Deadline != 0 || taker.Reserved != nil {
			return
		}
		tenant := w.state.Policy.Tenant(taker.Spec.Tenant)
		favoured := value.Priority == workload.High || (tenant != nil && tenant.Guarantee > 0)
		if !favoured && value.Bid <= j.Spec.Value.Bid {
			w.fail(ruleMinimum, "job %d at %d takes replica %d at %d; want a higher bid", taker.ID, value.Bid, j.ID, j.Spec.Value.Bid)
		}
	}
	for _, n := range w.roomFor(j.Spec) {
		if n != p.n && w.takesSuccessor(n, j) && (a.Relocation == nil || !unaware) {
			w.fail(ruleMinimum, "a plan stops replica %d; want its successor on %s first", j.ID, n.id)
		}
	}
}

// takesSuccessor reports whether a node has GPUs for a replica that no plan has given away, and the power for them.
func (w *world) takesSuccessor(n *node, j *state.Job) bool {
	gpus, free := j.Spec.Gang.GPUs, 0
	for _, m := range n.machines {
		backsOff := m.record().NotBefore > w.wall() // Sluice cannot know yet that its starts would succeed again.
		code := m.record().Reason.Code              // An order or a drain may have ended during the round.
		parked := m.parkedByOrder() || code == workload.CodeOverride || code == workload.CodeDrain
		if m.kind == workload.GPU && m.sound() && !backsOff && !parked && m.record().Assigned.Job == 0 {
			free++
		}
	}
	if limit, limited := w.quotas[j.Spec.Tenant]; limited && w.gpusOf(j.Spec.Tenant)+gpus > limit {
		return false
	}
	watts := float64(gpus)*n.machines[0].train + w.grantedWatts(n)
	return free >= gpus && n.site.peakPrice == 0 && w.keepsPromise(j, n) && !w.lacksPower(n, watts)
}

// grantedWatts returns what jobs will add under a node's caps, on the idle GPUs that they have just been given.
func (w *world) grantedWatts(n *node) (watts float64) {
	for _, m := range w.machines() {
		sharesCap := slices.ContainsFunc(w.limits, func(l *limit) bool { return l.caps() && l.covers(n) && l.covers(m.n) })
		if sharesCap && m.record().Assigned.Job != 0 && !m.busy() && !m.awaitsGangTurn() {
			watts += m.train - m.idle
		}
	}
	return watts
}
