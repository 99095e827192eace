// Package alarms is the part of a server that tells of trouble: the leader has the log know
// which incidents there are, and sends notices to people elsewhere.
package alarms

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/scheduler/notify"
	"github.com/sluice-project/sluice/scheduler/part"
)

// Service notes incidents and sends notices.
type Service struct {
	part.Env
	log    part.Log
	find   func(context.Context) []incident.Incident
	routes *notify.Config // nil: nobody is told
}

// New makes the part. find lists what is wrong now.
func New(env part.Env, log part.Log, find func(context.Context) []incident.Incident, routes *notify.Config) *Service {
	return &Service{Env: env, log: log, find: find, routes: routes}
}

// Lead does both during a term.
func (s *Service) Lead(ctx context.Context) error { return part.Run(ctx, s.noteIncidents, s.notify) }
