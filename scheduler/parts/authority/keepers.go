package authority

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/workload"
)

// The log names the servers that keep the authority's key. A named server fetches the key from
// another one. Any other server drops it once all named servers have it. A server without the key
// asks a holder for signatures, and the holder checks the requesting machine's own proof.

const (
	// signTimeout bounds the wait for one server that may hold the key.
	signTimeout = 5 * time.Second
	// connectTimeout is how long callHolder comes back to servers without a connection.
	connectTimeout = 3 * time.Second
	connectPause   = 10 * time.Millisecond
)

// callHolder asks the servers that hold the key, and the others after them, until one answers.
func callHolder[R any](ctx context.Context, s *Service, ask func(context.Context, sluicev1.PeerClient) (R, error)) (R, error) {
	var none R
	v := s.group.View()
	var addrs []string
	for _, id := range v.Authority.Keepers {
		if addr := v.Servers[id].GRPC; addr != "" && id != s.Self {
			addrs = append(addrs, addr)
		}
	}
	for _, addr := range s.group.Others() {
		if !slices.Contains(addrs, addr) {
			addrs = append(addrs, addr)
		}
	}
	for giveUp := time.Now().Add(connectTimeout); len(addrs) > 0 && ctx.Err() == nil; {
		addr := addrs[0]
		addrs = addrs[1:]
		peer, ok := s.group.Reach(ctx, addr)
		if !ok {
			if time.Now().Before(giveUp) && part.Wait(ctx, nil, connectPause) { // Its connection may be under way.
				addrs = append(addrs, addr)
			}
			continue
		}
		short, cancel := context.WithTimeout(ctx, signTimeout)
		r, err := ask(short, peer)
		cancel()
		if err = wire.FromStatus(err); err == nil {
			return r, nil
		}
		if kind := workload.KindOf(err); kind != workload.Unavailable && kind != workload.NotLeader {
			return none, err
		}
	}
	return none, workload.Errorf(workload.Unavailable, "no server that holds the certificate authority's key is reachable").Hint("list the servers that hold the key: sluice cluster authority")
}

func (s *Service) certify(ctx context.Context, r *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	return callHolder(ctx, s, func(ctx context.Context, p sluicev1.PeerClient) (*sluicev1.EnrollResponse, error) {
		return p.Certify(ctx, r)
	})
}

// forwardEnroll forwards a machine's request, with its proof, to a server that holds the key.
func (s *Service) forwardEnroll(ctx context.Context, r *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	if r.Token == "" && len(r.Expired) == 0 { // An old agent sends no proof, and must try another server itself.
		return nil, workload.Errorf(workload.Unavailable, "server %s does not hold the certificate authority's key, and %s sent no proof that another server could verify", s.Self, identity.CallerFrom(ctx).Actor()).
			Hint("list all servers in the agent's --servers, or upgrade the agent")
	}
	if r.Token != "" {
		token, err := identity.ParseJoinToken(r.Token)
		if err != nil {
			return nil, err
		}
		release, err := s.limitUnknownToken(ctx, token)
		if err != nil {
			return nil, err
		}
		defer release()
	}
	return s.certify(ctx, r)
}

// Certify answers a forwarded request. It never forwards the request again.
func (p Holder) Certify(ctx context.Context, r *sluicev1.EnrollRequest) (*sluicev1.EnrollResponse, error) {
	err := p.s.checkMember(ctx, identity.CallerFrom(ctx).Name)
	if err == nil && !p.s.keys.ca.HoldsKey() {
		err = workload.Errorf(workload.Unavailable, "server %s does not hold the certificate authority's key", p.s.Self)
	}
	if err != nil {
		return nil, wire.ToStatus(err)
	}
	out, err := p.s.enroll(ctx, r)
	return out, wire.ToStatus(err)
}

// checkMember refuses a server that was removed, even if its certificate is still valid.
func (s *Service) checkMember(ctx context.Context, id string) error {
	if err := s.group.CatchUp(ctx); err != nil {
		return workload.Errorf(workload.Unavailable, "server %s cannot tell whether %s still belongs to the cluster: %w", s.Self, id, err)
	}
	if s.isMember(id) {
		return nil
	}
	return workload.Errorf(workload.Denied, "server %s does not belong to this cluster", id).Hint("ask an admin for a new join token: sluice token server %s", id)
}

// isMember reads this server's own Raft configuration, which may be out of date.
func (s *Service) isMember(id string) bool {
	return slices.ContainsFunc(s.group.Servers(), func(m raftlog.Server) bool { return m.ID == id })
}

// ShareAuthority gives the key to a server that is chosen to keep it.
func (p Holder) ShareAuthority(ctx context.Context, r *sluicev1.ShareAuthorityRequest) (*sluicev1.ShareAuthorityResponse, error) {
	out, err := p.s.shareAuthority(ctx, identity.CallerFrom(ctx).Name, r.Next)
	return out, wire.ToStatus(err)
}

func (s *Service) shareAuthority(ctx context.Context, to string, next bool) (*sluicev1.ShareAuthorityResponse, error) {
	if err := s.checkMember(ctx, to); err != nil {
		return nil, err
	}
	if next {
		return s.nextAuthority(ctx)
	}
	if keepers := s.group.View().Authority.Keepers; len(keepers) > 0 && !slices.Contains(keepers, to) {
		return nil, workload.Errorf(workload.Denied, "server %s is not chosen to keep the certificate authority's key", to)
	}
	key, err := s.keys.ca.KeyPEM()
	return &sluicev1.ShareAuthorityResponse{Key: key}, err
}

