package scheduler

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

func TestEmbeddedMembersFollowTheServers(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	g.store = ""
	s1 := g.start("s1")
	g.elect(s1)
	admin := g.asAdmin(s1, "ann")
	addTenant := func(s *Server, name string) {
		g.apply(admin, sluicev1.NewOperatorClient(connectClient(g.t, s)), &sluicev1.ApplyPolicyRequest{Document: "{kind: Tenant, name: " + name + "}"})
	}
	allVote := func() bool {
		members := s1.policy.StoreMembers(t.Context())
		if len(members) != 3 || slices.ContainsFunc(members, func(m *sluicev1.StoreMember) bool { return m.Trouble != "" }) {
			return false
		}
		return !slices.ContainsFunc(s1.cluster.Members(t.Context()).Members, func(m *sluicev1.Member) bool { return !m.Voter })
	}
	addTenant(s1, "alone")
	s2 := g.start("s2", s1.GRPCAddr())
	g.start("s3", s1.GRPCAddr())
	wait.Until(t, "three members vote", allVote)
	addTenant(s2, "grown")

	g.stop["s3"]()
	if err := os.WriteFile(filepath.Join(g.dir, "s3/etcd/member/snap/db"), bytes.Repeat([]byte("damaged "), 4096), 0o600); err != nil {
		t.Fatal(err)
	}
	s3 := g.start("s3", s1.GRPCAddr())
	wait.Until(t, "s3 has a new member", allVote)
	g.stop["s1"]()
	addTenant(s3, "without-the-first")
	for _, name := range []workload.TenantName{"alone", "grown", "without-the-first"} {
		if s3.cluster.View().Policy.Tenant(name) == nil {
			t.Errorf("got no tenant %s, want all three", name)
		}
	}
}
