package replay

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// ServiceSize is the number of replicas that a service's load asks for from an instant on.
type ServiceSize struct {
	At       workload.Instant
	Service  workload.ServiceID
	Replicas int
}

// recordedSizes counts each service's replicas through a span, in order of time. Queued replicas count too. A
// service has its present size for the time before it was created.
func recordedSizes(v *state.View, span workload.Window) (sizes []ServiceSize) {
	changes := map[workload.ServiceID]map[workload.Instant]int{}
	add := func(id workload.ServiceID, life workload.Window, replicas int) {
		if life = life.Clip(span); life.Millis() > 0 && changes[id] != nil {
			changes[id][life.From] += replicas
			changes[id][life.Until] -= replicas
		}
	}
	for id, svc := range v.Services { // Order does not matter for sums.
		changes[id] = map[workload.Instant]int{span.From: 0}
		add(id, workload.Window{Until: svc.Created}, svc.Wanted)
	}
	for _, j := range v.Jobs.Refs() { // Order does not matter for sums.
		if r := j.Spec.Replica; r != nil {
			id := workload.ServiceOf(j.Spec.Tenant, r.Service)
			add(id, workload.Window{From: max(j.Submitted, v.Services[id].Created), Until: cmp.Or(j.Ended, span.Until)}, 1)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(changes)) {
		delete(changes[id], span.Until)
		replicas := 0
		for _, at := range slices.Sorted(maps.Keys(changes[id])) {
			replicas += changes[id][at]
			sizes = append(sizes, ServiceSize{At: at, Service: id, Replicas: replicas})
		}
	}
	slices.SortStableFunc(sizes, func(a, b ServiceSize) int { return cmp.Compare(a.At, b.At) })
	return sizes
}

// resize gives a service a recorded size, within its present bounds. The newest replicas stop first.
func (p *play) resize(size ServiceSize) {
	svc := p.s.Services[size.Service]
	open := slices.DeleteFunc(p.s.Replicas(svc), func(j state.Job) bool { return j.Phase.Final() })
	wanted := min(max(size.Replicas, svc.Spec.Replicas.Min), svc.Spec.Replicas.Max)
	change := state.ServiceScaled{Service: size.Service, Over: svc.Index, Wanted: wanted, Start: max(wanted-len(open), 0)}
	var freed []workload.DeviceID
	for _, j := range open[min(wanted, len(open)):] {
		change.Stop = append(change.Stop, j.ID)
		if a, _ := j.Current(); a.Phase == workload.Running {
			freed = append(freed, a.Devices...)
		}
	}
	for i := range workload.JobID(change.Start) {
		p.origins[p.s.NextJob+i] = p.repeatedOrigin()
	}
	p.do(state.Command{Scaled: &change})
	p.obey(freed)
	p.forget()
	p.soon()
}

// markReady lets a replica of the cluster's own services take work as soon as it runs.
func (p *play) markReady(j *state.Job, a state.Attempt) {
	if j.Spec.Replica != nil && p.service == nil && !a.Readiness.Ready {
		ready := state.ReplicaReadiness{AttemptID: workload.AttemptID{Job: j.ID, Attempt: a.Number}, Ready: true}
		p.do(state.Command{Readiness: &state.ReadinessChanged{Replicas: []state.ReplicaReadiness{ready}}})
	}
}
