package sessions

import (
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// progressStore guards the progress reports of all running jobs.
type progressStore struct {
	mu    sync.Mutex
	saves leader.Saves
}

// reset drops the reports of an earlier term. Agents resend everything to a new leader.
func (b *progressStore) reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.saves = leader.Saves{}
}

// storeProgress keeps the progress that a node reports for its training runs.
func (s *Service) storeProgress(node workload.NodeID, runs []*sluicev1.RunProgress) {
	if len(runs) == 0 {
		return
	}
	now := s.Clock.Read(s.group.View())
	s.progress.mu.Lock()
	defer s.progress.mu.Unlock()
	for _, r := range runs {
		run := leader.Run{Job: workload.JobID(r.Job), Attempt: int(r.Attempt), Progress: wire.ProgressFromProto(r.Progress, now.Real.Time())}
		if r.Image != nil {
			image := wire.ImageFromProto(r.Image)
			run.Image = &image
		}
		s.progress.saves.Take(node, run, now)
	}
}

// finalProgress converts a run's last progress report to the form that the log keeps.
func (s *Service) finalProgress(node workload.NodeID, m *sluicev1.JobProgress) *state.Told {
	if m == nil {
		return nil
	}
	v := s.group.View()
	now := s.Clock.Read(v)
	p := wire.ProgressFromProto(m, now.Real.Time())
	told := leader.FinalProgress(node, p, now)
	told.Finished = v.Has(state.FeatureStopOutcomes) && (p.Finished || (p.Steps > 0 && p.Step >= p.Steps))
	return told
}

// Progress returns the last report of a job's running attempt, and the image pulls that are under
// way.
func (s *Service) Progress(job workload.JobID) (*checkpoint.Progress, []workload.ImagePull) {
	a, ok := s.group.View().Jobs.At(job).Current()
	if !ok || a.Phase.Final() {
		return nil, nil
	}
	if !s.group.Leads() { // Reports from this server's own term as leader are stale.
		r, _ := s.liveCache.run(s.fetchLive, workload.AttemptID{Job: job, Attempt: a.Number})
		return r.progress, nil
	}
	s.progress.mu.Lock()
	defer s.progress.mu.Unlock()
	return s.progress.saves.Of(job, a)
}
