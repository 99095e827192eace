package runner

import (
	"context"
	"runtime"
	"time"
)

// startSlotTimeout is how long a start waits for a slot, so that a hung start does not block the others.
const startSlotTimeout = 5 * time.Second

// newStartSlots returns a semaphore that lets half as many workloads start at once as there are processors.
// More would slow down each other and everything else on the node.
func newStartSlots() chan struct{} { return make(chan struct{}, (runtime.NumCPU()+1)/2) }

// acquireStartSlot waits for a start slot and returns the function that releases it.
func (r *Runner) acquireStartSlot(ctx context.Context) (done func()) {
	late := time.NewTimer(startSlotTimeout)
	defer late.Stop()
	select {
	case r.startSlots <- struct{}{}:
		return func() { <-r.startSlots }
	case <-late.C:
	case <-ctx.Done():
	}
	return func() {}
}
