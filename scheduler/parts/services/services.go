// Package services is the part of a server that scales services. The leader records which replicas
// are ready, and starts and stops replicas as demand changes. leader.Services holds the rules.
package services

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

const (
	// minPause is the least time between two looks at the demand.
	minPause = 250 * time.Millisecond
	// pauseFactor keeps the looks at very many replicas to a tenth of the time.
	pauseFactor = 9
)

// Service scales the services.
type Service struct {
	part.Env
	log     part.Log
	reports leader.ServiceReports
}

// New returns the part. It reads the load of replicas and the demand of guests from reports.
func New(env part.Env, log part.Log, reports leader.ServiceReports) *Service {
	return &Service{Env: env, log: log, reports: reports}
}

// Lead scales the services during a term.
func (s *Service) Lead(ctx context.Context) error {
	var rules leader.Services
	for pause := minPause; part.Wait(ctx, nil, pause); {
		began, v := time.Now(), s.log.View()
		commands := rules.Due(v, s.reports, s.Clock.Read(v))
		pause = max(minPause, pauseFactor*time.Since(began))
		for _, command := range commands {
			_, _, err := s.log.Propose(ctx, command)
			// After a conflict, the next look decides on the newer state.
			if err != nil && ctx.Err() == nil && workload.KindOf(err) != workload.Conflict {
				s.Logger.Warn("a change of a service's replicas was not committed", "err", err)
			}
		}
	}
	return ctx.Err()
}
