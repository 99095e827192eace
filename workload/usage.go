package workload

// Usage is what an attempt used, in total or on one node. The figures for processes come from the
// kernel, and those for GPUs from samples.
type Usage struct {
	User   Instant `json:"user,omitempty"`   // User is processor time in milliseconds.
	System Instant `json:"system,omitempty"` // System is the same for time in the kernel.
	Memory int64   `json:"memory,omitempty"` // Memory is the resident bytes now, and 0 after the end.
	// Peak is the highest memory use of one node, in bytes. Peaks is the sum of the nodes' peaks, and
	// Nodes is how many nodes have reported.
	Peak  int64 `json:"peak,omitempty"`
	Peaks int64 `json:"peaks,omitempty"`
	Nodes int   `json:"nodes,omitempty"`
	// Busy is the GPU-milliseconds spent computing, out of the Watched ones that were measured.
	Busy    Instant `json:"busy,omitempty"`
	Watched Instant `json:"watched,omitempty"`
	// GPUMemory is the most memory that was in use on one GPU, in bytes.
	GPUMemory int64 `json:"gpu_memory,omitempty"`
}

// Plus combines the usage of two parts of one attempt.
func (u Usage) Plus(o Usage) Usage {
	return Usage{User: u.User + o.User, System: u.System + o.System, Memory: AddClamped(u.Memory, o.Memory), Peak: max(u.Peak, o.Peak), Peaks: AddClamped(u.Peaks, o.Peaks),
		Nodes: u.Nodes + o.Nodes, Busy: u.Busy + o.Busy, Watched: u.Watched + o.Watched, GPUMemory: max(u.GPUMemory, o.GPUMemory)}
}

// Utilisation returns the share of time in which the GPUs computed, or false if it was not measured.
func (u Usage) Utilisation() (PPM, bool) {
	if u.Watched <= 0 {
		return 0, false
	}
	return PPM(MulDiv(1_000_000, int64(min(u.Busy, u.Watched)), int64(u.Watched), Down)), true
}

// maxUsed bounds what a node may claim: a thousand processors for a thousand years, and
// as many bytes as an address has.
const maxUsed = 1 << 55

// Clamped clamps a node's figures, so that their sums cannot overflow.
func (u Usage) Clamped() Usage {
	within := func(v int64) int64 { return max(0, min(v, maxUsed)) }
	for _, v := range []*Instant{&u.User, &u.System, &u.Busy, &u.Watched} {
		*v = Instant(within(int64(*v)))
	}
	for _, v := range []*int64{&u.Memory, &u.Peak, &u.Peaks, &u.GPUMemory} {
		*v = within(*v)
	}
	u.Nodes = max(0, min(u.Nodes, 1))
	return u
}
