package scheduler

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// The authority's key is taken off servers, and all that needs a signature goes on: also with a
// leader that has no key, through its restart, and while the authority is replaced.
func TestAuthorityKeyStaysWithItsKeepers(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	ctx := t.Context()
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	join := func(id string, through *Server) *Server {
		t.Helper()
		var err error
		if g.token, err = s1.IssueToken(ctx, "server", id, nil, time.Hour, "test"); err != nil {
			t.Fatal(err)
		}
		s := g.start(id, through.GRPCAddr())
		wait.Until(g.t, id+" has caught up", func() bool {
			return s.announced() && s.cluster.Started() && s.machine.View().Agreed() == state.SchemaVersion
		})
		return s
	}
	s2 := join("s2", s1)
	onDisk := func(s *Server) bool {
		_, err := os.Stat(filepath.Join(s.caDir(), "ca.key"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
		return err == nil
	}
	keep := func(by *Server, servers ...string) error {
		return again(func() error {
			_, err := by.authority.SetKeepers(ctx, &sluicev1.KeepAuthorityRequest{Servers: servers})
			return err
		})
	}
	if !onDisk(s2) {
		t.Fatal("s2 joined without the key, and nobody had said so")
	}
	if err := keep(s1, "s1", "s9"); workload.KindOf(err) != workload.NotFound {
		t.Errorf("a server that is none: %v", err)
	}
	if err := keep(s1, "s1"); err != nil {
		t.Fatal(err)
	}
	wait.Until(g.t, "s2 has dropped the key", func() bool { return s2.described().Keyless && !onDisk(s2) })
	sealed, err := s1.keys.Seal().Seal("research/key/", []byte("canary"))
	if err != nil {
		t.Fatal(err)
	}

	// Who joins now gets no key, also through a server that has none; s2 starts again without.
	s3 := join("s3", s2)
	g.stop["s2"]()
	s2 = g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "s2 is back", func() bool { return s2.cluster.Started() })
	for _, s := range []*Server{s2, s3} {
		value, err := s.keys.Seal().Open("research/key/", sealed)
		if onDisk(s) || !s.described().Keyless || string(value) != "canary" {
			t.Errorf("server %s: key on disk %v, %v", s.conf.ID, onDisk(s), err)
		}
		before := s.keys.Credential().Leaf()
		if err := again(func() error { return s.authority.Renew(ctx, time.Now()) }); err != nil || before.Equal(s.keys.Credential().Leaf()) ||
			!s.keys.Credential().CoversHosts([]string{"127.0.0.1"}) {
			t.Errorf("server %s does not renew its certificate: %v", s.conf.ID, err)
		}
	}

	// Nodes join and renew through it, with proof.
	renew := func(through *Server, cred *identity.Credential, name string, proven bool) error {
		req, err := identity.NewRequest()
		if err != nil {
			t.Fatal(err)
		}
		r := &sluicev1.EnrollRequest{Csr: req.CSR, Name: name}
		if proven {
			if r.Expired, r.Proof, err = cred.SignRequest(req.CSR); err != nil {
				t.Fatal(err)
			}
		}
		return again(func() error {
			resp, err := sluicev1.NewAgentServiceClient(connect(t, through, credentials.NewTLS(identity.AgentTLS(cred)))).Enroll(ctx, r)
			if err = wire.FromStatus(err); err == nil {
				err = cred.Renew(req, resp.Certificate)
			}
			return err
		})
	}
	node := agentOf(t, s2, "n1")
	wait.Until(g.t, "the node is known", func() bool {
		g.elect(s1, s2, s3)
		session, leave := context.WithTimeout(ctx, time.Second)
		defer leave()
		_ = keepSession(session, t, s1, node) // it ends with its time, or with s1's term
		return s1.machine.View().Nodes.Has("n1")
	})
	if err := renew(s2, node, "n1", true); err != nil {
		t.Errorf("a node renews through a server without the key: %v", err)
	}
	if err := renew(s1, node, "n1", false); err != nil {
		t.Errorf("an old agent at the server with the key: %v", err)
	}
	if err := renew(s2, node, "n2", true); workload.KindOf(err) != workload.Denied {
		t.Errorf("a node asks for another's certificate: %v", err)
	}
	peer := sluicev1.NewPeerClient(connect(t, s1, credentials.NewTLS(identity.AgentTLS(s2.keys.Credential()))))
	forged, err := identity.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range []*sluicev1.EnrollRequest{{Csr: forged.CSR, Name: "n1"}, {Csr: forged.CSR, Name: "s1"}} {
		if _, err := peer.Certify(ctx, r); workload.KindOf(wire.FromStatus(err)) != workload.Denied {
			t.Errorf("a server without the key has a certificate of %s made: %v", r.Name, err)
		}
	}
	if _, err := peer.ShareAuthority(ctx, &sluicev1.ShareAuthorityRequest{}); workload.KindOf(wire.FromStatus(err)) != workload.Denied {
		t.Errorf("a server that shall not hold the key asks for it: %v", err)
	}

	// A leader without the key replaces the authority, and does not let the last holder go.
	g.elect(s2, s1, s3)
	if _, err := s2.admin.RemoveServer(ctx, &sluicev1.RemoveServerRequest{Server: "s1"}); workload.KindOf(wire.FromStatus(err)) != workload.Conflict {
		t.Errorf("the last server with the key is removed: %v", err)
	}
	first, all := s1.keys.Trust().CA(), []*Server{s1, s2, s3}
	replace := func(step, force bool) {
		t.Helper()
		if err := again(func() error {
			_, err := s2.authority.Replace(ctx, &sluicev1.ReplaceAuthorityRequest{Switch: step, Force: force})
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	replace(false, false)
	for _, s := range all {
		wait.Until(g.t, "both are trusted", func() bool { return len(s.keys.Trust().Authorities()) == 2 })
	}
	replace(true, true) // the node is not connected
	for _, s := range all {
		wait.Until(g.t, "server "+s.conf.ID+" goes by the next authority", func() bool {
			return !s.keys.Trust().CA().Equal(first) && slices.Equal(s.keys.Credential().Leaf().AuthorityKeyId, s.keys.Trust().CA().SubjectKeyId)
		})
	}
	if onDisk(s2) || !onDisk(s1) {
		t.Errorf("the next key is on s2 %v, on s1 %v", onDisk(s2), onDisk(s1))
	}

	// The key moves on, and its new place signs.
	if err := keep(s2, "s3"); err != nil {
		t.Fatal(err)
	}
	wait.Until(g.t, "s3 has the key, and s1 does not", func() bool { return !s3.described().Keyless && onDisk(s3) && s1.described().Keyless && !onDisk(s1) })
	agentOf(t, s1, "n3")

	// A server that was off for weeks comes back by its old key.
	req, err := identity.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	old, err := s3.ca(t).Issue(req.CSR, identity.Server, "s1", nil, time.Now().Add(-30*24*time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if err := s1.keys.Credential().Renew(req, old); err != nil {
		t.Fatal(err)
	}
	if err := again(func() error { return s1.authority.Renew(ctx, time.Now()) }); err != nil || s1.keys.Credential().Expired(time.Now()) {
		t.Errorf("it does not come back: %v", err)
	}
	if err := keep(s2); err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		wait.Until(g.t, "every server has the key", func() bool { return !s.described().Keyless && onDisk(s) })
	}
}