// nextAuthority creates the successor of the authority. Only holders of the current key can decrypt
// the new one.
func (s *Service) nextAuthority(ctx context.Context) (*sluicev1.ShareAuthorityResponse, error) {
	if !s.keys.ca.HoldsKey() {
		return callHolder(ctx, s, func(ctx context.Context, p sluicev1.PeerClient) (*sluicev1.ShareAuthorityResponse, error) {
			return p.ShareAuthority(ctx, &sluicev1.ShareAuthorityRequest{Next: true})
		})
	}
	next, key, err := s.keys.ca.Next(time.Now())
	if err != nil {
		return nil, err
	}
	by, err := s.holdersKey()
	if err != nil {
		return nil, err
	}
	sealed, err := by.Seal(authoritySeal, key)
	return &sluicev1.ShareAuthorityResponse{Key: sealed, Certificate: next.Raw}, err
}

// holdersKey returns the encryption key that only holders of the authority's key can derive.
func (s *Service) holdersKey() (seal.Key, error) {
	root, err := s.keys.ca.Derive("next authority")
	return seal.NewKey(root), err
}

// reconcileKey fetches or drops the authority's key, as the list of keepers demands.
func (s *Service) reconcileKey(ctx context.Context, keepers []string) error {
	mine := len(keepers) == 0 || slices.Contains(keepers, s.Self)
	switch {
	case mine && s.keys.ca.HoldsKey():
		return s.keys.ca.Restore()
	case mine:
		r, err := callHolder(ctx, s, func(ctx context.Context, p sluicev1.PeerClient) (*sluicev1.ShareAuthorityResponse, error) {
			return p.ShareAuthority(ctx, &sluicev1.ShareAuthorityRequest{})
		})
		if err == nil {
			err = s.keys.ca.StoreKey(r.Key)
		}
		if err == nil {
			s.Logger.Info("this server holds the authority's key from now on")
		}
		return err
	case s.keys.ca.HoldsKey() && s.allHoldKey(ctx, keepers):
		// If two servers each rely on the other to keep the key, the flag lets at least one see that the
		// other is about to drop it.
		s.droppingKey.Store(true)
		defer s.droppingKey.Store(false)
		if !s.allHoldKey(ctx, keepers) {
			return nil
		}
		if err := s.keys.ca.DropKey(); err != nil {
			return err
		}
		s.Logger.Info("this server does not hold the authority's key any more", "on", keepers)
	}
	return nil
}

// keyless reports whether this server lacks the authority's key or is about to drop it.
func (s *Service) keyless() bool { return !s.keys.ca.HoldsKey() || s.droppingKey.Load() }

// allHoldKey reports whether the group has at least one of the keepers, and each of those holds the key.
func (s *Service) allHoldKey(ctx context.Context, keepers []string) bool {
	n := 0
	for _, m := range s.group.Servers() {
		if !slices.Contains(keepers, m.ID) {
			continue
		}
		if d := s.group.Ask(ctx, m); d == nil || d.Keyless {
			return false
		}
		n++
	}
	return n > 0
}

// holders are the servers that answer and hold the key.
func (s *Service) holders(ctx context.Context) (ids []string) {
	for _, m := range s.group.Servers() {
		if d := s.group.Ask(ctx, m); d != nil && !d.Keyless {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// SetKeepers says which servers shall hold the key.
func (s *Service) SetKeepers(ctx context.Context, req *sluicev1.KeepAuthorityRequest) (*sluicev1.Authority, error) {
	members := s.group.Servers()
	var keepers []string
	for _, m := range members {
		if !slices.Contains(req.Servers, m.ID) {
			continue
		}
		if d := s.group.Ask(ctx, m); d == nil {
			return nil, workload.Errorf(workload.Unavailable, "server %s is not reachable, so it cannot receive the certificate authority's key", m.ID).Hint("name running servers: sluice cluster members")
		}
		keepers = append(keepers, m.ID)
	}
	for _, id := range req.Servers {
		if !slices.Contains(keepers, id) {
			return nil, workload.Errorf(workload.NotFound, "server %.80q does not belong to this cluster", id).Hint("sluice cluster members")
		}
	}
	if len(s.holders(ctx)) == 0 {
		return nil, workload.Errorf(workload.Unavailable, "no reachable server holds the certificate authority's key").
			Hint("start one of %s, or put a copy of ca.key back on a server and restart it", shortList(s.group.View().Authority.Keepers))
	}
	slices.Sort(keepers)
	if err := s.changeAuthority(ctx, &state.AuthorityChanged{Step: state.AuthorityKept, Keepers: keepers}); err != nil {
		return nil, err
	}
	return s.Describe(ctx), nil
}

// changeAuthority commits a person's change of the authority.
func (s *Service) changeAuthority(ctx context.Context, change *state.AuthorityChanged) error {
	c := state.Command{Request: part.RequestID(ctx, "", "authority"), Actor: identity.CallerFrom(ctx).Actor(), Via: part.Via(ctx), Authority: change}
	if need, has := c.Needs(), s.group.View().Agreed(); need > has {
		return part.NotRaisedError(need, has)
	}
	index, _, err := s.group.Propose(ctx, c)
	if err != nil {
		return err
	}
	part.AwaitCommitted(ctx, s.group, index)
	return nil
}

// CheckRemoval refuses to remove the last server that holds the key.
func (s *Service) CheckRemoval(ctx context.Context, removed string) error {
	keepers := s.group.View().Authority.Keepers
	stay := slices.DeleteFunc(s.holders(ctx), func(id string) bool { return id == removed })
	if len(stay) > 0 && (len(keepers) == 0 || slices.ContainsFunc(stay, func(id string) bool { return slices.Contains(keepers, id) })) {
		return nil
	}
	return workload.Errorf(workload.Conflict, "no other reachable server holds the certificate authority's key: without %s no server could issue certificates", removed).
		Hint("first copy the key to another server with sluice cluster authority keep SERVER; --force removes %s anyway", removed)
}
