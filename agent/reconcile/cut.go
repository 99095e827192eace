package reconcile

import (
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// CutOff is the agent's own word that devices must do nothing, whatever the
// plan says and whether a leader is there or not: they are too hot. It replaces
// the one before.
type CutOff struct {
	Devices []workload.DeviceID
	Mining  []workload.DeviceID // These devices must not mine, while jobs go on.
	// Harmless are those of Devices on which nothing works while they are hot. They end no loan, as that would evict
	// the guest's work from the node's other GPUs.
	Harmless []workload.DeviceID
}

func (CutOff) event() {}

func (s *step) cutOff(e CutOff) {
	cut := make(map[workload.DeviceID]bool, len(e.Devices))
	for _, d := range e.Devices {
		cut[d] = true
	}
	s.cut, s.harmless = cut, e.Harmless
	clear(s.hot)
	for _, d := range e.Mining {
		s.hot[d] = true
	}
}

// barred reports whether a device must do nothing, whatever the plan says.
func (s State) barred(d workload.DeviceID) bool { return s.cut[d] || slices.Contains(s.givenBack, d) }

// cuts reports whether the heat of one of its devices ends a run.
func (s State) cuts(run Run, d workload.DeviceID) bool {
	return s.cut[d] && !(lends(run.Train) && slices.Contains(s.harmless, d))
}

// stopCut stops what runs on a device that was cut off or given back.
func (s *step) stopCut() {
	for _, id := range s.RunIDs() {
		run := s.Runs[id]
		for _, d := range run.Devices {
			if s.cuts(run, d) {
				s.stop(run, fmt.Sprintf("%s is cut off: too hot", d))
				break
			}
			if slices.Contains(s.givenBack, d) {
				s.stop(run, "a person has given the node back to its guest")
				break
			}
		}
	}
}
