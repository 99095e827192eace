package sessions

import (
	"maps"
	"slices"
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// usageStore holds what running jobs use, according to the latest heartbeats. It lives only in the
// leader's memory. The log gets an attempt's total when the attempt ends.
type usageStore struct {
	mu    sync.Mutex
	parts map[workload.AttemptID]map[workload.NodeID]workload.Usage
}

func (b *usageStore) reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.parts = nil
}

func (b *usageStore) store(node workload.NodeID, runs []*sluicev1.RunUsage) {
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
		b.parts[id][node] = wire.UsageFromProto(r.GetUsage()).Clamped()
	}
}

// prune drops the attempts that have ended.
func (b *usageStore) prune(v *state.View) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id := range b.parts { // Order does not matter.
		if a, ok := v.Jobs.At(id.Job).Current(); !ok || a.Number > id.Attempt || (a.Number == id.Attempt && a.Phase.Final()) {
			delete(b.parts, id)
		}
	}
}

// attempts lists the attempts with reported usage, in no order.
func (b *usageStore) attempts() []workload.AttemptID {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Collect(maps.Keys(b.parts))
}

// total adds up the usage of an attempt over the nodes that hold its devices.
func (b *usageStore) total(id workload.AttemptID, devices []workload.DeviceID) (sum workload.Usage, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	parts := b.parts[id]
	seen := map[workload.NodeID]bool{}
	for _, d := range devices {
		if u, reported := parts[d.Node()]; reported && !seen[d.Node()] {
			sum, ok = sum.Plus(u), true
		}
		seen[d.Node()] = true
	}
	return sum, ok
}

// addRuns adds the usage and progress of running jobs to the live data for followers.
func (s *Service) addRuns(m *sluicev1.Live) *sluicev1.Live {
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
		if u, ok := s.usage.total(id, a.Devices); ok {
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

// finalUsage returns the total that a node reports for its part of a job. It returns nil while some
// server is too old to read usage, because the job's end must not wait for an upgrade.
func (s *Service) finalUsage(e *sluicev1.WorkloadEvent) *workload.Usage {
	if !s.group.View().Has(state.FeatureExitDetails) {
		return nil
	}
	return wire.UsedFromProto(e.GetUsage())
}

// Usage returns what a job's running attempt has used so far, or false if nothing was reported.
func (s *Service) Usage(job workload.JobID) (workload.Usage, bool) {
	a, ok := s.group.View().Jobs.At(job).Current()
	if !ok || a.Phase.Final() {
		return workload.Usage{}, false
	}
	id := workload.AttemptID{Job: job, Attempt: a.Number}
	if s.group.Leads() {
		return s.usage.total(id, a.Devices)
	}
	r, ok := s.liveCache.run(s.fetchLive, id)
	if !ok || r.usage == nil {
		return workload.Usage{}, false
	}
	return *r.usage, true
}

// runReport is the leader's last report of a running attempt.
type runReport struct {
	usage    *workload.Usage
	progress *checkpoint.Progress
}

// runsOf indexes the leader's reports of running jobs by attempt.
func runsOf(m *sluicev1.Live, now workload.Instant) map[workload.AttemptID]runReport {
	out := make(map[workload.AttemptID]runReport, len(m.GetUsage()))
	for _, r := range m.GetUsage() {
		u := wire.UsageFromProto(r.GetUsage())
		out[workload.AttemptID{Job: workload.JobID(r.GetJob()), Attempt: int(r.GetAttempt())}] = runReport{usage: &u}
	}
	for _, r := range m.GetProgress() {
		id := workload.AttemptID{Job: workload.JobID(r.GetJob()), Attempt: int(r.GetAttempt())}
		out[id] = runReport{usage: out[id].usage, progress: wire.ProgressFromProto(r.GetProgress(), now.Time())}
	}
	return out
}
