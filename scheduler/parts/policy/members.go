package policy

import (
	"context"
	"net"
	"net/url"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/workers"
)

// ownMembers returns the member that each server should have beside it in the cluster's own etcd. It returns
// nil for any other etcd.
func (s *Service) ownMembers() []*sluicev1.StoreMember {
	if !s.source.own {
		return nil
	}
	var members []*sluicev1.StoreMember
	v := s.group.View()
	for _, m := range s.group.Servers() {
		if host, _, err := net.SplitHostPort(v.Servers[m.ID].GRPC); err == nil {
			endpoint := url.URL{Scheme: "https", Host: net.JoinHostPort(host, "2379")}
			members = append(members, &sluicev1.StoreMember{Endpoint: endpoint.String(), Server: m.ID})
		}
	}
	return members
}

// StoreMembers asks the members of etcd about themselves. In the cluster's own etcd, it also lists
// each member that a server lacks. A lone server has none to show.
func (s *Service) StoreMembers(ctx context.Context) (out []*sluicev1.StoreMember) {
	if s.source.slot != nil {
		return s.embeddedMembers(ctx)
	}
	for _, m := range s.source.Members(ctx) {
		out = append(out, &sluicev1.StoreMember{Endpoint: m.Endpoint, Version: m.Version, Leads: m.Leads, Trouble: m.Trouble, Bytes: m.Bytes})
	}
	for _, want := range s.ownMembers() {
		if i := slices.IndexFunc(out, func(m *sluicev1.StoreMember) bool { return m.Endpoint == want.Endpoint }); i >= 0 {
			out[i].Server = want.Server
			continue
		}
		want.Missing, want.Trouble = true, "is no member"
		out = append(out, want)
	}
	return out
}

// tryOtherMembers lets a server reach the cluster's own etcd through any server's member. Its settings
// name only the members that it knew when it was set up, and those may be down.
func (s *Service) tryOtherMembers() {
	var endpoints []string
	for _, m := range s.ownMembers() {
		endpoints = append(endpoints, m.Endpoint)
	}
	s.source.AddEndpoints(endpoints)
}

// describeMember returns the status of this server's member of several, or nil.
func (s *Service) describeMember() *sluicev1.StoreMember {
	if !s.sharesEtcd() {
		return nil
	}
	member, trouble := s.member()
	if member == nil {
		return &sluicev1.StoreMember{Trouble: trouble}
	}
	m := member.Status()
	return &sluicev1.StoreMember{Version: m.Version, Leads: m.Leads, Trouble: m.Trouble, Bytes: m.Bytes}
}

// embeddedMembers asks each server about its member.
func (s *Service) embeddedMembers(ctx context.Context) []*sluicev1.StoreMember {
	if !s.sharesEtcd() {
		return nil
	}
	servers := s.group.Servers()
	out := make([]*sluicev1.StoreMember, len(servers))
	var all workers.Group
	for i, server := range servers {
		all.Go(func() {
			m := s.group.Ask(ctx, server).GetStoreMember()
			if m == nil {
				m = &sluicev1.StoreMember{Missing: true, Trouble: "its server does not answer"}
			}
			m.Endpoint, m.Server, m.Embedded = server.Address, server.ID, true
			out[i] = m
		})
	}
	all.Wait()
	return out
}
