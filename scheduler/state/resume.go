package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// lastCompleteCheckpoint returns the newest attempt with a complete checkpoint. If fewer nodes saved than in an
// earlier attempt, the attempt was stopped before the others had written their shards.
func lastCompleteCheckpoint(attempts []Attempt) (whole Attempt, found bool) {
	need, all := 1, false // They say how many nodes saved last, and whether that was the whole gang.
	for _, a := range attempts {
		if len(a.Saves) == 0 {
			continue
		}
		nodes := len(training.Nodes(a.Devices))
		if len(a.Saves) == nodes || (!all && len(a.Saves) >= need) {
			whole, found, need, all = a, true, len(a.Saves), nodes > 1 && len(a.Saves) == nodes
		}
	}
	return whole, found
}

// Resume returns the checkpoint from which the newest attempt continues. It depends only on ended
// attempts, so every node always gets the same answer. It is nil if the log knows less than the
// checkpoint directory, and for a job on one node, which needs no agreement.
func (j Job) Resume() *workload.Resume {
	if len(j.Attempts) < 2 || j.Spec.Checkpoint.Dir == "" || !slices.ContainsFunc(j.Attempts, Attempt.spansNodes) {
		return nil
	}
	r := &workload.Resume{First: j.Attempts[0].Epoch}
	a, found := lastCompleteCheckpoint(j.Attempts[:len(j.Attempts)-1])
	if !found && j.Attempts[0].Number > 1 {
		return nil
	}
	if save, ok := a.Acknowledged(); ok {
		r.Epoch, r.Step = a.Epoch, save.Step
		nodes := training.Nodes(a.Devices)
		for _, s := range a.Saves {
			r.Savers = append(r.Savers, slices.Index(nodes, s.Node))
		}
	}
	return r
}

func (a Attempt) spansNodes() bool {
	return slices.ContainsFunc(a.Devices, func(d workload.DeviceID) bool { return d.Node() != a.Devices[0].Node() })
}

// Sharded reports whether several nodes of the job save: one node's step is then not the job's.
func (j Job) Sharded() bool {
	return slices.ContainsFunc(j.Attempts, func(a Attempt) bool { return len(a.Saves) > 1 })
}
