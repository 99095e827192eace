package leader

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// blockedAfter is how long a new replica of an update waits for GPUs before an outdated one makes room.
const blockedAfter = 20 * time.Second

// ServiceReports are what the leader has heard of replicas and guests. No method may block.
type ServiceReports interface {
	// Replica returns the newest report of an attempt, or false if its node has sent none.
	Replica(workload.AttemptID) (workload.ReplicaStatus, bool)
	// GuestDemand returns the GPUs that the guest of a lending service uses and waits for.
	GuestDemand(workload.ServiceSpec) (gpus int64, err error)
}

// ServiceDemand is a service's demand as the leader sees it.
type ServiceDemand struct {
	scaling.Demand
	// Unknown says why the demand is partial.
	Unknown string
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
	waiting map[workload.JobID]time.Duration // It says since when each replica waits, by the steady clock.
}

// Due returns the commands that record changed readiness, and start and stop replicas.
func (s *Services) Due(v *state.View, reports ServiceReports, now Now) []state.Command {
	if s.scalers == nil {
		s.scalers, s.waiting = map[workload.ServiceID]*scaling.Scaler{}, map[workload.JobID]time.Duration{}
	}
	maps.DeleteFunc(s.scalers, func(id workload.ServiceID, _ *scaling.Scaler) bool { return v.Services[id].Revision == 0 })
	maps.DeleteFunc(s.waiting, func(id workload.JobID, _ time.Duration) bool { return v.Jobs.At(id).Phase != workload.Queued })

	var commands []state.Command
	var readiness state.ReadinessChanged
	for _, id := range v.ServiceIDs() {
		svc := v.Services[id]
		readiness.Replicas = append(readiness.Replicas, changedReadiness(v, svc, reports)...)
		if scaled, due := s.scale(v, svc, reports, now); due {
			commands = append(commands, state.Command{Actor: "scheduler", Scaled: &scaled})
		}
	}
	if len(readiness.Replicas) > 0 {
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
		if status, heard := replicaStatus(j, reports); heard && status.Ready != a.Readiness.Ready {
			changed = append(changed, state.ReplicaReadiness{AttemptID: workload.AttemptID{Job: j.ID, Attempt: a.Number}, Ready: status.Ready, Port: status.Port})
		}
	}
	return changed
}

// DemandOf adds up the load of a service's ready replicas, or asks its guest.
func DemandOf(v *state.View, svc state.Service, reports ServiceReports) ServiceDemand {
	var d ServiceDemand
	if svc.Spec.Lend != nil {
		gpus, err := reports.GuestDemand(svc.Spec)
		if err != nil {
			return ServiceDemand{Demand: scaling.Demand{Partial: true}, Unknown: err.Error()}
		}
		d.Load = gpus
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

func (s *Services) scale(v *state.View, svc state.Service, reports ServiceReports, now Now) (state.ServiceScaled, bool) {
	id := svc.Spec.ID()
	if s.scalers[id] == nil {
		s.scalers[id] = new(scaling.Scaler)
	}
	demand := DemandOf(v, svc, reports)
	wanted, why := s.scalers[id].Observe(svc.Spec, svc.Wanted, demand.Demand, workload.Instant(now.Steady.Milliseconds()))

	var replicas []scaling.Replica
	updating := false
	for _, j := range v.Replicas(svc) {
		if !j.Phase.Final() {
			r := s.describe(v, svc, j, reports, now)
			replicas, updating = append(replicas, r), updating || r.Outdated
		}
	}
	moves := scaling.Step(wanted, replicas, svc.MadeRoom || draining(v, svc))
	switch {
	case wanted != svc.Wanted:
	case moves.Start == 0 && len(moves.Stop) == 0:
		return state.ServiceScaled{}, false
	case updating:
		why = workload.Why(workload.CodeUpdate, workload.FigRevision.Of(int64(svc.Revision)))
	case moves.Start > 0:
		why = workload.Why(workload.CodeReplaced)
	}
	return state.ServiceScaled{Service: id, Over: svc.Index, Wanted: wanted, Start: moves.Start, Stop: moves.Stop, MakesRoom: moves.MakesRoom, Reason: why}, true
}

// describe converts a replica for the scaling rule.
func (s *Services) describe(v *state.View, svc state.Service, j state.Job, reports ServiceReports, now Now) scaling.Replica {
	status, heard := replicaStatus(j, reports)
	r := scaling.Replica{ID: j.ID, Load: status.Load, Outdated: j.Spec.Replica.Revision != svc.Revision, Stage: scaling.Waiting}
	a, _ := j.Current()
	if a.Phase == workload.Running && (!heard || status.Load < 0) {
		r.Load = workload.MaxLoad
	}
	r.Busy = j.Spec.Lending() != nil && a.Readiness.Startup > 0 && r.Load > 0
	switch {
	case v.Ready(j):
		r.Stage = scaling.Ready
	case j.Phase == workload.Active && a.Phase != workload.Stopping:
		r.Stage = scaling.Starting
	case a.Phase == workload.Exited:
		r.Stage = scaling.Failing
	case j.Phase == workload.Queued:
		if _, known := s.waiting[j.ID]; !known {
			s.waiting[j.ID] = now.Steady
		}
		if now.Steady-s.waiting[j.ID] >= blockedAfter {
			r.Stage = scaling.Blocked
		}
	}
	return r
}

// draining reports whether a replica is about to free its GPUs.
func draining(v *state.View, svc state.Service) bool {
	for _, id := range svc.Replicas {
		if a, _ := v.Jobs.At(id).Current(); a.Phase == workload.Stopping {
			return true
		}
	}
	return false
}
