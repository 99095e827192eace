// Package alarms is the part of a server that tells of trouble: the leader has the log know
// which incidents there are, and sends notices to people elsewhere.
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
	send   func(context.Context, notify.Route, notify.Message) error // from this server

	trouble atomic.Pointer[workload.Condition] // why a route is not told, while this server leads
}

// New makes the part. find lists what is wrong now; conf is nil where nobody is told.
func New(env part.Env, group Group, find func(context.Context) []incident.Incident, conf *notify.Config) *Service {
	s := &Service{Env: env, log: group, find: find}
	if conf != nil {
		s.routes, s.owners, s.send = conf.Routes(), conf.Owners(), notify.Sender{Cluster: env.Cluster, Page: conf.Page}.Send
	}
	return s
}

// Lead does both during a term.
func (s *Service) Lead(ctx context.Context) error { return part.Run(ctx, s.noteIncidents, s.notify) }

// Tell adds to a server's description.
func (s *Service) Tell(_ context.Context, _ *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	if c := s.trouble.Load(); c != nil {
		d.NoticesTrouble, d.NoticesCondition = c.String(), wire.ConditionToProto(*c)
	}
}
