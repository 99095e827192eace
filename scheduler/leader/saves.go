package leader

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// Saves is what the nodes of running jobs last said of them. It is the leader's alone;
// of it the log is told acknowledged checkpoints, so that the next leader knows them
// and stopping a job is priced by what it would lose. The zero value knows nothing:
// agents tell a new leader all.
type Saves struct {
	parts map[part]news
}

// part is one node's share of a running job.
type part struct {
	job  workload.JobID
	node workload.NodeID
}

// news is what a part last said.
type news struct {
	attempt  int
	image    *workload.ImageProgress // on its way to the node; nothing runs there yet
	progress checkpoint.Progress     // its instants by this server's real clock
	at       workload.Instant        // of progress.Saved, market clock
	recorded int64                   // AtMs of the checkpoint that the log was told last
	next     time.Duration           // when it may be told another, steady clock
}

// Run is what a node says of its part of an attempt: how far its image is, or how far
// the job is, by the clock of who hears it. Neither means that nothing runs any more.
type Run struct {
	Job      workload.JobID
	Attempt  int
	Image    *workload.ImageProgress
	Progress *checkpoint.Progress
}

// sameSave is by how much one checkpoint may seem to be of two instants: ages travel.
const sameSave = 1000 // milliseconds

// Take keeps what a node says of one run.
func (s *Saves) Take(node workload.NodeID, r Run, now Now) {
	if s.parts == nil {
		s.parts = map[part]news{}
	}
	key := part{r.Job, node}
	n := s.parts[key]
	switch {
	case r.Attempt <= 0, r.Attempt < n.attempt: // the next one waits for its image already
		return
	case r.Image != nil:
		s.parts[key] = news{attempt: r.Attempt, image: r.Image}
		return
	case r.Progress == nil:
		delete(s.parts, key)
		return
	}
	if n.attempt != r.Attempt {
		n = news{attempt: r.Attempt}
	}
	p := *r.Progress.Clone()
	if old := n.progress.Saved; p.Saved != nil && old != nil && old.Step == p.Saved.Step && old.Path == p.Saved.Path && p.Saved.AtMs-old.AtMs < sameSave {
		p.Saved.AtMs = old.AtMs
	} else if p.Saved != nil {
		n.at = now.ago(int64(now.Real) - p.Saved.AtMs)
	}
	n.image, n.progress = nil, p
	s.parts[key] = n
}

// saveEvery is how often the log is told a checkpoint of one part, always the newest.
const saveEvery = 5 * time.Second

// Due lists the checkpoints that the log is to be told now, and forgets parts that have
// ended.
func (s *Saves) Due(v *state.View, now Now) []state.JobSave {
	var out []state.JobSave
	for key, n := range s.parts { // sorted below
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
		out = append(out, state.JobSave{Job: key.job, Attempt: n.attempt, SaveMs: saved.SaveMs, Save: savedOn(key.node, saved, n.at)})
	}
	slices.SortFunc(out, func(a, b state.JobSave) int { return cmp.Or(cmp.Compare(a.Job, b.Job), cmp.Compare(a.Node, b.Node)) })
	return out
}

func savedOn(node workload.NodeID, s *checkpoint.Saved, at workload.Instant) state.Save {
	return state.Save{Node: node, Step: s.Step, Path: s.Path, Bytes: s.Bytes, Proof: s.Proof, At: at}
}

// Told turns the last words of a run into what the log keeps of them.
func Told(node workload.NodeID, p *checkpoint.Progress, now Now) *state.Told {
	if p == nil {
		return nil
	}
	t := &state.Told{Lost: workload.Instant(now.market(p.LostMs, workload.Up))}
	if p.Saved != nil {
		save := savedOn(node, p.Saved, now.ago(int64(now.Real)-p.Saved.AtMs))
		t.Save, t.SaveMs = &save, p.Saved.SaveMs
	}
	return t
}

// Of is what an attempt last said, by the first of its nodes in rank order that says
// anything, and the nodes that still bring its image, the furthest behind first.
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
