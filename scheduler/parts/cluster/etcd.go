package cluster

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Store is the embedded etcd.
type Store interface {
	// Share opens a lone server's etcd to further members.
	Share(context.Context) error
}

// EtcdPort lets etcd's members reach one another at the Raft port. Callers prove themselves as they do for Raft.
type EtcdPort struct {
	ServerName  string // Members ask for this name in the TLS handshake.
	Certificate *tls.Certificate
	Serve       func(net.Conn)
}

// addTo makes the port's TLS show etcd's certificate to members, and returns raftlog.Config.Others.
func (e *EtcdPort) addTo(security *tls.Config) map[string]func(net.Conn) {
	if e == nil {
		return nil
	}
	forRaft := security.GetCertificate
	security.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if hello.ServerName == e.ServerName {
			return e.Certificate, nil
		}
		return forRaft(hello)
	}
	return map[string]func(net.Conn){e.ServerName: e.Serve}
}

// GetSetup tells a machine that is about to join whether it needs a separate etcd.
func (p Peer) GetSetup(context.Context, *sluicev1.GetSetupRequest) (*sluicev1.GetSetupResponse, error) {
	embeds := p.s.conf.Etcd != nil
	if !p.s.Started() {
		return nil, wire.ToStatus(workload.Errorf(workload.Unavailable, "server %s has just started, or has no leader", p.s.Self))
	}
	return &sluicev1.GetSetupResponse{EmbedsEtcd: embeds}, wire.ToStatus(p.s.checkEtcd(embeds))
}

// checkEtcd refuses a new server that would keep the policy in another etcd than this one.
func (s *Service) checkEtcd(embeds bool) error {
	switch own := s.conf.Etcd != nil; {
	case embeds && !own:
		return workload.Errorf(workload.Conflict, "this cluster keeps its policy in a separate etcd").Hint("give the new server the same --etcd-endpoints")
	case own && !embeds:
		return workload.Errorf(workload.Conflict, "the servers of this cluster embed etcd").Hint("start the new server without --etcd-endpoints")
	case own && !s.View().Has(state.FeatureEmbeddedMembers):
		return workload.Errorf(workload.Conflict, "a second server can join only once the cluster's upgrade is final").Hint("on the first server: sluice cluster raise")
	}
	return nil
}

// prepareEtcd runs on the leader before it adds a new server.
func (s *Service) prepareEtcd(ctx context.Context, embeds bool) error {
	if err := s.checkEtcd(embeds); err != nil || !embeds {
		return err
	}
	return s.parts.Store.Share(ctx)
}
