// Package fill is the contract between the agent and another scheduler that owns the node. The agent mines on
// each GPU that this owner has not allocated. DESIGN.md has the rules.
package fill

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Config names a node's owner. Without an Owner, the node is Sluice's own.
type Config struct {
	Owner  workload.Guest
	Source Source
}

// Source reads the owner's allocation of one node, and changes nothing there.
type Source interface {
	// Run reports to the host until the context ends. It outlasts every failure of the owner.
	Run(ctx context.Context, host Host)
}

// Host is the agent as a Source sees it. Any goroutine may call it.
type Host interface {
	// Report replaces the allocation, and does not block. An allocation counts as unknown after MaxAge.
	Report(Allocation)
	// Yield returns once the miners have left the work's GPUs and their settings are restored, or when the context ends.
	// The miners leave in either case. They stay away until a known allocation arrives whose reading began after
	// this call did. An error is for the log, and must not fail the work.
	Yield(ctx context.Context, work Work) error
}

// MaxAge is how long an allocation holds without a new report.
const MaxAge = time.Minute

// Allocation is what the owner does with the node.
type Allocation struct {
	// Began is when the reading began. Work has all that the owner had placed by then.
	Began time.Time
	// Err says why the allocation is unknown. Nothing mines then, and the last known Work stands.
	Err  error
	Work []Work
	// Closed says why nothing may mine, such as "the node is cordoned". It is no fault.
	Closed string
	// Fault says why nothing may mine until a person acts, although Work is known.
	Fault error
	// ReleaseDriver has the agent stop its miners and close the GPUs' driver. It counts also with Err.
	ReleaseDriver bool
	// Starting says that the node has just come up, and offers no GPU yet. Its driver may still be on its way.
	Starting bool
	// Capacity is above 0 if the owner believes that the node has GPUs.
	Capacity int
	// Gres describes the numbers by which Slurm names GPUs.
	Gres Gres
	// Warning names a weakness of the set-up under which mining goes on, such as a missing hook.
	Warning error
}

// Work is a pod or a job that has GPUs of the node.
type Work struct {
	Name string // It reads "pod default/chat" or "job 17".
	// GPUs has names that Layout.Resolve knows. Any other name keeps miners off all GPUs.
	GPUs []string
}

// AllGPUs is the name of all GPUs of the node.
const AllGPUs = "all"
