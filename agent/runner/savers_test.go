package runner

import (
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/wait"
)

// The trainer saves and exits 0. It needs its loader for that, and its script must not go on.
func TestSIGTERMSparesLoaderAndShell(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	const trainer = `sleep 1000 & trap "sleep 0.1; kill -0 $! && echo saved; exit 0" TERM; echo ready; wait`
	// Under another name a shell counts as a program.
	s := spec("w1", time.Hour, "sh", "-c", `ln -s /bin/sh trainer; ./trainer -c "$0"; echo published`, trainer)
	s.Signal, s.Grace, s.Progress = unix.SIGTERM, time.Hour, filepath.Join(t.TempDir(), "progress")
	start(t, r, s)
	wait.Until(t, "the trap is set", func() bool { return logOf(t, r, "w1") != "" })
	if err := r.Stop("w1", 0, -1); err != nil {
		t.Fatal(err)
	}
	e := end(t, r)
	if got, want := logOf(t, r, "w1"), "ready\nsaved\n"; got != want || e.Exit.Killed {
		t.Errorf("got %q, killed %t; want %q", got, e.Exit.Killed, want)
	}
}
