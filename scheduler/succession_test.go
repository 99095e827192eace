package scheduler

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// One authority follows another while servers work and a node is connected: nobody is refused
// who followed, the old one is dropped by itself, and who still has its certificate is out.
func TestAuthorityIsReplaced(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	token, err := s1.IssueToken(t.Context(), "server", "s2", nil, time.Hour, "test")
	if err != nil {
		t.Fatal(err)
	}
	g.token = token // an authority of its own, not the same folder
	s2 := g.start("s2", s1.GRPCAddr())
	servers := []*Server{s1, s2}
	for _, s := range servers {
		wait.Until(g.t, "all have caught up", func() bool {
			return s.announced() && s.cluster.Started() && s.machine.View().Agreed() == state.SchemaVersion
		})
	}
	sealed, err := s1.keys.Seal().Seal("research/key/", []byte("canary"))
	if err != nil {
		t.Fatal(err)
	}
	head := s1.record.SignHead()
	first := s1.keys.Trust().CA()
	person, err := s1.IssueToken(t.Context(), "person", "ann", []string{"admin"}, 0, "test")
	if err != nil {
		t.Fatal(err)
	}

	stay, stranger := agentOf(t, s1, "n1"), agentOf(t, s1, "n2")
	node := follow(t, g, servers, stay)
	ask := func(step bool, force bool) (*sluicev1.Authority, error) {
		conn := connect(t, s2, credentials.NewTLS(identity.ClientTLS(s2.keys.Trust())))
		m, err := sluicev1.NewClusterClient(conn).ReplaceAuthority(metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+person), &sluicev1.ReplaceAuthorityRequest{Switch: step, Force: force})
		return m, wire.FromStatus(err)
	}
	if _, err := ask(true, false); workload.KindOf(err) != workload.Conflict {
		t.Errorf("a switch to nobody: %v", err)
	}
	if m, err := ask(false, false); err != nil || m.Step != "trusted" || strings.Count(m.Certificates, "BEGIN CERT") != 2 {
		t.Fatalf("got %v and %v, want both certificates at once", m, err)
	}
	if _, err := ask(false, false); workload.KindOf(err) != workload.Conflict {
		t.Errorf("a third authority: %v", err)
	}
	for _, s := range servers {
		wait.Until(g.t, "both are trusted", func() bool { return len(s.keys.Trust().Authorities()) == 2 && s.keys.Trust().CA().Equal(first) })
	}
	wait.Until(g.t, "all know the next one", func() bool {
		_, err = ask(true, false)
		return err == nil
	})
	for _, s := range servers {
		wait.Until(g.t, "the old one is dropped", func() bool { return len(s.keys.Trust().Authorities()) == 1 && !s.keys.Trust().CA().Equal(first) })
		if _, err := s.keys.Trust().Verify(s.keys.Credential().Leaf(), time.Now(), identity.Server); err != nil {
			t.Errorf("server %s: %v", s.conf.ID, err)
		}
	}
	wait.Until(g.t, "the node has come again", func() bool { return len(s1.authority.Describe(t.Context()).Waits) == 0 })
	if err := node.refused(); err != nil {
		t.Errorf("the node was refused: %v", err)
	}
	renew := func(c *identity.Credential) error {
		req, err := identity.NewRequest()
		if err != nil {
			t.Fatal(err)
		}
		conf := identity.AgentTLS(c)
		conf.VerifyConnection = nil // the server's part is not what is tried
		_, err = sluicev1.NewAgentServiceClient(connect(t, s1, credentials.NewTLS(conf))).Enroll(t.Context(), &sluicev1.EnrollRequest{Csr: req.CSR, Name: "n2"})
		return wire.FromStatus(err)
	}
	if err := renew(stranger); err == nil {
		t.Error("a certificate of the old authority is still good")
	}
	// What hangs on the first key goes on: secrets, and what was signed.
	for _, s := range servers {
		if value, err := s.keys.Seal().Open("research/key/", sealed); string(value) != "canary" {
			t.Errorf("server %s: %v", s.conf.ID, err)
		}
	}
	if why, err := s2.record.CheckHead(head); err != nil || why != "" {
		t.Errorf("a head of before: %s, %v", why, err)
	}
	// What lies on a server's disk belongs together, and a server that joins gets the same.
	text, err := s2.ca(t).KeyPEM()
	if err != nil {
		t.Fatal(err)
	}
	kept, err := identity.KeepCA(t.TempDir(), s2.keys.Trust(), text)
	if err != nil {
		t.Fatal(err)
	}
	disk, err := identity.LoadCA(s2.caDir())
	if err != nil {
		t.Fatal(err)
	}
	was, err := s1.ca(t).Derive("secrets")
	if err != nil {
		t.Fatal(err)
	}
	for _, ca := range []*identity.CA{kept, disk} {
		if key, err := ca.Derive("secrets"); !ca.CA().Equal(s1.keys.Trust().CA()) || !bytes.Equal(key, was) {
			t.Errorf("another authority, or another key to the secrets: %v", err)
		}
	}
}

// follower is a node that does as agents do: it keeps a session, says by what it goes, and
// renews its certificate when it is told to.
type follower struct{ err chan error }

func (f *follower) refused() error {
	select {
	case err := <-f.err:
		return err
	default:
		return nil
	}
}

func follow(t *testing.T, g *testGroup, servers []*Server, cred *identity.Credential) *follower {
	t.Helper()
	f := &follower{err: make(chan error, 1)}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	t.Cleanup(func() { cancel(); <-done })
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			for _, s := range servers {
				if err := keepSession(ctx, t, s, cred); workload.KindOf(err) == workload.Denied && ctx.Err() == nil {
					select {
					case f.err <- err:
					default:
					}
				}
			}
		}
	}()
	wait.Until(g.t, "the node is known", func() bool { return servers[0].machine.View().Nodes.Has("n1") })
	return f
}

func keepSession(ctx context.Context, t *testing.T, s *Server, cred *identity.Credential) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	agent := sluicev1.NewAgentServiceClient(connect(t, s, credentials.NewTLS(identity.AgentTLS(cred))))
	stream, err := agent.Session(ctx)
	if err == nil {
		err = stream.Send(&sluicev1.AgentMessage{Body: &sluicev1.AgentMessage_Hello{Hello: &sluicev1.Hello{Node: "n1", BootId: "b", Instance: "i"}}})
	}
	for seq := uint64(1); err == nil; seq += 2 { // a leader answers every other one
		if err = stream.Send(&sluicev1.AgentMessage{Body: &sluicev1.AgentMessage_Heartbeat{Heartbeat: &sluicev1.Heartbeat{Seq: seq, Trusts: cred.Digest()}}}); err != nil {
			break
		}
		var m *sluicev1.ServerMessage
		for m.GetHeartbeat() == nil && err == nil {
			m, err = stream.Recv()
			if m.GetRedirect() != nil {
				return nil
			}
		}
		if wanted := m.GetHeartbeat().GetTrusts(); len(wanted) > 0 && !bytes.Equal(wanted, cred.Digest()) {
			req, e := identity.NewRequest()
			if e != nil {
				return e
			}
			r, e := agent.Enroll(ctx, &sluicev1.EnrollRequest{Csr: req.CSR, Name: "n1"})
			if e != nil {
				return wire.FromStatus(e)
			}
			if e := cred.Follow(req, r.Certificate, r.Ca, r.Authorities...); e != nil {
				return e
			}
		}
		time.Sleep(10 * time.Millisecond) // between heartbeats
	}
	return wire.FromStatus(err)
}
