package scheduler

import (
	"testing"
	"time"
)

// Agents that lost their leader must not be sent back to it by a server that has not
// missed it yet.
func TestAgentsAreNotSentToALeaderThatIsGone(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	ctx := t.Context()
	s1 := g.start("s1")
	g.await("s1 leads", s1.leads)
	s2 := g.start("s2", s1.GRPCAddr())
	s3 := g.start("s3", s1.GRPCAddr())
	g.await("all are announced", func() bool { return s2.announced() && s3.announced() })
	old := s1.GRPCAddr()
	g.await("s2 sends agents to s1", func() bool { elsewhere, _ := s2.awaitLeader(ctx); return elsewhere == old })

	if err := s1.replica.Close(); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(90 * time.Second); ; {
		elsewhere, here := s2.awaitLeader(ctx)
		if elsewhere == old {
			t.Fatal("s2 sends agents to the leader that is gone")
		}
		if here || elsewhere == s3.GRPCAddr() {
			return
		}
		if time.Now().After(end) {
			t.Fatal("no server leads after 90 s")
		}
	}
}

// When the leader changes, every node is gone for a moment: who wants something of a job
// then waits for its node, and not for one that has long been silent.
func TestANodeThatComesBackIsWaitedFor(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s1 := g.start("s1")
	g.await("s1 leads", s1.leads)
	s1.hub.lead()
	back := &session{node: "n01", cancel: func(error) {}}
	time.AfterFunc(100*time.Millisecond, func() {
		if err := s1.hub.join(back); err != nil {
			t.Error(err)
		}
	})
	if got := s1.returning(t.Context(), "n01"); got != back {
		t.Errorf("the node came back, and was not waited for: %v", got)
	}
	s1.hub.nodes.Lead(s1.hub.steady() - time.Hour)
	if begun := time.Now(); s1.returning(t.Context(), "n02") != nil || time.Since(begun) > returnPatience/2 {
		t.Errorf("a node that was silent for an hour was waited for, %s", time.Since(begun))
	}
}
