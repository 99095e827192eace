package cluster

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// addressesTTL spares each heartbeat and call a look at Raft's configuration.
const addressesTTL = 100 * time.Millisecond

type addressList struct {
	addresses []string
	made      time.Time
}

// ServerAddresses lists the members' gRPC addresses for nodes and clients. It is nil for a lone server.
func (s *Service) ServerAddresses() []string {
	if last := s.addresses.Load(); last != nil && time.Since(last.made) < addressesTTL {
		return last.addresses
	}
	list := &addressList{made: time.Now()}
	if members := s.replica.Servers(); len(members) > 1 {
		announced := s.View().Servers
		for _, m := range members {
			if addr := announced[m.ID].GRPC; addr != "" {
				list.addresses = append(list.addresses, addr)
			}
		}
	}
	s.addresses.Store(list)
	return list.addresses
}

// NameServers is the interceptor from which people's clients learn the servers.
func (s *Service) NameServers(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	if identity.CallerFrom(ctx).TokenID != "" {
		_ = grpc.SetHeader(ctx, metadata.MD{wire.ServersHeader: s.ServerAddresses()}) // It fails only if the caller has left.
	}
	return next(ctx, req)
}
