package runner

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// Which ways of containment a limit is tried with: the strongest, which may be
// version 2, and version 1 where the machine has it.
var limited = func() []string {
	if _, err := os.Stat("/sys/fs/cgroup/memory"); err != nil {
		return []string{""}
	}
	return []string{"", shim.ContainFreezer, shim.ContainGroup}
}()

// hungry grows until it is ended.
var hungry = []string{"tail", "/dev/zero"}

// A job beyond its memory is ended by the kernel and says so; one that ends with
// the same code for another reason does not.
func TestMemoryLimitIsToldFromACrash(t *testing.T) {
	t.Parallel()
	for _, contain := range limited {
		r := newRunner(t, t.TempDir(), contain)
		need(t, r, "a memory limit", r.Available().MemoryLimit)
		for _, c := range []struct {
			name string
			argv []string
			oom  bool
		}{
			{"itself", hungry, true},
			// What is left would wait for what is gone.
			{"a child", []string{"/bin/sh", "-c", "tail /dev/zero & sleep 3600"}, true},
			{"killed", []string{"/bin/sh", "-c", "kill -9 $$"}, false},
		} {
			s := spec("w-"+strings.ReplaceAll(c.name, " ", "-"), time.Hour, c.argv...)
			s.Memory = 64 << 20
			run := start(t, r, s)
			e := end(t, r)
			if e.Exit.Code != 137 || e.Exit.Cause != shim.CauseSelf || e.Exit.OOMKills > 0 != c.oom || e.Exit.MemoryLimit != s.Memory {
				t.Errorf("%q %s: ended %+v", contain, c.name, e.Exit)
			}
			gone(t, run)
		}
	}
}

// Below its limit a job has the memory that it was given, and no more is taken
// for a limit of the next.
func TestMemoryBelowTheLimitIsLeftAlone(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	need(t, r, "a memory limit", r.Available().MemoryLimit)
	s := spec("w1", time.Hour, "/bin/sh", "-c", "head -c 20000000 /dev/zero | tail -c 10000000 >/dev/null")
	s.Memory = 64 << 20
	start(t, r, s)
	if e := end(t, r); e.Exit.Code != 0 || e.Exit.OOMKills != 0 {
		t.Errorf("ended %+v", e.Exit)
	}
}

func TestProcessorsAreBounded(t *testing.T) {
	t.Parallel()
	for _, contain := range limited {
		r := newRunner(t, t.TempDir(), contain)
		need(t, r, "a limit of processors", r.Available().CPULimit)
		s := spec("w1", time.Hour, "/bin/sh", "-c", "while :; do :; done")
		s.CPUs = 20
		run := start(t, r, s)
		dir := holds(t, run, "cpu.max", "cpu.cfs_quota_us")
		if dir == "" {
			t.Fatalf("%q: it is in no cgroup with a limit of processors", contain)
		}
		wait.Until(t, fmt.Sprintf("%q throttles a busy loop", contain), func() bool { return figure(t, dir, "cpu.stat", "nr_throttled") > 0 })
		if err := r.Stop("w1", unix.SIGKILL, 0); err != nil {
			t.Fatal(err)
		}
		end(t, r)
		gone(t, run)
	}
}

func TestProcessesAreBounded(t *testing.T) {
	t.Parallel()
	for _, contain := range limited {
		r := newRunner(t, t.TempDir(), contain)
		need(t, r, "a limit of processes", r.Available().PIDLimit)
		s := spec("w1", time.Hour, "sleep", "3600")
		s.Profile = workload.ProfileStrict
		run := start(t, r, s)
		dir := holds(t, run, "pids.max")
		if dir == "" {
			t.Fatalf("%q: it is in no cgroup with a limit of processes", contain)
		}
		if data, err := os.ReadFile(filepath.Join(dir, "pids.max")); err != nil || strings.TrimSpace(string(data)) != "4096" {
			t.Errorf("%q: pids.max is %q, %v", contain, data, err)
		}
		if err := r.Stop("w1", unix.SIGKILL, 0); err != nil {
			t.Fatal(err)
		}
		end(t, r)
		gone(t, run)
	}
}

