package state

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Readiness is the log's record of whether a replica's attempt takes work. Every server lists the
// same replicas from it, also while a new leader still waits for its nodes.
type Readiness struct {
	Ready bool `json:"ready,omitempty"`
	Port  int  `json:"port,omitempty"`
	// Startup is how long the attempt took to become ready, in milliseconds of the real clock.
	Startup workload.Instant `json:"startup,omitempty"`
}

// ReadinessChanged carries the replicas that have become ready, or have ceased to be.
type ReadinessChanged struct {
	Replicas []ReplicaReadiness `json:"replicas"`
}

// ReplicaReadiness is one of them.
type ReplicaReadiness struct {
	workload.AttemptID
	Ready bool `json:"ready,omitempty"`
	Port  int  `json:"port,omitempty"`
}

// Replicas returns the jobs of a service that have not ended, or still drain.
func (s *State) Replicas(svc Service) []Job {
	var jobs []Job
	for _, id := range svc.Replicas {
		if j, known := s.Jobs.Get(id); known && (!j.Phase.Final() || j.Completing()) {
			jobs = append(jobs, j)
		}
	}
	return jobs
}

// Ready reports whether a replica takes work. An order to stop ends that at once.
func (s *State) Ready(j Job) bool {
	a, _ := j.Current()
	return a.Phase == workload.Running && a.Readiness.Ready && a.Suspended == 0 && !s.Nodes.At(a.Devices[0].Node()).Silent
}

// Endpoint returns the host and port of a serving replica that is ready, or "".
func (s *State) Endpoint(j Job) string {
	if j.Spec.Serving() == nil || !s.Ready(j) {
		return ""
	}
	a, _ := j.Current()
	host := s.Nodes.At(a.Devices[0].Node()).Address
	if strings.Contains(host, ":") { // The core may not import net for JoinHostPort.
		host = "[" + host + "]"
	}
	return fmt.Sprintf("%s:%d", host, a.Readiness.Port)
}

// applyReadiness passes over news of attempts that no longer run.
func (s *State) applyReadiness(c ReadinessChanged) Result {
	for _, r := range c.Replicas {
		j := s.Jobs.At(r.Job)
		a, _ := j.Current()
		if j.Spec.Replica == nil || a.Number != r.Attempt || a.Phase != workload.Running {
			continue
		}
		a.Readiness.Ready, a.Readiness.Port = r.Ready, r.Port
		if r.Ready && a.Readiness.Startup == 0 {
			a.Readiness.Startup = max(s.Wall-a.Began, 1)
			s.proveRevision(j.Spec)
		}
		s.attempt(j.ID, a)
	}
	return Result{}
}

// proveRevision lets an update go on, now that one of its replicas has become ready.
func (s *State) proveRevision(spec workload.Spec) {
	svc := s.Services[workload.ServiceOf(spec.Tenant, spec.Replica.Service)]
	if svc.MadeRoom && svc.Revision == spec.Replica.Revision {
		svc.MadeRoom = false
		s.putService(svc)
	}
}

// steadyReplica is the run time, in milliseconds, after which a replica's earlier failures no longer count.
const steadyReplica = 10 * 60_000

// requeueReplica queues a replica again, whatever ended its attempt. One that exited backs off.
func (s *State) requeueReplica(j *Job, a Attempt) {
	j.Phase, j.Reason = workload.Queued, a.Reason
	if a.Readiness.Startup > 0 && a.Ran >= steadyReplica {
		j.Failures = 0
	}
	if a.Phase == workload.Exited {
		j.Failures++
		j.NotBefore = s.Wall + backoff(j.Failures)
	}
}

// CheckChangeable refuses to change a replica apart from its service.
func (j Job) CheckChangeable() *workload.Error {
	if j.Spec.Replica == nil {
		return nil
	}
	return workload.Errorf(workload.Conflict, "job %d is a replica of service %s", j.ID, j.Spec.Replica.Service).
		Hint("change the service instead: sluice service apply FILE")
}
