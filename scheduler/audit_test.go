package scheduler

import (
	"context"
	"encoding/base64"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/record"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/store/history"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// What people do through one server is told by another, with who, from where and why. A
// head that was signed shows a history that was altered, a lost list comes back from the
// history, and one that was altered is found out.
func TestWhoDidWhat(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "both read all commands", func() bool {
		return s2.announced() && s2.cluster.Started() && s2.machine.View().Agreed() == state.SchemaVersion
	})
	ctx := g.asAdmin(s1, "ann")
	wait.Until(g.t, "s2 knows ann", func() bool { return len(s2.machine.View().Bearers) == len(s1.machine.View().Bearers) })
	of := func(s *Server) (sluicev1.OperatorClient, sluicev1.ClusterClient) {
		conn := connectClient(g.t, s)
		return sluicev1.NewOperatorClient(conn), sluicev1.NewClusterClient(conn)
	}
	op, cluster := of(s2)
	const site = "kind: Site\nname: north\nzone: UTC\npower: {cap: 1MW}\n"
	g.apply(ctx, op, &sluicev1.ApplyPolicyRequest{Document: site, Comment: "new hall"})
	g.apply(ctx, op, &sluicev1.ApplyPolicyRequest{Delete: []string{"Site/north"}, Comment: "sold"})
	// As another program of the cluster writes it.
	if _, err := s1.store.Apply(t.Context(), config.Batch{Edits: []config.Edit{{Put: &config.Document{Kind: config.KindTenant, Name: "t", Tenant: &config.Tenant{}}}}, Actor: "bob"}, config.AnyRevision); err != nil {
		t.Fatal(err)
	}
	wait.Until(g.t, "the tenant is in force", func() bool { return s1.machine.View().Policy.Tenant("t") != nil })
	op, _ = of(s1)
	list := func(req *sluicev1.ListAuditRequest) (out []string) {
		t.Helper()
		m, err := op.ListAudit(ctx, req)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range m.GetChanges() {
			out = append(out, c.GetActor()+"@"+c.GetFrom()+"/"+c.GetClient()+" "+c.GetWhat()+" "+c.GetObject()+" "+c.GetWhy())
		}
		return out
	}
	me := "ann@127.0.0.1/grpc "
	want := []string{me + "made leader server/s2 ", "bob@/ added Tenant/t ", me + "removed Site/north sold", me + "added Site/north new hall"}
	// A call is not noted if s2 has won an election just before it, or if no server leads just after it.
	wait.Until(g.t, "ann hands leadership to s2", func() bool {
		g.elect(s1, s2)
		if _, err := cluster.TransferLeadership(ctx, &sluicev1.TransferLeadershipRequest{Server: "s2"}); err != nil {
			return false
		}
		return s1.cluster.CaughtUp(t.Context()) == nil && slices.Contains(list(&sluicev1.ListAuditRequest{Limit: 4, Object: "server/s2"}), want[0])
	})
	wait.Until(g.t, "s1 has heard of the tenant", func() bool { return len(list(&sluicev1.ListAuditRequest{Object: "Tenant/t"})) == 1 })
	mine := slices.DeleteFunc(list(&sluicev1.ListAuditRequest{}), func(s string) bool { return !slices.Contains(want, s) })
	if !slices.Equal(slices.Compact(mine), want) { // Ann may have handed over twice.
		t.Errorf("got %q of %q", mine, list(&sluicev1.ListAuditRequest{}))
	}

	head, err := op.GetAuditHead(ctx, &sluicev1.GetAuditHeadRequest{})
	if err != nil {
		t.Fatal(err)
	}
	verify := func(op sluicev1.OperatorClient, head *sluicev1.AuditHead) (bool, workload.Kind) {
		m, err := op.VerifyAudit(ctx, &sluicev1.VerifyAuditRequest{Head: head})
		t.Log(m.GetOk(), m.GetText(), m.GetChanges(), err)
		return m.GetOk(), workload.KindOf(err)
	}
	op2, _ := of(s2)
	if ok, _ := verify(op2, head); !ok {
		t.Error("another server does not have what one signed")
	}
	forged := proto.CloneOf(head)
	forged.LogIndex--
	if ok, kind := verify(op, forged); ok || kind != workload.Invalid {
		t.Errorf("a forged head: %v, %s", ok, kind)
	}
	if text, err := s1.record.CheckHead(signedAs(s1, func(m *sluicev1.AuditHead) { m.Hash = "00" })); text == "" || err != nil {
		t.Errorf("another history: %q, %v", text, err)
	}
	if text, err := s1.record.CheckHead(signedAs(s1, func(m *sluicev1.AuditHead) { m.LogIndex += 1000 })); text == "" || err != nil {
		t.Errorf("a history that was cut: %q, %v", text, err)
	}

	all := list(&sluicev1.ListAuditRequest{})
	g.stop["s1"]()
	if err := os.Remove(filepath.Join(g.dir, "s1", "books", "trail.db")); err != nil {
		t.Fatal(err)
	}
	s1 = g.start("s1", s2.GRPCAddr())
	wait.Until(g.t, "s1 is back", func() bool { return s1.cluster.Started() })
	op, _ = of(s1)
	wait.Until(g.t, "the list is made anew", func() bool { return s1.record.Changes().Missing() == 0 })
	if got := list(&sluicev1.ListAuditRequest{}); !slices.Equal(got, all) {
		t.Errorf("after a loss %q, before %q", got, all)
	}
	if ok, _ := verify(op, head); !ok {
		t.Error("after a loss the history does not agree")
	}
	if err := s1.record.Changes().Fill([]audit.Entry{{Index: 2, Actor: "eve"}}); err != nil {
		t.Fatal(err)
	}
	if ok, _ := verify(op, nil); ok {
		t.Error("an entry that the history does not have was not found")
	}
}

// signedAs is a head that says something else, as a server would have signed it.
func signedAs(s *Server, edit func(*sluicev1.AuditHead)) *sluicev1.AuditHead {
	m := s.record.SignHead()
	edit(m)
	m.Signature = base64.StdEncoding.EncodeToString(s.keys.PlanKey().SignHead(record.HeadText(m)))
	return m
}

// An older server could not read from where a word came: it is left out until all can.
func TestMixedClusterTellsNoOrigin(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	g.reads = state.Version4
	s := g.start("s1")
	wait.Until(g.t, "s1 leads", s.leads)
	ctx := identity.WithCaller(context.Background(), identity.Caller{Name: "ann", Roles: []identity.Role{identity.Admin}, TokenID: "t", From: "192.0.2.7", Client: "cli"})
	if _, err := s.IssueToken(ctx, "person", "bob", []string{"viewer"}, 0, "ann"); err != nil {
		t.Fatal(err)
	}
	s.cluster.Note(ctx, "removed", "server", "s9")
	g.stop["s1"]()
	kept, err := history.Open(filepath.Join(g.dir, "s1", "history"))
	if err != nil {
		t.Fatal(err)
	}
	defer kept.Close()
	for e, err := range kept.Read(0) {
		if err != nil {
			t.Fatal(err)
		}
		if v := state.VersionOf(e.Command); v > state.Version4 {
			t.Errorf("entry %d has version %d: %s", e.Index, v, e.Command)
		}
	}
}
