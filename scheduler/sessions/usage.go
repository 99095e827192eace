package sessions

import (
	"maps"
	"slices"
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// usageBook is what running jobs use, as their nodes' heartbeats last said. It is in the
// leader's memory alone: the log takes what an attempt used in all, with its end.
type usageBook struct {
	mu    sync.Mutex
	parts map[workload.AttemptID]map[workload.NodeID]workload.Usage
}

func (b *usageBook) forget() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.parts = nil
}

func (b *usageBook) take(node workload.NodeID, runs []*sluicev1.RunUsage) {
	if len(runs) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.parts == nil {
		b.parts = map[workload.AttemptID]map[workload.NodeID]workload.Usage{}
	}
	for _, r := range runs {
		id := workload.AttemptID{Job: workload.JobID(r.GetJob()), Attempt: int(r.GetAttempt())}
		if b.parts[id] == nil {
			b.parts[id] = map[workload.NodeID]workload.Usage{}
		}
		b.parts[id][node] = wire.UsageFromProto(r.GetUsage()).Believed()
	}
}

// tidy drops attempts that are over.
func (b *usageBook) tidy(v *state.View) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id := range b.parts { // each alone: order does not matter
		if a, ok := v.Jobs.At(id.Job).Current(); !ok || a.Number > id.Attempt || (a.Number == id.Attempt && a.Phase.Final()) {
			delete(b.parts, id)
		}
	}
}

// attempts lists those of which something is known, in no order.
func (b *usageBook) attempts() []workload.AttemptID {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Collect(maps.Keys(b.parts))
}

// of adds up what the nodes of an attempt say; only those that hold its devices count.
func (b *usageBook) of(id workload.AttemptID, devices []workload.DeviceID) (sum workload.Usage, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	parts := b.parts[id]
	seen := map[workload.NodeID]bool{}
	for _, d := range devices {
		if u, told := parts[d.Node()]; told && !seen[d.Node()] {
			sum, ok = sum.Plus(u), true
		}
		seen[d.Node()] = true
	}
	return sum, ok
}

// tellRuns adds what the leader hears of running jobs to what it tells other servers.
func (s *Service) tellRuns(m *sluicev1.Live) *sluicev1.Live {
	if m == nil {
		return nil
	}
	v := s.group.View()
	now := s.Clock.Read(v).Real.Time()
	for _, id := range s.usage.attempts() {
		a, ok := v.Jobs.At(id.Job).Current()
		if !ok || a.Number != id.Attempt {
			continue
		}
		if u, ok := s.usage.of(id, a.Devices); ok {
			m.Usage = append(m.Usage, &sluicev1.RunUsage{Job: uint64(id.Job), Attempt: int32(id.Attempt), Usage: wire.UsageToProto(u)})
		}
		s.progress.mu.Lock()
		p, _ := s.progress.saves.Of(id.Job, a)
		s.progress.mu.Unlock()
		if p != nil {
			m.Progress = append(m.Progress, &sluicev1.RunProgress{Job: uint64(id.Job), Attempt: int32(id.Attempt), Progress: wire.ProgressToProto(p, now)})
		}
	}
	return m
}

// used is what a node says that its part of a job used in all. While some server is too
// old to read that it is left out: the end itself must not wait for an upgrade.
func (s *Service) used(e *sluicev1.WorkloadEvent) *workload.Usage {
	if s.group.View().AtVersion4() {
		return nil
	}
	return wire.UsedFromProto(e.GetUsage())
}

// Usage is what the running attempt of a job has used so far; false where nobody told.
func (s *Service) Usage(job workload.JobID) (workload.Usage, bool) {
	a, ok := s.group.View().Jobs.At(job).Current()
	if !ok || a.Phase.Final() {
		return workload.Usage{}, false
	}
	id := workload.AttemptID{Job: job, Attempt: a.Number}
	if s.group.Leads() {
		return s.usage.of(id, a.Devices)
	}
	r, ok := s.heard.run(s.askLive, id)
	if !ok || r.used == nil {
		return workload.Usage{}, false
	}
	return *r.used, true
}

// ran is what the leader last said of a running attempt.
type ran struct {
	used *workload.Usage
	said *checkpoint.Progress
}

// runsOf reads what the leader hears of running jobs.
func runsOf(m *sluicev1.Live, now workload.Instant) map[workload.AttemptID]ran {
	out := make(map[workload.AttemptID]ran, len(m.GetUsage()))
	for _, r := range m.GetUsage() {
		u := wire.UsageFromProto(r.GetUsage())
		out[workload.AttemptID{Job: workload.JobID(r.GetJob()), Attempt: int(r.GetAttempt())}] = ran{used: &u}
	}
	for _, r := range m.GetProgress() {
		id := workload.AttemptID{Job: workload.JobID(r.GetJob()), Attempt: int(r.GetAttempt())}
		out[id] = ran{used: out[id].used, said: wire.ProgressFromProto(r.GetProgress(), now.Time())}
	}
	return out
}
