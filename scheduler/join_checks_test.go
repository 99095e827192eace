package scheduler

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/parts/cluster"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/test/wait"
)

func asServer(name string) identity.Caller {
	return identity.Caller{Name: name, Roles: []identity.Role{identity.Server}}
}

func TestAServerAtAWrongAddressIsNotAdded(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s1 := g.start("s1")
	g.elect(s1)
	req := &sluicev1.JoinRequest{Id: "s2", GrpcAddress: s1.GRPCAddr(), RaftAddress: s1.GRPCAddr(), Schema: s1.described().Schema}
	_, err := s1.cluster.Peer().Join(identity.WithCaller(t.Context(), asServer("s2")), req)
	if want := "server s1 answers there"; !strings.Contains(fmt.Sprint(err), want) || len(s1.cluster.Servers()) != 1 {
		t.Errorf("got %v and the members %v, want %q and s1 alone", err, s1.cluster.Servers(), want)
	}
}

func TestACancelledJoinRemovesOnlyItsOwnMember(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s1 := g.start("s1")
	g.elect(s1)
	g.mayEnd = true
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(t, "s2 is announced", s2.announced)
	for i, life := range []string{"another", raftlog.LifeIn(cluster.Dir(s2.conf.Dir))} {
		wait.Until(t, "the leader answers", func() (bool, string) {
			g.elect(s1, s2)
			r, err := s1.admin.Joins().CancelJoin(identity.WithCaller(t.Context(), asServer("s2")), &sluicev1.JoinRequest{Id: "s2", Life: life})
			return err == nil && r.Leader == "", fmt.Sprint(r, err)
		})
		if got, want := len(s1.cluster.Servers()), 2-i; got != want {
			t.Errorf("life %q: got %d members, want %d", life, got, want)
		}
	}
}

func TestEveryServerIsAskedForAFeedsFile(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s1 := g.start("s1")
	g.elect(s1)
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(t, "s2 is announced", s2.announced)
	file, admin := filepath.Join(g.dir, "prices.csv"), g.asAdmin(s1, "ann")
	operator, applied := sluicev1.NewOperatorClient(connectClient(g.t, s1)), 0
	wait.Until(t, "the answer names both servers", func() (bool, string) { // A busy server may answer too late.
		applied++
		feed := fmt.Sprintf("{kind: Feed, name: power-%d, unit: USD/MWh, sources: [{file: %s}]}", applied, file)
		r, err := operator.ApplyPolicy(admin, &sluicev1.ApplyPolicyRequest{Document: feed})
		return strings.Contains(fmt.Sprint(r.GetNotes()), file+" cannot be read on s1, s2"), fmt.Sprint(r, err)
	})
	wait.Until(t, "s2 lacks the file", func() bool {
		return slices.Equal(s1.cluster.Members(t.Context()).Members[1].UnreadableFiles, []string{file})
	})
}
