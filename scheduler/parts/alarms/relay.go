package alarms

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/workload"
)

// deliver sends a message from this server, and else has the others try in turn. A server whose
// network is broken is the usual cause of both an alarm and its failure. The error is this server's.
func (s *Service) deliver(ctx context.Context, r notify.Route, m notify.Message) error {
	own := s.receivers.send(ctx, r, m)
	if own == nil || workload.WaitOf(own) > 0 { // A receiver that asks for a pause asks it of all servers.
		return own
	}
	data, err := json.Marshal(m)
	if err != nil {
		return err
	}
	for _, addr := range s.log.Others() {
		peer, ok := s.log.Reach(ctx, addr)
		if !ok || ctx.Err() != nil {
			continue
		}
		call, cancel := context.WithTimeout(ctx, notify.SendTimeout+time.Second)
		_, err := peer.Notify(call, &sluicev1.NotifyRequest{Route: r.Digest(), Message: data})
		cancel()
		if err == nil {
			s.Logger.Warn("another server delivered a notification that this one could not", "by", addr, "err", own)
			return nil
		}
	}
	return own
}

// Relay sends for another server.
type Relay struct{ s *Service }

// Relay is this part's share of the Peer service.
func (s *Service) Relay() Relay { return Relay{s} }

// Notify sends only to routes that this server knows, and never relays further.
func (p Relay) Notify(ctx context.Context, r *sluicev1.NotifyRequest) (*sluicev1.NotifyResponse, error) {
	var m notify.Message
	conf := p.s.receivers.Config()
	readable, routes := json.Unmarshal(r.Message, &m) == nil && len(m.Notices) > 0, conf.Routes()
	if owners := conf.Owners(); readable && owners != nil {
		if owner, has := owners.For(m.Notices[0].Owner); has {
			routes = append(routes, owner)
		}
	}
	i := slices.IndexFunc(routes, func(own notify.Route) bool { return own.Digest() == r.Route })
	if i < 0 {
		return nil, wire.ToStatus(workload.Errorf(workload.NotFound, "server %s has no such receiver", p.s.Self))
	}
	if !readable {
		return nil, wire.ToStatus(workload.Errorf(workload.Invalid, "the notification cannot be read"))
	}
	return &sluicev1.NotifyResponse{}, wire.ToStatus(p.s.receivers.send(ctx, routes[i], m))
}
