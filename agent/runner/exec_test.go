package runner

import (
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/wait"
)

// visited runs a command in a run's place and returns what it writes and its exit code.
func visited(t *testing.T, r *Runner, id, input string, c shim.Command) (string, int) {
	t.Helper()
	in, feed, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	out, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	v, err := r.Exec(id, c, false, in, write, write)
	in.Close()
	write.Close()
	if err != nil {
		t.Fatalf("%q: %v", c.Argv, err)
	}
	defer v.Close()
	io.WriteString(feed, input)
	feed.Close()
	text, _ := io.ReadAll(out)
	code, err := v.Wait()
	if err != nil {
		t.Fatalf("%q: %v", c.Argv, err)
	}
	return string(text), code
}

// tellPlace is a script that prints a process's namespaces, rights and limits.
const tellPlace = `for n in ipc mnt net pid user uts; do readlink /proc/self/ns/$n; done; grep -E '^(Uid|Gid|Groups|Cap...|NoNewPrivs|Seccomp):' /proc/self/status; cat /proc/self/cgroup; grep -E 'open files|locked memory|core' /proc/self/limits; echo END`

// A visiting command is where the workload is, with all that the workload has and no more.
func TestVisitIsInTheWorkloadsPlace(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	// The workload and the visitor tell the same of themselves.
	s := spec("w1", time.Hour, "sh", "-c", tellPlace+"; exec sleep 600")
	s.Env = []string{"OWN=1", "BOTH=workload"}
	if r.Available().OwnUID {
		s.UID = 61234
	}
	run := start(t, r, s)
	wait.Until(t, "the workload has told", func() bool { return strings.Contains(logOf(t, r, "w1"), "END\n") })
	text, code := visited(t, r, "w1", "a line\n", shim.Command{Argv: []string{"sh", "-c", "read line; echo \"$line $OWN $BOTH\"; " + tellPlace}, Env: []string{"BOTH=visitor"}})
	first, own, _ := strings.Cut(text, "\n")
	if first != "a line 1 visitor" || code != 0 {
		t.Errorf("the visitor has %q and ends with %d", first, code)
	}
	if theirs := logOf(t, r, "w1"); len(strings.Split(own, "\n")) < 15 || own != theirs {
		t.Errorf("the visitor is\n%s\nthe workload\n%s", own, theirs)
	}
	if _, code := visited(t, r, "w1", "", shim.Command{Argv: []string{"sh", "-c", "exit 7"}}); code != 7 {
		t.Errorf("exit code %d", code)
	}
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if v, err := r.Exec("w1", shim.Command{Argv: []string{"/no/such"}}, false, null, null, null); err == nil || !strings.Contains(err.Error(), "/no/such") {
		t.Errorf("a program that is not there: %v, %v", v, err)
	}
	if !run.State.Work.Alive() {
		t.Error("a visit has ended the workload")
	}
}

// Whoever hangs up ends the command with all that it has started, and the end of the workload
// ends it too.
func TestVisitEndsWithItsCallerAndWithTheWorkload(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	start(t, r, spec("w1", time.Hour, "sleep", "600"))
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	for name, hangUp := range map[string]func(*shim.ExecSession){
		"hangs up":         func(v *shim.ExecSession) { v.Close() },
		"signals and goes": func(v *shim.ExecSession) { v.Signal(int(unix.SIGTERM)); v.Close() },
	} {
		out, write, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		v, err := r.Exec("w1", shim.Command{Argv: []string{"sh", "-c", "trap '' HUP; sleep 601 & echo up; wait; sleep 602"}}, false, null, write, null)
		write.Close()
		if err != nil {
			t.Fatal(err)
		}
		up := make([]byte, 3)
		if _, err := io.ReadFull(out, up); err != nil {
			t.Fatal(err)
		}
		hangUp(v)
		out.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := out.Read(up); err != io.EOF { // all that held it are gone
			t.Errorf("%s: %v", name, err)
		}
		out.Close()
	}
	v, err := r.Exec("w1", shim.Command{Argv: []string{"sleep", "603"}}, false, null, null, null)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	if err := r.Stop("w1", unix.SIGTERM, 0); err != nil {
		t.Fatal(err)
	}
	if e := end(t, r); e.Exit.Strays != 0 {
		t.Errorf("a visitor counts as a stray: %+v", e.Exit)
	}
	if code, err := v.Wait(); err == nil && code != 128+int(unix.SIGKILL) {
		t.Errorf("the visitor ends with %d", code)
	}
	if _, err := r.Exec("w1", shim.Command{Argv: []string{"true"}}, false, null, null, null); err == nil {
		t.Error("a workload that has ended is visited")
	}
}

// A signal goes to who handles it, and where nobody does to all.
func TestSignalReachesWhoHandlesIt(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	start(t, r, spec("w1", time.Hour, "sh", "-c", "(trap 'echo child' USR1; echo up; while :; do sleep 0.02; done) & wait; echo over"))
	wait.Until(t, "the child is up", func() bool { return strings.Contains(logOf(t, r, "w1"), "up\n") })
	got, err := r.Signal("w1", unix.SIGUSR1, false)
	if err != nil || got.Reached != 1 || got.Ask != nil {
		t.Errorf("%+v, %v", got, err)
	}
	wait.Until(t, "the child has heard", func() bool { return strings.Contains(logOf(t, r, "w1"), "child\n") })
	if got, err := r.Signal("w1", unix.SIGUSR1, true); err == nil {
		t.Errorf("a step of a program without steps: %+v", got)
	}
	if got, err = r.Signal("w1", unix.SIGKILL, false); err != nil || got.Reached < 2 {
		t.Errorf("KILL: %+v, %v", got, err)
	}
	if e := end(t, r); e.Exit.Code != 137 || e.Exit.Cause != shim.CauseSelf {
		t.Errorf("end %+v", e)
	}
	if argv := scriptCommand(shim.Spec{Argv: []string{"/bin/sluice", "slurm", "batch", "--"}}, "signal"); !slices.Equal(argv, []string{"/bin/sluice", "slurm", "signal"}) {
		t.Errorf("a script is asked by %q", argv)
	}
}

// In a container the runtime starts the command, with the container's own files, account and
// environment.
func TestVisitInAContainer(t *testing.T) {
	r, image := containers(t, Config{})
	s := inImage(image, "echo up; while :; do sleep 0.1; done")
	s.UID, s.Env = 1_900_000_042, []string{"ONLY=this"}
	start(t, r, s)
	wait.Until(t, "the container is up", func() bool { return strings.Contains(logOf(t, r, "w1"), "up\n") })
	text, code := visited(t, r, "w1", "a line\n", shim.Command{Argv: []string{"sh", "-c", "read line; echo \"$line $FROM $ONLY $MORE\"; id -u; [ -e /etc/shadow ] && echo host is seen; exit 5"}, Env: []string{"MORE=too"}})
	if text != "a line image this too\n1900000042\n" || code != 5 {
		t.Errorf("%q and exit code %d", text, code)
	}
}
