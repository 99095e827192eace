package leader

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// ServiceReports are what the leader has heard of replicas and guests. No method may block.
type ServiceReports interface {
	// Replica returns the newest report of an attempt, or false if its node has sent none.
	Replica(workload.AttemptID) (workload.ReplicaStatus, bool)
	// GuestDemand returns what the guest of a lending service asks for.
	GuestDemand(workload.ServiceSpec) (GuestNeeds, error)
}

// ServiceDemand is a service's demand as the leader sees it.
type ServiceDemand struct {
	scaling.Demand
	// Unknown says why the demand is partial.
	Unknown string
	guest   GuestNeeds
}

// Reason says why a service has its wanted number of replicas at this demand.
func (d ServiceDemand) Reason(svc state.Service) workload.Reason {
	r, load := svc.Spec.Replicas, workload.FigLoad.Of(d.Load)
	switch {
	case r.Min == r.Max:
		return workload.Why(workload.CodeReplicaLimit, workload.FigMin.Of(int64(r.Min)), workload.FigMax.Of(int64(r.Max)))
	case d.Partial:
		return workload.Why(workload.CodeDemandUnknown, workload.FigBecause.Of(d.Unknown))
	case d.Load > int64(r.Max)*r.Each:
		return workload.Why(workload.CodeReplicaLimit, workload.FigMax.Of(int64(r.Max)), load, workload.FigEach.Of(r.Each))
	}
	spare := d.Load <= int64(svc.Wanted-1)*r.Each
	if spare && svc.Wanted == r.Min {
		return workload.Why(workload.CodeReplicaLimit, workload.FigMin.Of(int64(r.Min)), load, workload.FigEach.Of(r.Each))
	}
	why := workload.Why(workload.CodeDemand, load, workload.FigEach.Of(r.Each))
	if spare {
		why.Figures = append(why.Figures, workload.FigSpareReplicasLinger.Of(r.Linger))
	}
	return why
}

// Services scales all services during one term. The zero value is ready for use.
type Services struct {
	scalers map[workload.ServiceID]*scaling.Scaler
	stages  stageClock
}

// Due returns the commands that record changed readiness, and start and stop replicas.
func (s *Services) Due(v *state.View, reports ServiceReports, now Now) []state.Command {
	if s.scalers == nil {
		s.scalers, s.stages = map[workload.ServiceID]*scaling.Scaler{}, stageClock{}
	}
	maps.DeleteFunc(s.scalers, func(id workload.ServiceID, _ *scaling.Scaler) bool { return v.Services[id].Revision == 0 })
	s.stages.prune(v)

	var commands []state.Command
	var readiness state.ReadinessChanged
	for _, id := range v.ServiceIDs() {
		svc := v.Services[id]
		readiness.Replicas = append(readiness.Replicas, changedReadiness(v, svc, reports)...)
		replicas := s.stages.describe(v, svc, reports, now)
		if scaled, due := s.scale(v, svc, replicas, reports, now); due {
			commands = append(commands, state.Command{Actor: "scheduler", Scaled: &scaled})
		}
		readiness.Standings = append(readiness.Standings, changedStandings(v, s.scalers[id].Needed(), replicas, reports, now)...)
	}
	if len(readiness.Replicas)+len(readiness.Standings) > 0 {
		commands = append(commands, state.Command{Actor: "scheduler", Readiness: &readiness})
	}
	return commands
}

// replicaStatus returns the report of a replica that runs.
func replicaStatus(j state.Job, reports ServiceReports) (workload.ReplicaStatus, bool) {
	a, _ := j.Current()
	if a.Phase != workload.Running {
		return workload.ReplicaStatus{}, false
	}
	return reports.Replica(workload.AttemptID{Job: j.ID, Attempt: a.Number})
}

func changedReadiness(v *state.View, svc state.Service, reports ServiceReports) (changed []state.ReplicaReadiness) {
	for _, j := range v.Replicas(svc) {
		a, _ := j.Current()
		status, heard := replicaStatus(j, reports)
		working := status.Working && v.Has(state.FeatureWorkingReplicas)
		if heard && (status.Ready != a.Readiness.Ready || working != a.Readiness.Working) {
			id := workload.AttemptID{Job: j.ID, Attempt: a.Number}
			changed = append(changed, state.ReplicaReadiness{AttemptID: id, Ready: status.Ready, Port: status.Port, Working: working})
		}
	}
	return changed
}

