// Package alarms reports trouble: the leader runs doctor's checks and sends notifications.
package alarms

import (
	"context"
	"sync/atomic"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// Group is what the alarms need of the cluster.
type Group interface {
	part.Log
	Headless(ctx context.Context) bool
	Others() []string
	Reach(ctx context.Context, addr string) (sluicev1.PeerClient, bool)
}

// Service sends notices.
type Service struct {
	part.Env
	log       Group
	find      func(context.Context) []incident.Incident
	receivers *Receivers

	trouble atomic.Pointer[workload.Condition]  // It says why a route fails, while this server leads.
	faults  atomic.Pointer[[]*sluicev1.Finding] // RunChecks has found them.
}

// New creates the service. find lists the current incidents.
func New(env part.Env, group Group, find func(context.Context) []incident.Incident, receivers *Receivers) *Service {
	return &Service{Env: env, log: group, find: find, receivers: receivers}
}

// Lead sends notifications during a term.
func (s *Service) Lead(ctx context.Context) error { return s.notifying(s.notify)(ctx) }

// notifying restarts a loop after a panic.
func (s *Service) notifying(loop part.Loop) part.Loop {
	return s.Panics.Restarting("notifications", loop)
}

// AddStatus adds any delivery failure and the checks' faults to a server's description.
func (s *Service) AddStatus(_ context.Context, _ *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	if faults := s.faults.Load(); faults != nil {
		d.Faults = append(d.Faults, *faults...)
	}
	if c := s.trouble.Load(); c != nil {
		d.NoticesTrouble, d.NoticesCondition = c.String(), wire.ConditionToProto(*c)
	}
}
