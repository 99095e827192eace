// Package services is the part of a server that scales services. The leader records which replicas
// are ready, and starts and stops replicas as demand changes. leader.Services holds the rules.
package services

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/leader"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/workload"
)

// interval is the time between two looks at the demand.
const interval = 250 * time.Millisecond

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
	for part.Wait(ctx, nil, interval) {
		v := s.log.View()
		for _, command := range rules.Due(v, s.reports, s.Clock.Read(v)) {
			_, _, err := s.log.Propose(ctx, command)
			// After a conflict, the next look decides on the newer state.
			if err != nil && ctx.Err() == nil && workload.KindOf(err) != workload.Conflict {
				s.Logger.Warn("a change of a service's replicas was not committed", "err", err)
			}
		}
	}
	return ctx.Err()
}
