// Package authority is the part of a server that issues identities. It keeps the cluster's
// certificate authority and the server's own keys, certifies machines, and issues tokens. The
// formats and the checks are in package identity.
package authority

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/workload"
)

// Group is what the authority needs of the cluster.
type Group interface {
	part.Log
	WaitApplied(ctx context.Context, index uint64) error
	CatchUp(ctx context.Context) error
	CaughtUp(ctx context.Context) error
	Started() bool
	Aside() error
	CheckClock(ctx context.Context) error
	Leads() bool
	Servers() []raftlog.Server
	Ask(ctx context.Context, m raftlog.Server) *sluicev1.DescribeResponse
	Others() []string
	Reach(ctx context.Context, addr string) (sluicev1.PeerClient, bool)
	NeedsCertificate() bool
	Reconnect()
}

// Nodes are the agents' sessions.
type Nodes interface {
	TrustDigest(workload.NodeID) []byte
	EndAll(why error)
}

// Service certifies machines and gives people tokens.
type Service struct {
	part.Env
	group       Group
	nodes       Nodes
	keys        *Keys
	login       part.Setting[*login.Provider] // Its value is nil without a login provider.
	guard       *identity.Guard
	droppingKey atomic.Bool // It is set while this server is about to drop the authority's key.
	renewing    sync.Mutex  // Two renewals at once would write the same temporary file.

	namesChanged chan struct{}
}

// New returns the service and sets up its guard.
func New(env part.Env, group Group, nodes Nodes, keys *Keys, login part.Setting[*login.Provider]) *Service {
	return &Service{Env: env, group: group, nodes: nodes, keys: keys, login: login, namesChanged: make(chan struct{}, 1),
		guard: &identity.Guard{Trust: keys.trust, Tokens: tokenStore{group}}}
}

// Run renews the server's certificates, follows changes of the authority and of the cluster's names, and
// ends the calls of revoked callers.
func (s *Service) Run(ctx context.Context) error {
	return part.Run(ctx, s.renewCertificates, s.followNames, s.publishNames, s.reconcileAuthority, s.persistAdmitted, s.guard.Watch)
}

// Guard returns the guard that authenticates callers.
func (s *Service) Guard() *identity.Guard { return s.guard }

// Seal is the key to the secrets of jobs.
func (s *Service) Seal() seal.Key { return s.keys.seal }

// AddStatus adds the certificate's expiry and names, the trusted authorities and the key's absence to the server's description.
func (s *Service) AddStatus(_ context.Context, _ *sluicev1.DescribeRequest, d *sluicev1.DescribeResponse) {
	d.CertificateUntilMs, d.Trusts, d.Keyless = s.keys.cred.Leaf().NotAfter.UnixMilli(), s.keys.cred.Digest(), s.keyless()
	d.CertificateNames = namesIn(s.keys.cred.Leaf())
}

// Enroller answers machines that ask for a certificate.
type Enroller struct{ s *Service }

// Enroller is this part's share of the agents' service.
func (s *Service) Enroller() Enroller { return Enroller{s} }

// Holder answers servers that lack the authority's key.
type Holder struct{ s *Service }

// Holder is this part's share of the Peer service.
func (s *Service) Holder() Holder { return Holder{s} }
