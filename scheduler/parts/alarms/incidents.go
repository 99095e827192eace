package alarms

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/incident"
)

// Pace of looking for incidents. In a large fleet it takes at most one part in
// incidentsShare of a processor, but nothing may go unnoticed for long.
const (
	incidentsEvery = 2 * time.Second
	incidentsShare = 50
	incidentsLate  = 20 * time.Second
)

// recordIncidents is a duty of the leader. It records the incidents in the log, so that every server
// knows their start and their owner. A new log entry also makes pages refresh.
func (s *Service) recordIncidents(ctx context.Context) error {
	var watch incident.Watch
	for {
		began := time.Now()
		if s.log.View().Has(state.FeatureIncidents) {
			found := s.find(ctx)
			if c, some := watch.Changes(s.log.View().Incidents, found, part.Wall()); some {
				if _, _, err := s.log.Propose(ctx, state.Command{Actor: "scheduler", Incidents: &c}); err != nil && ctx.Err() == nil {
					s.Logger.Warn("incidents were not noted; trying again", "err", err)
				}
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(min(max(incidentsEvery, incidentsShare*time.Since(began)), incidentsLate)):
		}
	}
}
