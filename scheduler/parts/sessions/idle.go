package sessions

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// recordIdle commits warnings and stops for jobs whose GPUs are idle.
func (s *Service) recordIdle(ctx context.Context, v *state.View, idlers *leader.IdleWatcher) {
	used := map[workload.AttemptID]workload.Usage{}
	for _, id := range s.usage.attempts() {
		if j := v.Jobs.Ref(id.Job); j != nil && j.Spec.Limits.Idle > 0 {
			a, _ := j.Current()
			used[id], _ = s.usage.total(id, a.Devices)
		}
	}
	for _, found := range idlers.Due(v, used, s.Clock.Read(v)) {
		if _, _, err := s.group.Propose(ctx, state.Command{Actor: "scheduler", Steer: &found}); err != nil && ctx.Err() == nil {
			s.Logger.Warn("an idle job was not recorded", "job", found.Job, "err", err)
		}
	}
}

// recordStalls commits the stops of jobs that have stopped making steps.
func (s *Service) recordStalls(ctx context.Context, v *state.View, stalls *leader.StallWatcher) {
	s.progress.mu.Lock()
	steps := s.progress.saves.Steps()
	s.progress.mu.Unlock()
	for _, stop := range stalls.Due(v, steps, s.Clock.Read(v)) {
		if _, _, err := s.group.Propose(ctx, state.Command{Actor: "scheduler", Steer: &stop}); err != nil && ctx.Err() == nil {
			s.Logger.Warn("a stalled job was not stopped", "job", stop.Job, "err", err)
		}
	}
}
