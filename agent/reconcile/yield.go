package reconcile

import (
	"fmt"
	"maps"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// YieldGrace is the longest that a miner may take to leave a GPU to others. It has nothing to save.
const YieldGrace = time.Second

// OtherUse is a use of a GPU that Sluice did not start: a process, a guest's work or a claim.
type OtherUse struct {
	By string
	// Linger is how long the GPU stays theirs after the use. It bridges the pause between two programs of a script.
	Linger time.Duration
}

// UsedByOthers lists the GPUs that others use now. It replaces the one before.
type UsedByOthers struct {
	Uses map[workload.DeviceID]OtherUse
	// Cleaning holds the GPUs that an ended process has not freed yet. Their next work waits, and so do its other nodes.
	Cleaning map[workload.DeviceID]bool
}

func (UsedByOthers) event() {}

// yielded is a GPU that Sluice leaves to others.
type yielded struct {
	OtherUse
	ended bool
	until time.Duration // The linger of an ended use is over then, by the boot clock.
}

// Others names those to whom a GPU is left, or returns "".
func (s State) Others(d workload.DeviceID) string {
	y := s.yielded[d]
	if y.ended {
		return y.By + ", until a moment ago"
	}
	return y.By
}

func (s *step) setOthers(e UsedByOthers) {
	next := map[workload.DeviceID]yielded{}
	for d, y := range s.yielded { // Each entry stands alone, so order does not matter.
		if !y.ended {
			y.ended, y.until = true, s.now.Boot+y.Linger
		}
		next[d] = y
	}
	for d, use := range e.Uses { // As above, order does not matter.
		next[d] = yielded{OtherUse: use}
	}
	s.yielded, s.cleaning = next, e.Cleaning
}

// yield stops the miners on the GPUs of others, whatever the plan says. A job stays, because it would lose work.
func (s *step) yield() {
	if len(s.yielded) == 0 {
		return
	}
	s.yielded = maps.Clone(s.yielded)
	maps.DeleteFunc(s.yielded, func(_ workload.DeviceID, y yielded) bool { return y.ended && s.now.Boot >= y.until })
	for _, id := range s.RunIDs() {
		run := s.Runs[id]
		if by := s.Others(run.Devices[0]); by != "" && run.Kind == workload.Mining {
			run.StopGrace = min(run.StopGrace, YieldGrace)
			s.stop(run, fmt.Sprintf("%s is used by %s", run.Devices[0], by))
		}
	}
}