// DemandOf adds up the load of a service's ready replicas, or asks its guest.
func DemandOf(v *state.View, svc state.Service, reports ServiceReports) ServiceDemand {
	var d ServiceDemand
	if svc.Spec.Lend != nil {
		needs, err := reports.GuestDemand(svc.Spec)
		if err != nil {
			return ServiceDemand{Demand: scaling.Demand{Partial: true}, Unknown: err.Error()}
		}
		d.Load, d.guest = needs.GPUs, needs
		return d
	}
	ready := 0
	for _, j := range v.Replicas(svc) {
		if !v.Ready(j) {
			continue
		}
		ready++
		if status, heard := replicaStatus(j, reports); heard && status.Load >= 0 {
			d.Load += status.Load
		} else {
			d.Unknown = fmt.Sprintf("job %d: %s", j.ID, cmp.Or(status.Note, "its node has reported no load"))
		}
	}
	if ready == 0 {
		d.Unknown = "no replica is ready"
	}
	d.Partial = d.Unknown != ""
	return d
}

func (s *Services) scale(v *state.View, svc state.Service, replicas []scaling.Replica, reports ServiceReports, now Now) (state.ServiceScaled, bool) {
	id := svc.Spec.ID()
	at := workload.Instant(now.Steady.Milliseconds())
	if s.scalers[id] == nil {
		s.scalers[id] = scaling.NewScaler(svc.Wanted, lingering(v, replicas), at)
	}
	demand := DemandOf(v, svc, reports)
	wanted, why := s.scalers[id].Observe(svc.Spec, svc.Wanted, demand.Demand, at)
	if result, cause := s.stages.checkCanary(v, svc, replicas, reports, now); result != "" && wanted == svc.Wanted {
		return state.ServiceScaled{Service: id, Over: svc.Index, Wanted: wanted, Result: result, Reason: cause, Bindings: svc.Bindings}, true
	}

	useless := uselessLoans(v, demand.guest, wanted, replicas)
	replicas = slices.DeleteFunc(slices.Clone(replicas), func(r scaling.Replica) bool { return slices.Contains(useless, r.ID) })
	moves := scaling.Step(scaling.Service{Wanted: wanted, Replicas: replicas, Trial: svc.OnTrial(), MadeRoom: svc.MadeRoom, Stopping: stopping(v, svc)})
	moves.Stop = append(moves.Stop, useless...)
	bindings := bindLoans(v, demand.guest.Missing, replicas, moves)
	switch {
	case wanted != svc.Wanted:
	case moves.Start == 0 && len(moves.Stop) == 0 && !moves.Canary:
		return state.ServiceScaled{Service: id, Over: svc.Index, Wanted: wanted, Bindings: bindings}, !sameBindings(bindings, svc.Bindings)
	default:
		why = whyMoves(svc, replicas, moves, why)
	}
	return state.ServiceScaled{Service: id, Over: svc.Index, Wanted: wanted, Start: moves.Start, Canary: moves.Canary, Stop: moves.Stop,
		MakesRoom: moves.MakesRoom, Reason: why, Bindings: bindings, Hung: hungReplica(v, replicas)}, true
}

// hungReplica returns the newest replica outside a trial that has been unready for too long, or 0.
func hungReplica(v *state.View, replicas []scaling.Replica) workload.JobID {
	for _, r := range slices.Backward(replicas) {
		if r.Stage <= scaling.Unready && !r.Canary && v.Has(state.FeatureKeptGPUs) {
			return r.ID
		}
	}
	return 0
}

// whyMoves gives the reason of moves that leave the wanted number as it is.
func whyMoves(svc state.Service, replicas []scaling.Replica, moves scaling.Moves, demand workload.Reason) workload.Reason {
	if svc.UpdateFailed() && slices.ContainsFunc(replicas, func(r scaling.Replica) bool { return r.Canary && !r.Outdated }) {
		return svc.Failed
	}
	for _, r := range replicas {
		if fault := faultOf(r); fault != "" && !moves.Canary && !moves.MakesRoom {
			return workload.Why(workload.CodeReplaced, workload.FigJob.Of(int64(r.ID)), workload.FigFault.Of(fault))
		}
	}
	switch {
	case moves.Canary || moves.MakesRoom || slices.ContainsFunc(replicas, func(r scaling.Replica) bool { return r.Outdated }):
		return workload.Why(workload.CodeUpdate, workload.FigRevision.Of(int64(svc.Revision)))
	case moves.Start > 0:
		return workload.Why(workload.CodeReplaced)
	}
	return demand
}

// faultOf says why a replica needs a successor of its own revision, or returns "".
func faultOf(r scaling.Replica) string {
	switch {
	case r.Stage == scaling.Hung, r.Stage == scaling.Unready:
		return "which is not ready"
	case r.Stage == scaling.Silent:
		return "whose node is silent"
	case r.Leaving:
		return "which must leave its node"
	}
	return ""
}

// stopping reports whether a replica is about to free its GPUs. On a silent node that may take days.
func stopping(v *state.View, svc state.Service) bool {
	return slices.ContainsFunc(svc.Replicas, func(id workload.JobID) bool {
		a, _ := v.Jobs.At(id).Current()
		return a.Phase == workload.Stopping && !v.Nodes.At(a.Devices[0].Node()).Silent
	})
}
