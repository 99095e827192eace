package faultsim

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// tellTargets has the leader tell the log, now and then, how a target stands: drawn,
// as to price one takes more than a run has time for.
func (s *server) tellTargets() {
	w := s.w
	if !w.chance(10) {
		return
	}
	now := s.now(w.view()).Market
	day := now.Time().UTC()
	w.propose(s, state.Command{Actor: "scheduler", Targets: &state.TargetsReported{Targets: []state.TargetStatus{{
		Name: "ai", Day: day.Format(time.DateOnly), Ends: workload.InstantOf(day.Truncate(24 * time.Hour).Add(24 * time.Hour)),
		Min: 200_000, Max: -1, Reached: workload.PPM(w.between(0, 400_000)), Cost: 100, Code: "TARGET_MET",
	}}}}, func(state.Result, error) { w.cover["targets told"]++ })
}
