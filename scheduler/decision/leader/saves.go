package leader

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// Saves holds the latest progress that nodes reported for running jobs. Only the leader keeps it. It
// logs acknowledged checkpoints, so that the next leader knows them and a stop is priced by the work
// that it would lose. The zero value is ready, as agents report everything to a new leader.
type Saves struct {
	parts map[part]partReport
}

// part is one node's share of a running job.
type part struct {
	job  workload.JobID
	node workload.NodeID
}

// partReport is the latest report on one part of a job.
type partReport struct {
	attempt  int
	image    *workload.ImageProgress // The node is pulling the image, and runs nothing yet.
	progress checkpoint.Progress     // Its instants use this server's real clock.
	at       workload.Instant        // It is the market time of progress.Saved.
	recorded int64                   // It is the AtMs of the last logged checkpoint.
	next     time.Duration           // Another may be logged from this steady time on.
}

// Run is a node's report on its part of an attempt: the progress of its image pull, or of the job by
// the receiver's clock. If both are nil, nothing runs any more.
type Run struct {
	Job      workload.JobID
	Attempt  int
	Image    *workload.ImageProgress
	Progress *checkpoint.Progress
}

// saveToleranceMillis is how far two reports of one checkpoint may differ in time. Nodes send ages, which latency
// distorts.
const saveToleranceMillis = 1000

// Take stores a node's report on one run.
func (s *Saves) Take(node workload.NodeID, r Run, now Now) {
	if s.parts == nil {
		s.parts = map[part]partReport{}
	}
	key := part{r.Job, node}
	n := s.parts[key]
	switch {
	case r.Attempt <= 0, r.Attempt < n.attempt: // A newer attempt already waits for its image.
		return
	case r.Image != nil:
		s.parts[key] = partReport{attempt: r.Attempt, image: r.Image}
		return
	case r.Progress == nil:
		delete(s.parts, key)
		return
	}
	if n.attempt != r.Attempt {
		n = partReport{attempt: r.Attempt}
	}
	p := *r.Progress.Clone()
	if old := n.progress.Saved; p.Saved != nil && old != nil && sameSave(*old, *p.Saved) {
		p.Saved.AtMs = old.AtMs
	} else if p.Saved != nil {
		n.at = now.ago(int64(now.Real) - p.Saved.AtMs)
		if p.Saved.Parts > 0 { // Two parts may be complete in the same millisecond.
			n.recorded = 0
		}
		if p.Saved.Parts > 0 && p.Saved.Answer { // The job's other processes wait for it.
			n.next = 0
		}
	}
	n.image, n.progress = nil, p
	s.parts[key] = n
}

// sameSave reports whether a node tells of the same checkpoint again.
func sameSave(old, s checkpoint.Saved) bool {
	sameParts := len(old.Held) == len(s.Held) && (old.Answer == s.Answer || s.Parts == 0)
	return old.Step == s.Step && old.Path == s.Path && sameParts && s.AtMs-old.AtMs < saveToleranceMillis
}

// RunReports is what the nodes have said of running attempts.
type RunReports struct {
	// Used covers at least the attempts with a limit on idle time.
	Used  map[workload.AttemptID]workload.Usage
	Steps map[workload.AttemptID]int64
	// Saves are the checkpoints that the log lacks.
	Saves []state.JobSave
}

// saveEvery is the minimum time between two logged checkpoints of one part. The newest is logged.
const saveEvery = 5 * time.Second

// Due returns the checkpoints to log now, and forgets the parts that have ended.
func (s *Saves) Due(v *state.View, now Now) []state.JobSave {
	var out []state.JobSave
	for key, n := range s.parts { // The result is sorted below.
		a, ok := v.Jobs.At(key.job).Current()
		if !ok || a.Phase.Final() || a.Number > n.attempt {
			delete(s.parts, key)
			continue
		}
		saved := n.progress.Saved
		if saved == nil || saved.AtMs == n.recorded || now.Steady < n.next || a.Number != n.attempt {
			continue
		}
		n.recorded, n.next = saved.AtMs, now.Steady+saveEvery
		s.parts[key] = n
		save := savedOn(key.node, saved, n.at)
		if !v.Has(state.FeatureCheckpointReports) {
			save = save.Undeclared()
		}
		out = append(out, state.JobSave{Job: key.job, Attempt: n.attempt, SaveMs: saved.SaveMs, Save: save})
	}
	slices.SortFunc(out, func(a, b state.JobSave) int { return cmp.Or(cmp.Compare(a.Job, b.Job), cmp.Compare(a.Node, b.Node)) })
	return out
}

func savedOn(node workload.NodeID, s *checkpoint.Saved, at workload.Instant) state.Save {
	return state.Save{Node: node, Step: s.Step, Path: s.Path, Bytes: s.Bytes, Proof: s.Proof, At: at, Parts: s.Parts, Held: s.Held, Answer: s.Answer && s.Parts > 0}
}

// FinalProgress converts a run's final progress into its form in the log.
func FinalProgress(node workload.NodeID, p *checkpoint.Progress, now Now) *state.Told {
	if p == nil {
		return nil
	}
	t := &state.Told{Lost: workload.Instant(now.toMarket(p.LostMs, workload.Up))}
	if p.Saved != nil {
		save := savedOn(node, p.Saved, now.ago(int64(now.Real)-p.Saved.AtMs))
		t.Save, t.SaveMs = &save, p.Saved.SaveMs
	}
	return t
}

// Of returns an attempt's progress, from the first node in rank order that reports any. It also lists
// the nodes that still pull the image, the slowest first.
func (s *Saves) Of(job workload.JobID, a state.Attempt) (first *checkpoint.Progress, pulls []workload.ImagePull) {
	seen := map[workload.NodeID]bool{}
	for _, d := range a.Devices {
		node := d.Node()
		n, ok := s.parts[part{job, node}]
		switch {
		case !ok || n.attempt != a.Number || seen[node]:
		case n.image != nil:
			pulls = append(pulls, workload.ImagePull{Node: node, ImageProgress: *n.image})
		case first == nil:
			first = &n.progress
		}
		seen[node] = true
	}
	slices.SortStableFunc(pulls, func(a, b workload.ImagePull) int { return cmp.Compare(a.Done, b.Done) })
	return first, pulls
}
