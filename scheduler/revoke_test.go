package scheduler

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// shutOutWithin is what is promised; a test on a busy machine grants ten times that, and says
// what it took.
const shutOutWithin = 2 * time.Second

// trio starts three servers of one cluster that read all commands.
func (g *testGroup) trio() []*Server {
	g.t.Helper()
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	all := []*Server{s1, g.start("s2", s1.GRPCAddr()), g.start("s3", s1.GRPCAddr())}
	for _, s := range all {
		wait.Until(g.t, "all are announced and have caught up", func() bool {
			return s.announced() && s.cluster.Started() && s.machine.View().Agreed() == state.SchemaVersion
		})
	}
	return all
}

func connect(t *testing.T, s *Server, creds credentials.TransportCredentials, options ...grpc.DialOption) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient(s.GRPCAddr(), append(options, grpc.WithTransportCredentials(creds))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// closed receives until a stream ends, and tells when and why.
func closed(recv func() error) <-chan error {
	end := make(chan error, 1)
	go func() {
		for {
			if err := recv(); err != nil {
				end <- err
				return
			}
		}
	}()
	return end
}

func (g *testGroup) ended(what string, began time.Time, end <-chan error) {
	g.t.Helper()
	select {
	case err := <-end:
		if kind := workload.KindOf(wire.FromStatus(err)); kind != workload.Denied {
			g.t.Errorf("%s ended with %v (%s)", what, err, kind)
		}
		g.t.Logf("%s ended after %d ms (promised: %d)", what, time.Since(began).Milliseconds(), shutOutWithin.Milliseconds())
	case <-time.After(10 * shutOutWithin):
		g.t.Errorf("%s is still open", what)
	}
}

// A token that is revoked is refused by every server, also on streams that are open.
func TestRevokedTokenIsRefusedEverywhere(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	servers, ctx := g.trio(), t.Context()
	admin, err := servers[0].IssueToken(ctx, "person", "ann", []string{"admin"}, 0, "test")
	if err != nil {
		t.Fatal(err)
	}
	bob, err := servers[0].IssueToken(ctx, "person", "bob", []string{"admin"}, time.Hour, "test")
	if err != nil {
		t.Fatal(err)
	}
	as := func(token string) context.Context {
		return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token)
	}
	ask := func(s *Server, token string) error {
		conn := connect(t, s, credentials.NewTLS(identity.ClientTLS(s.keys.Trust())))
		_, err := sluicev1.NewOperatorClient(conn).GetCaller(as(token), &sluicev1.GetCallerRequest{})
		return wire.FromStatus(err)
	}
	var ends []<-chan error
	for _, s := range servers {
		wait.Until(g.t, "bob is known everywhere", func() bool { return ask(s, bob) == nil })
		conn := connect(t, s, credentials.NewTLS(identity.ClientTLS(s.keys.Trust())))
		stream, err := sluicev1.NewOperatorClient(conn).Watch(as(bob), &sluicev1.WatchRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := stream.Recv(); err != nil {
			t.Fatal(err)
		}
		ends = append(ends, closed(func() error { _, err := stream.Recv(); return err }))
	}
	began := time.Now()
	revoke := func(who string) error {
		conn := connect(t, servers[1], credentials.NewTLS(identity.ClientTLS(servers[1].keys.Trust())))
		_, err := sluicev1.NewOperatorClient(conn).RevokeToken(as(admin), &sluicev1.RevokeTokenRequest{Name: who})
		return wire.FromStatus(err)
	}
	if err := revoke("bob"); err != nil {
		t.Fatal(err)
	}
	for i, s := range servers {
		wait.Until(g.t, "bob is refused", func() bool { return workload.KindOf(ask(s, bob)) == workload.Denied })
		t.Logf("server %s refuses after %d ms", s.conf.ID, time.Since(began).Milliseconds())
		g.ended("the stream from "+s.conf.ID, began, ends[i])
	}
	if err := again(func() error { return revoke("ann") }); workload.KindOf(err) != workload.Conflict {
		t.Errorf("the last admin: %v", err)
	}
}

// agentOf enrols a node and returns its credential.
func agentOf(t *testing.T, s *Server, node string) *identity.Credential {
	t.Helper()
	token, err := s.IssueToken(t.Context(), "node", node, nil, time.Hour, "test")
	if err != nil {
		t.Fatal(err)
	}
	req, err := identity.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	var r *sluicev1.EnrollResponse
	wait.Until(t, "a server answers", func() bool { // An agent, too, asks again during an election.
		r, err = s.enroll(t.Context(), &sluicev1.EnrollRequest{Token: token, Csr: req.CSR, Name: node})
		return workload.KindOf(err) != workload.Unavailable
	})
	if err != nil {
		t.Fatal(err)
	}
	trust, err := identity.ParseTrust(s.keys.Trust().CA().Raw) // its own, as a machine has
	if err != nil {
		t.Fatal(err)
	}
	cred, err := req.Accept(trust, r.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	return cred
}

// A node that is shut out loses its session, is refused by every server and gets no newer
// certificate; a new join token lets it in again.
func TestNodeIsShutOut(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	servers, ctx := g.trio(), t.Context()
	cred := agentOf(t, servers[0], "n1")
	session := func(s *Server, c *identity.Credential) (sluicev1.AgentService_SessionClient, error) {
		stream, err := sluicev1.NewAgentServiceClient(connect(t, s, credentials.NewTLS(identity.AgentTLS(c)))).Session(ctx)
		if err == nil {
			err = stream.Send(&sluicev1.AgentMessage{Body: &sluicev1.AgentMessage_Hello{Hello: &sluicev1.Hello{Node: "n1", BootId: "b", Instance: "i"}}})
		}
		if err != nil {
			return stream, err
		}
		_, err = stream.Recv()
		return stream, wire.FromStatus(err)
	}
	stream, err := session(servers[0], cred)
	if err != nil {
		t.Fatal(err)
	}
	end := closed(func() error { _, err := stream.Recv(); return err })
	remove := func(revoke bool) (*sluicev1.RemoveNodeResponse, error) {
		out, err := servers[1].admin.RemoveNode(ctx, &sluicev1.RemoveNodeRequest{Node: "n1", Revoke: revoke})
		return out, wire.FromStatus(err)
	}
	if _, err := remove(false); workload.KindOf(err) != workload.Conflict {
		t.Errorf("a node that is heard: %v", err)
	}
	began := time.Now()
	if out, err := remove(true); err != nil || !out.Revoked {
		t.Fatalf("%v, %v", out, err)
	}
	g.ended("the session", began, end)
	renew := func(s *Server, c *identity.Credential) error {
		req, err := identity.NewRequest()
		if err != nil {
			t.Fatal(err)
		}
		_, err = sluicev1.NewAgentServiceClient(connect(t, s, credentials.NewTLS(identity.AgentTLS(c)))).Enroll(ctx, &sluicev1.EnrollRequest{Csr: req.CSR, Name: "n1"})
		return wire.FromStatus(err)
	}
	for _, s := range servers {
		wait.Until(g.t, "it is refused", func() bool { return workload.KindOf(renew(s, cred)) == workload.Denied })
		t.Logf("server %s refuses after %d ms", s.conf.ID, time.Since(began).Milliseconds())
	}
	wait.Until(g.t, "it has left the lists", func() bool { return !servers[1].machine.View().Nodes.Has("n1") })

	again := agentOf(t, servers[2], "n1")
	for _, s := range servers {
		if err := renew(s, again); err != nil {
			t.Errorf("server %s after a new join token: %v", s.conf.ID, err)
		}
		if err := renew(s, cred); workload.KindOf(err) != workload.Denied {
			t.Errorf("server %s takes the old certificate: %v", s.conf.ID, err)
		}
	}
}

// A node that was off for longer than its certificate is good comes back by its key, unless
// it was shut out or removed meanwhile.
func TestNodeComesBackAfterAnyTime(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s, ctx := g.start("s1"), t.Context()
	wait.Until(g.t, "s1 leads and reads all", func() bool { return s.leads() && s.machine.View().Agreed() == state.SchemaVersion })
	req, err := identity.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	der, err := s.ca(t).Issue(req.CSR, identity.Agent, "n1", nil, time.Now().Add(-9*24*time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	old, err := req.Accept(s.keys.Trust(), der)
	if err != nil || !old.Expired(time.Now()) {
		t.Fatal(err)
	}
	back := func(as string, c *identity.Credential) error {
		next, err := identity.NewRequest()
		if err != nil {
			t.Fatal(err)
		}
		certificate, proof, err := c.SignRequest(next.CSR)
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.enroll(ctx, &sluicev1.EnrollRequest{Csr: next.CSR, Name: as, Expired: certificate, Proof: proof})
		if err == nil {
			_, err = next.Accept(s.keys.Trust(), r.Certificate)
		}
		return err
	}
	if err := back("n1", old); workload.KindOf(err) != workload.Denied {
		t.Errorf("a node that nobody knows: %v", err)
	}
	if _, _, err := s.Propose(ctx, state.Command{Actor: "node/n1", Node: &state.NodeRegistered{Node: "n1", Boot: "b"}}); err != nil {
		t.Fatal(err)
	}
	if err := back("n1", old); err != nil {
		t.Errorf("after nine days: %v", err)
	}
	if err := back("n2", old); workload.KindOf(err) != workload.Denied {
		t.Errorf("as another: %v", err)
	}
	stranger, err := identity.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	_, proof, err := old.SignRequest([]byte("another request"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.enroll(ctx, &sluicev1.EnrollRequest{Csr: stranger.CSR, Name: "n1", Expired: der, Proof: proof}); workload.KindOf(err) != workload.Denied {
		t.Errorf("without its key: %v", err)
	}
	if _, err := s.admin.RemoveNode(ctx, &sluicev1.RemoveNodeRequest{Node: "n1", Revoke: true}); err != nil {
		t.Fatal(err)
	}
	if err := back("n1", old); workload.KindOf(err) != workload.Denied {
		t.Errorf("after it was shut out: %v", err)
	}
}

// What servers of one cluster sealed opens on each of them.
func TestServersShareTheKeyToSecrets(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	servers := g.trio()
	sealed, err := servers[0].keys.Seal().Seal("research/hf-token/", []byte("canary"))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range servers {
		if got, err := s.keys.Seal().Open("research/hf-token/", sealed); string(got) != "canary" {
			t.Errorf("server %s: %v", s.conf.ID, err)
		}
	}
}
