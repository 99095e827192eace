package scheduler

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// A server that joins when most of the log has been folded away gets its state
// as a snapshot and the history from the others, and can then recompute all.
func TestJoinerBySnapshotHasWholeHistory(t *testing.T) {
	testenv.LongOnly(t, "four servers replicate 18 MiB of log")
	t.Parallel()
	g := newTestGroup(t)
	ctx := t.Context()
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	grow := func(s *Server, n int) {
		t.Helper()
		for i := range n {
			if err := again(func() error {
				_, err := s.IssueToken(ctx, "person", fmt.Sprintf("p%d", i), []string{"viewer"}, 0, "test")
				return err
			}); err != nil {
				t.Fatal(err)
			}
		}
	}
	// One joins through the leader, the next through a follower.
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "s2 is announced", s2.announced)
	s3 := g.start("s3", s2.GRPCAddr())
	wait.Until(g.t, "s3 is announced", s3.announced)
	grow(s2, 100)
	// The log lets go of what a snapshot holds by whole files of 16 MiB only: it
	// takes that much for the beginning to be gone.
	bulk := strings.Repeat("# refused, and recorded all the same\n", 2<<20/37)
	for i := range 9 {
		spec := workload.Spec{Name: "bulk", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}
		request := state.NewRequestID(part.Wall(), fmt.Sprint(i))
		err := again(func() error {
			_, _, err := s1.Propose(ctx, state.Command{Actor: "test", Request: request, Submit: &state.JobSubmitted{Spec: spec, YAML: bulk}})
			return err
		})
		if workload.KindOf(err) != workload.Invalid {
			t.Fatalf("a job for no device: %v", err)
		}
	}
	grow(s3, 20)
	var restored watchFor
	g.log = slog.New(slog.NewTextHandler(&restored, &slog.HandlerOptions{Level: slog.LevelDebug}))
	s4 := g.start("s4", s3.GRPCAddr())
	wait.Until(g.t, "s4 is announced", s4.announced)
	if !restored.seen.Load() {
		t.Error("s4 was given no snapshot: the test shows nothing")
	}
	wait.Until(g.t, "s4 has the whole history", func() bool { return s4.described().HistoryComplete })
	v, err := s4.record.VerifyHistory(ctx)
	if err != nil || !v.OK || v.Entries < 130 {
		t.Fatalf("server s4: %+v, %v", v, err)
	}

	// One letter of who did something changes neither state nor accounts.
	files, err := filepath.Glob(filepath.Join(g.dir, "s4", "history", "*"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	forged := bytes.Replace(text, []byte(`"actor":"test"`), []byte(`"actor":"tess"`), 1)
	if bytes.Equal(forged, text) {
		t.Fatalf("nobody is named in %s", files[0])
	}
	if err := os.WriteFile(files[0], forged, 0o600); err != nil {
		t.Fatal(err)
	}
	at := fmt.Sprintf("history/%s:%d: ", filepath.Base(files[0]), 1+bytes.Count(text[:bytes.Index(forged, []byte("tess"))], []byte("\n")))
	if v, err = s4.record.VerifyHistory(ctx); err != nil || v.OK || !strings.HasPrefix(v.Text, at) {
		t.Errorf("a forged line of %s: %+v, %v", at, v, err)
	}
}

// watchFor reads a server's log for Raft's word that a snapshot came.
type watchFor struct{ seen atomic.Bool }

func (w *watchFor) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("Installed remote snapshot")) {
		w.seen.Store(true)
	}
	return len(line), nil
}
