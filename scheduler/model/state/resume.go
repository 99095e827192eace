package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// lastCompleteCheckpoint returns the newest attempt with a complete checkpoint. If a job declares no parts and
// fewer nodes saved than in an earlier attempt, it was stopped before the others had written their shards.
func lastCompleteCheckpoint(attempts []Attempt) (whole Attempt, found bool) {
	need, all := 1, false // They say how many nodes saved last, and whether that was the whole gang.
	for _, a := range attempts {
		if _, ok := a.Acknowledged(); !ok {
			continue
		}
		nodes := len(training.Nodes(a.Devices))
		if a.Complete != nil || len(a.Saves) == nodes || (!all && len(a.Saves) >= need) {
			whole, found, need, all = a, true, len(a.Saves), nodes > 1 && len(a.Saves) == nodes
		}
	}
	return whole, found
}

// history lists the attempts that may hold a checkpoint, oldest first.
func (j Job) history() []Attempt {
	if j.Origin == nil && len(j.Gone) == 0 {
		return j.Attempts
	}
	var all []Attempt
	if j.Origin != nil {
		all = append(all, *j.Origin)
	}
	return slices.DeleteFunc(append(all, j.Attempts...), func(a Attempt) bool { return slices.Contains(j.Gone, a.Epoch) })
}

// before returns the job as it was before its newest attempt.
func (j Job) before() Job {
	j.Attempts = j.Attempts[:max(len(j.Attempts)-1, 0)]
	return j
}

// keepOrigin saves the oldest attempt's checkpoint from being forgotten when the next attempt is added.
func (j *Job) keepOrigin() {
	if len(j.Attempts) < AttemptsKept {
		return
	}
	oldest := *j
	oldest.Attempts = j.Attempts[:1]
	if a, found := lastCompleteCheckpoint(oldest.history()); found {
		j.Origin = &a
	}
}

// Resume returns the checkpoint from which the newest attempt continues. It depends only on ended
// attempts, so every node always gets the same answer. It is nil if the log knows less than the
// checkpoint directory, and for a job on one node, which needs no agreement.
func (j Job) Resume() *workload.Resume {
	spansNodes := slices.ContainsFunc(j.Attempts, Attempt.spansNodes) || (j.Origin != nil && j.Origin.spansNodes())
	if len(j.Attempts) < 2 || !j.UsesCheckpointDir() || !spansNodes {
		return nil
	}
	r := j.lastCheckpoint()
	switch {
	case r != nil:
		return r
	case len(j.Gone) > 0: // Some nodes may still have a piece of what was given up.
		return &workload.Resume{}
	case j.Attempts[0].Number > 1:
		return nil
	}
	return &workload.Resume{First: j.Attempts[0].Epoch}
}

// Saved returns the checkpoint that a job without Resume must at least find. It is nil if the job named no files.
func (j Job) Saved() *workload.Resume {
	if !j.UsesCheckpointDir() || j.Resume() != nil {
		return nil
	}
	if r := j.lastCheckpoint(); r != nil && !r.Pathless {
		return r
	}
	return nil
}

// lastCheckpoint describes the newest complete checkpoint of the attempts before the newest, or is nil.
func (j Job) lastCheckpoint() *workload.Resume {
	a, found := lastCompleteCheckpoint(j.before().history())
	if !found {
		return nil
	}
	save, _ := a.Acknowledged()
	r := &workload.Resume{Epoch: a.Epoch, Step: save.Step, First: j.Attempts[0].Epoch, Pathless: true, AllowOlder: j.missedCheckpoint()}
	nodes := training.Nodes(a.Devices)
	for _, s := range a.Saves {
		r.Savers = append(r.Savers, slices.Index(nodes, s.Node))
		r.Nodes = append(r.Nodes, s.Node)
		r.Pathless = r.Pathless && s.Path == ""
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
