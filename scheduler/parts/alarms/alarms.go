// Package alarms reports trouble: the leader runs doctor's checks and sends notifications.
package alarms

import (
	"context"
	"sync/atomic"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/connect/notify"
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
	log  Group
	find func(context.Context) []incident.Incident
	conf part.Setting[*notify.Config]
	send func(context.Context, notify.Route, notify.Message) error // It sends from this server.

	trouble atomic.Pointer[workload.Condition]  // It says why a route fails, while this server leads.
	faults  atomic.Pointer[[]*sluicev1.Finding] // RunChecks has found them.
}

// New creates the service. find lists the current incidents.
func New(env part.Env, group Group, find func(context.Context) []incident.Incident, conf part.Setting[*notify.Config]) *Service {
	send := func(ctx context.Context, r notify.Route, m notify.Message) error {
		return notify.Sender{Cluster: env.Cluster, Page: conf.Get().Page}.Send(ctx, r, m)
	}
	return &Service{Env: env, log: group, find: find, conf: conf, send: send}
}

// Lead sends notifications during a term.
func (s *Service) Lead(ctx context.Context) error { return s.notifying(s.notify)(ctx) }

// notifying runs a loop with the present notification settings, and restarts it after a panic.
func (s *Service) notifying(loop func(context.Context, *notify.Config) error) part.Loop {
	return func(ctx context.Context) error {
		return s.conf.Follow(ctx, func(ctx context.Context, conf *notify.Config) error {
			configured := func(ctx context.Context) error { return loop(ctx, conf) }
			return s.Panics.Restarting("notifications", configured)(ctx)
		})
	}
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
