package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// SuccessorTimeout is how long a relocation waits for its successor to get GPUs.
	SuccessorTimeout = time.Minute
	// takeoverTimeout is how long the leader may take to stop a replica whose successor is ready.
	takeoverTimeout = 30 * time.Second
)

// Relocation is a plan's request to replace a serving replica by one on another node.
type Relocation struct {
	workload.AttemptID
	To workload.NodeID `json:"to"`
	// For lists the queued jobs that wait for the replica's GPUs or power.
	For []workload.JobID `json:"for,omitempty"`
	// Early says that the replica's stop still lies ahead, and does not wait for the successor.
	Early bool `json:"early,omitempty"`
}

// RelocationRecord is the latest relocation of an attempt.
type RelocationRecord struct {
	Relocation
	Epoch workload.Epoch `json:"epoch"` // A successor's attempt has a later one.
	// Began and Expires use the real clock. No other relocation of the attempt begins in between.
	Began   workload.Instant `json:"began"`
	Expires workload.Instant `json:"expires"`
}

// applyRelocations passes over attempts that no longer run.
func (s *State) applyRelocations(relocations []Relocation) {
	for _, r := range relocations {
		j := s.Jobs.At(r.Job)
		a, _ := j.Current()
		if j.Spec.Serving() == nil || a.Number != r.Attempt || a.Phase != workload.Running {
			continue
		}
		loading := cmp.Or(s.Services[j.Spec.Service()].Spec.Replicas.StartTimeout, workload.DefaultStartTimeout)
		a.Relocation = &RelocationRecord{Relocation: r, Epoch: workload.Epoch(s.Index), Began: s.Wall, Expires: s.Wall.Add(SuccessorTimeout + loading)}
		s.attempt(j.ID, a)
	}
}

// Relocating returns a replica's relocation while a successor is on its way, or nil.
func (s *State) Relocating(j *Job, wall workload.Instant) *RelocationRecord {
	a, _ := j.Current()
	r := a.Relocation
	if r == nil || j.Phase != workload.Active || a.Phase != workload.Running || wall >= r.Expires {
		return nil
	}
	isDue := func(next Attempt) bool {
		return next.Readiness.Startup == 0 || wall < (next.Began+next.Readiness.Startup).Add(takeoverTimeout)
	}
	if wall < r.Began.Add(SuccessorTimeout) || slices.ContainsFunc(s.Successors(j.Spec.Service(), r), isDue) {
		return r
	}
	for _, other := range s.Replicas(s.Services[j.Spec.Service()]) { // A replica that was loading there already counts too.
		if next, _ := other.Current(); other.Phase == workload.Active && next.Devices[0].Node() == r.To && isDue(next) {
			return r
		}
	}
	return nil
}

// Successors lists the attempts of a service that have got GPUs since a relocation began, and still hold them.
func (s *State) Successors(service workload.ServiceID, r *RelocationRecord) (attempts []Attempt) {
	for _, id := range s.Services[service].Replicas {
		j := s.Jobs.At(id)
		if a, _ := j.Current(); j.Phase == workload.Active && a.Epoch > r.Epoch {
			attempts = append(attempts, a)
		}
	}
	return attempts
}
