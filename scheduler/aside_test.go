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
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// A follower tells a node who replaces its leader. Left alone, a server says how old its answers are.
func TestAFollowerNamesTheNextLeaderAndMarksOldAnswers(t *testing.T) {
	t.Parallel()
	g := newElectingGroup(t)
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	token, err := s1.IssueToken(t.Context(), "person", "ann", []string{"admin"}, 0, "test")
	if err != nil {
		t.Fatal(err)
	}
	node := agentOf(t, s1, "n1")
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "s2 has caught up", func() bool { return s2.announced() && s2.cluster.Started() })

	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	watcher := sluicev1.NewAgentServiceClient(connect(t, s2, credentials.NewTLS(identity.AgentTLS(node))))
	named := make(chan string, 1)
	go func() {
		r, _ := watcher.AwaitLeader(ctx, &sluicev1.AwaitLeaderRequest{Known: "s1"})
		named <- r.GetLeader()
	}()
	g.elect(s2, s1)
	wait.Until(g.t, "the node is told", func() bool {
		g.elect(s2, s1) // A busy machine may have deposed it again.
		return len(named) > 0
	})
	if got := <-named; got != s2.GRPCAddr() {
		t.Errorf("the next leader: got %q, want %q", got, s2.GRPCAddr())
	}

	ctx = metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+token)
	operator := sluicev1.NewOperatorClient(connect(t, s2, credentials.NewTLS(identity.ClientTLS(s2.keys.Trust()))))
	age := func() (time.Duration, error) {
		var header metadata.MD
		_, err := operator.ListNodes(ctx, &sluicev1.ListNodesRequest{}, grpc.Header(&header))
		return wire.AgeFromHeader(header), err
	}
	missingService := func() workload.Kind {
		_, err := operator.GetService(ctx, &sluicev1.GetServiceRequest{Name: "chat"})
		return workload.KindOf(wire.FromStatus(err))
	}
	wait.Until(g.t, "a current answer has no age", func() bool {
		old, err := age()
		return err == nil && old == 0 && missingService() == workload.NotFound
	})
	g.stop["s1"]()
	wait.Until(g.t, "the state of s2 is old", func() bool { return s2.cluster.StateAge() > 0 })
	if old, err := age(); err != nil || old == 0 {
		t.Errorf("without a leader: got the age %s and %v, want an answer with an age", old, err)
	}
	if got := missingService(); got != workload.Unavailable {
		t.Errorf("a name that an old state lacks: got %v, want %v", got, workload.Unavailable)
	}
}
