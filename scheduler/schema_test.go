package scheduler

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// While one voter is of an older program, what it could not read is refused, on
// every server. Once it is upgraded a person may raise the version, after a backup;
// then the same is taken, and no older server is taken in any more.
func TestNewCommandsWaitForTheOldestServer(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	ctx := t.Context()
	g.reads = 4
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	g.reads = 0
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "s2 is announced", s2.announced)
	g.elect(s2, s1)

	remove := state.Command{Actor: "test", Remove: &state.NodeRemoved{Node: "n1"}}
	for _, s := range []*Server{s1, s2} {
		_, _, err := s.Propose(ctx, remove)
		if workload.KindOf(err) != workload.Unavailable || !strings.Contains(err.Error(), "version 10") {
			t.Fatalf("a command that server s1 cannot read, through %s: %v", s.conf.ID, err)
		}
	}
	waitsForS1 := func() bool {
		_, _, err := s2.Propose(ctx, remove)
		return strings.Contains(err.Error(), "waiting for server s1")
	}
	wait.Until(g.t, "s2 says whom it waits for", waitsForS1)
	index, _, err := s2.Propose(ctx, state.Command{Actor: "test", Cancel: &state.JobCancelled{Job: 99}})
	if workload.KindOf(err) != workload.NotFound || index == 0 {
		t.Errorf("a command that all can read: entry %d, %v", index, err)
	}

	raise := func(without bool) error {
		_, err := s2.raiseCommands(ctx, &sluicev1.RaiseCommandsRequest{WithoutBackup: without})
		return err
	}
	if err := raise(true); workload.KindOf(err) != workload.Conflict || !strings.Contains(err.Error(), "s1") {
		t.Errorf("raised beside an older server: %v", err)
	}
	// A busy machine lets a question to s1 time out, and s2 then knows neither its version nor
	// its backup.
	raiseHeard := func() (err error) {
		backedUp := s1.described().Backups.NewestMs != 0
		wait.Until(g.t, "s1 answers", func() bool {
			if err = again(func() error { return raise(false) }); err == nil {
				return true
			}
			unheard := strings.Contains(err.Error(), "does not answer") || backedUp && strings.Contains(err.Error(), "no backup")
			return !unheard
		})
		return err
	}
	g.stop["s1"]()
	s1 = g.start("s1") // it is upgraded
	wait.Until(g.t, "s1 is back", func() bool { return s1.announced() && s1.cluster.Started() })
	g.elect(s2, s1)
	wait.Until(g.t, "nobody holds the cluster back", func() bool { return !waitsForS1() })
	if _, _, err := s1.Propose(ctx, remove); !strings.Contains(workload.NextOf(err), "sluice cluster raise") {
		t.Errorf("before anybody has raised the version: %v, next: %s", err, workload.NextOf(err))
	}
	if err := raiseHeard(); workload.KindOf(err) != workload.Conflict || !strings.Contains(err.Error(), "no backup") {
		t.Errorf("raised without a backup: %v", err)
	}
	s1.record.NoteBackup(s2.machine.View().Index) // another than the leader may have taken it
	if err := again(func() error {
		_, err := s2.IssueToken(ctx, "person", "ann", []string{"viewer"}, 0, "bob")
		return err
	}); workload.KindOf(err) != workload.Unavailable && err != nil {
		t.Fatal(err)
	}
	if err := raiseHeard(); workload.KindOf(err) != workload.Conflict || !strings.Contains(err.Error(), "older than the last change") {
		t.Errorf("raised with a backup that lacks a change: %v", err)
	}
	s1.record.NoteBackup(s2.machine.View().Index)
	if err := raiseHeard(); err != nil {
		t.Fatal(err)
	}
	wait.Until(g.t, "the version rises on both", func() bool {
		return s1.machine.View().Agreed() == state.SchemaVersion && s2.machine.View().Agreed() == state.SchemaVersion
	})
	if err := again(func() error { _, _, err := s1.Propose(ctx, remove); return err }); workload.KindOf(err) != workload.NotFound {
		t.Errorf("after the upgrade: %v", err)
	}

	g.reads = 1
	s3 := g.start("s3", s2.GRPCAddr())
	err = nil
	wait.Until(g.t, "s3 is answered", func() bool {
		conn, e := s3.cluster.Dial(s2.GRPCAddr())
		if e != nil {
			t.Fatal(e)
		}
		_, err = sluicev1.NewPeerClient(conn).Join(ctx, &sluicev1.JoinRequest{Id: "s3", RaftAddress: s3.cluster.RaftAddress(), Schema: s3.described().Schema})
		return workload.KindOf(wire.FromStatus(err)) == workload.Conflict
	})
	if !strings.Contains(err.Error(), "supports cluster versions up to 1") || len(s2.cluster.Servers()) != 2 {
		t.Errorf("an older server asks to join: %v", err)
	}
}
