// Package alarms reports trouble: the leader records incidents in the log and sends notifications.
package alarms

import (
	"context"
	"sync/atomic"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/incident"
	"github.com/sluice-project/sluice/scheduler/notify"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/workload"
)

// Group is what the alarms need of the cluster.
type Group interface {
	part.Log
	Headless(ctx context.Context) bool
	Others() []string
	Reach(ctx context.Context, addr string) (sluicev1.PeerClient, bool)
}

// Service notes incidents and sends notices.
type Service struct {
	part.Env
	log    Group
	find   func(context.Context) []incident.Incident
	routes []notify.Route
	owners *notify.Route                                             // nil where owners get no mail
	send   func(context.Context, notify.Route, notify.Message) error // It sends from this server.

	trouble atomic.Pointer[workload.Condition] // It says why a route fails, while this server leads.
}

// New creates the service. find lists the current incidents; conf is nil if notifications are off.
func New(env part.Env, group Group, find func(context.Context) []incident.Incident, conf *notify.Config) *Service {
	s := &Service{Env: env, log: group, find: find}
	if conf != nil {
		s.routes, s.owners, s.send = conf.Routes(), conf.Owners(), notify.Sender{Cluster: env.Cluster, Page: conf.Page}.Send
	}
	return s
}

// Lead records incidents and sends notifications during a term.
func (s *Service) Lead(ctx context.Context) error { return part.Run(ctx, s.recordIncidents, s.notify) }

// AddStatus adds any delivery failure to a server's description.
func (s *Service) AddStatus(_ context.Context, _ *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	if c := s.trouble.Load(); c != nil {
		d.NoticesTrouble, d.NoticesCondition = c.String(), wire.ConditionToProto(*c)
	}
}
