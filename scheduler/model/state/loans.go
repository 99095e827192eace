package state

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Lease returns how long a job may run without a leader. A replica's successor may run beside it, so an early end
// would protect nothing.
func (s *State) Lease(spec workload.Spec) time.Duration {
	if spec.Replica != nil && s.Has(FeatureOpenGuests) {
		return max(spec.Limits.Lease, workload.ReplicaLease)
	}
	return spec.Limits.Lease
}

// UsedByGuest reports whether a resting GPU has work of its node's guest that a loan can adopt. An agent offers a
// node with foreign processes only if they are its guest's.
func (s *State) UsedByGuest(d *Device) bool {
	if d.Foreign == "" || d.Kind != workload.GPU || d.Assigned.Kind != workload.Parked || !s.Has(FeatureOpenGuests) {
		return false
	}
	driver, _ := workload.GuestDriver(s.Nodes.At(d.Node).Drivers)
	return driver.Devices > 0
}

// UsableBy reports whether the decision may give a device to a job.
func (s *State) UsableBy(spec workload.Spec, d Device) bool {
	if spec.Lending() != nil && s.UsedByGuest(&d) {
		d.Foreign = ""
	}
	return d.Usable()
}

// Binding limits some waiting replicas of a service to the nodes that their guest's work can use.
type Binding struct {
	// Jobs are the replicas. In a command, each 0 stands for the next one that the command starts.
	Jobs  []workload.JobID  `json:"jobs"`
	Nodes []workload.NodeID `json:"nodes"` // They are in ascending order.
}

// bind returns a command's bindings with the ids of the replicas that it has started, from first on.
func bind(bindings []Binding, first workload.JobID) []Binding {
	bindings = slices.Clone(bindings)
	for i := range bindings {
		jobs := slices.Clone(bindings[i].Jobs)
		for k := range jobs {
			if jobs[k] == 0 {
				jobs[k] = first
				first++
			}
		}
		bindings[i].Jobs = jobs
	}
	return bindings
}

// BoundNodes returns the nodes to which a waiting loan is bound, or nil if any would do.
func (s *State) BoundNodes(j *Job) []workload.NodeID {
	for _, b := range s.Services[j.Spec.Service()].Bindings {
		if slices.Contains(b.Jobs, j.ID) {
			return b.Nodes
		}
	}
	return nil
}

// MayLend reports whether a waiting loan can have a node: its agent offers all GPUs, and the loan is bound to no others.
func (s *State) MayLend(j *Job, node workload.NodeID) bool {
	if workload.Lends(s.Nodes.At(node).Drivers, j.Spec.Lending().To) != j.Spec.Gang.GPUs {
		return false
	}
	nodes := s.BoundNodes(j)
	_, bound := slices.BinarySearch(nodes, node)
	return nodes == nil || bound
}