// The node of a neighbour's GPU cannot be opened by any name, also under a
// profile that hides nothing and keeps every right.
func TestNeighboursGPUIsDeniedByNumber(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("device nodes are made by root")
	}
	dev := t.TempDir()
	for name, minor := range map[string]uint32{"nvidia0": 9, "nvidia1": 8} { // urandom and random: harmless, and there
		if err := unix.Mknod(filepath.Join(dev, name), unix.S_IFCHR|0o666, int(unix.Mkdev(1, minor))); err != nil {
			t.Skipf("no device nodes here: %v", err)
		}
	}
	for _, contain := range limited[:min(2, len(limited))] {
		r := newRunnerWith(t, Config{Root: t.TempDir(), Contain: contain, Dev: dev})
		need(t, r, "device rules", r.Available().DeviceRules)
		s := under(workload.ProfileOpen)
		s.Access.Foreign = []string{filepath.Join(dev, "nvidia1")}
		own, other := "open@"+filepath.Join(dev, "nvidia0"), "open@"+filepath.Join(dev, "nvidia1")
		got := tryOut(t, r, s, own, other, "open@/dev/random", "open@/dev/null")
		allowed(t, got, own, "open@/dev/null")
		for _, w := range []string{other, "open@/dev/random"} {
			if got[w] != unix.EPERM.Error() {
				t.Errorf("%q: %s: %q, want EPERM", contain, w, got[w])
			}
		}
	}
}

// What a node cannot bound is said, and the job runs.
func TestLimitsThatDoNotHoldAreTold(t *testing.T) {
	t.Parallel()
	a := surveyed()
	a.MemoryLimit, a.CPULimit, a.PIDLimit, a.DeviceRules = false, false, false, false
	r := newRunnerWith(t, Config{Root: t.TempDir(), Available: &a})
	s := spec("w1", time.Hour, "/bin/true")
	s.CPUs, s.Memory = 1000, 64<<20
	if lack := r.Lacks(s); !strings.Contains(lack, "processors and memory") {
		t.Errorf("lacks %q", lack)
	}
	if text := a.String(); !strings.Contains(text, "not: ") || !strings.Contains(text, "memory limit") {
		t.Errorf("the node says %q", text)
	}
	start(t, r, s)
	if e := end(t, r); e.Exit.Code != 0 {
		t.Errorf("ended %+v", e.Exit)
	}
}

// A shim that is told to set a limit and cannot starts nothing.
func TestLimitThatCannotBeSetFailsTheStart(t *testing.T) {
	t.Parallel()
	a := surveyed()
	need(t, newRunner(t, t.TempDir(), ""), "a limit of processors", a.CPULimit)
	r := newRunnerWith(t, Config{Root: t.TempDir(), Available: &a})
	s := spec("w1", time.Hour, "/bin/true")
	s.CPUs = 1 << 50 // beyond what the kernel takes
	if _, err := r.Start(t.Context(), s); err == nil || !strings.Contains(err.Error(), "limit of processors") {
		t.Errorf("started with %v", err)
	}
}

// cgroups are those that hold a run.
func cgroups(run Run) []string {
	return slices.DeleteFunc(append([]string{run.State.Cgroup}, run.State.Limits...), func(s string) bool { return s == "" })
}

// holds finds the cgroup of a run that has one of some files, and checks that the workload
// is in it and its shim is not.
func holds(t *testing.T, run Run, files ...string) string {
	t.Helper()
	for _, dir := range cgroups(run) {
		if !slices.ContainsFunc(files, func(f string) bool { _, err := os.Stat(filepath.Join(dir, f)); return err == nil }) {
			continue
		}
		data, err := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
		if err != nil {
			t.Fatal(err)
		}
		in := strings.Fields(string(data))
		if !slices.Contains(in, strconv.Itoa(run.State.Work.PID)) || slices.Contains(in, strconv.Itoa(run.State.Shim.PID)) {
			t.Errorf("%s holds %v, the workload is %d and its shim %d", dir, in, run.State.Work.PID, run.State.Shim.PID)
		}
		return dir
	}
	return ""
}

func figure(t *testing.T, dir, file, name string) int64 {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, file))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		if f := strings.Fields(line); len(f) == 2 && f[0] == name {
			n, err := strconv.ParseInt(f[1], 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
	}
	return 0
}

// gone checks that no cgroup of a run was left behind.
func gone(t *testing.T, run Run) {
	t.Helper()
	for _, dir := range cgroups(run) {
		if _, err := os.Stat(dir); err == nil {
			t.Errorf("%s was left", dir)
		}
	}
}
