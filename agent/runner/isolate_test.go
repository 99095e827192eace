package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// tryOut runs the prying program under a profile and returns what it found, by
// attempt.
func tryOut(t *testing.T, r *Runner, s Spec, what ...string) map[string]string {
	t.Helper()
	s.ID = fmt.Sprintf("p%d", time.Now().UnixNano())
	// What asks to be traced stops at its next signal: Go's own, when it has run for long.
	s.Argv, s.Env = append([]string{os.Args[0], "pry"}, what...), append(s.Env, quickExit, "GODEBUG=asyncpreemptoff=1")
	start(t, r, s)
	e := end(t, r)
	got := map[string]string{}
	text := logOf(t, r, s.ID)
	for line := range strings.Lines(text) {
		if k, v, ok := strings.Cut(strings.TrimSpace(line), ": "); ok {
			got[k] = v
		}
	}
	if e.Exit.Code != 0 || len(got) < len(what) {
		t.Fatalf("ended %+v after %q", e.Exit, text)
	}
	return got
}

func refused(t *testing.T, got map[string]string, what ...string) {
	t.Helper()
	for _, w := range what {
		if got[w] == "ok" || got[w] == "" {
			t.Errorf("%s: %q, want it refused", w, got[w])
		}
	}
}

func allowed(t *testing.T, got map[string]string, what ...string) {
	t.Helper()
	for _, w := range what {
		if got[w] != "ok" {
			t.Errorf("%s: %q, want it allowed", w, got[w])
		}
	}
}

// need skips where a part does not work on this machine, and says which.
func need(t *testing.T, r *Runner, what string, ok bool) {
	t.Helper()
	if !ok {
		t.Skipf("%s does not work here: %s", what, r.Available())
	}
}

func under(profile workload.Profile) Spec {
	s := spec("", time.Hour, "x")
	s.Profile = profile
	return s
}

func TestSystemCallsAreRefusedByProfile(t *testing.T) {
	r := newRunner(t, t.TempDir(), "")
	need(t, r, "seccomp", r.Available().Seccomp)
	bad := []string{"mount", "unshare", "bpf", "keyctl", "io_uring", "clone3", "unknown", "x32", "vsock", "packet"}
	good := []string{"inet", "fork", "loopback"}
	got := tryOut(t, r, under(workload.ProfileTraining), append(append(slices.Clone(bad), good...), "ptrace")...)
	refused(t, got, bad...)
	// By the filter, and not for want of something else.
	for _, w := range []string{"unshare", "keyctl", "vsock"} {
		if got[w] != unix.EPERM.Error() {
			t.Errorf("%s: %q", w, got[w])
		}
	}
	for _, w := range []string{"io_uring", "clone3", "unknown", "x32"} {
		if got[w] != unix.ENOSYS.Error() {
			t.Errorf("%s: %q", w, got[w])
		}
	}
	allowed(t, got, append(good, "ptrace")...)
	got = tryOut(t, r, under(workload.ProfileStrict), append(append(slices.Clone(bad), "fork", "inet"), "ptrace")...)
	refused(t, got, append(bad, "ptrace")...)
	allowed(t, got, "inet", "fork")
	got = tryOut(t, r, under(workload.ProfileOpen), "clone3", "fork")
	if got["clone3"] == unix.ENOSYS.Error() {
		t.Error("profile open filters system calls")
	}
}

func TestRightsAreGivenUp(t *testing.T) {
	r := newRunner(t, t.TempDir(), "")
	need(t, r, "dropping capabilities", r.Available().NoCaps)
	for _, p := range []workload.Profile{workload.ProfileTraining, workload.ProfileStrict} {
		got := tryOut(t, r, under(p), "status@CapEff", "status@CapPrm", "status@CapBnd", "status@CapAmb", "status@NoNewPrivs", "limit@core", "mknod@"+filepath.Join("/tmp", "node"))
		for _, set := range []string{"CapEff", "CapPrm", "CapBnd", "CapAmb"} {
			if v := got["status@"+set]; strings.Trim(v, "0") != "" {
				t.Errorf("%s: %s is %s", p, set, v)
			}
		}
		if got["status@NoNewPrivs"] != "1" || got["limit@core"] != "0" {
			t.Errorf("%s: %v", p, got)
		}
		refused(t, got, "mknod@/tmp/node")
	}
}

func TestWorkloadSeesOnlyItsOwnProcesses(t *testing.T) {
	r := newRunner(t, t.TempDir(), "")
	need(t, r, "a pid namespace", r.Available().PIDs)
	got := tryOut(t, r, under(workload.ProfileTraining), "processes", fmt.Sprintf("signal@%d", os.Getpid()))
	if got["processes"] != "2" { // its shim and itself
		t.Errorf("%s processes are seen", got["processes"])
	}
	refused(t, got, fmt.Sprintf("signal@%d", os.Getpid()))
}

func TestSignalsStayInsideWithoutNamespaces(t *testing.T) {
	a := surveyed()
	if a.Landlock < 6 {
		t.Skip("landlock here does not confine signals")
	}
	a.PIDs, a.Mounts = false, false
	r := newRunnerWith(t, Config{Root: t.TempDir(), Available: &a})
	got := tryOut(t, r, under(workload.ProfileTraining), fmt.Sprintf("signal@%d", os.Getpid()), "fork")
	refused(t, got, fmt.Sprintf("signal@%d", os.Getpid()))
	allowed(t, got, "fork")
}

func TestMinerReadsAndWritesOnlyWhatItNeeds(t *testing.T) {
	r := newRunner(t, t.TempDir(), "")
	need(t, r, "landlock", r.Available().Landlock > 0)
	home := filepath.Join(os.Getenv("HOME"), ".bashrc")
	// The test keeps each port from other programs, and the miner uses it at another address.
	port := func() int {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return l.Addr().(*net.TCPAddr).Port
	}
	api, other := port(), port()
	s := under(workload.ProfileStrict)
	s.Listen = []int{api}
	is, not := fmt.Sprintf("listen@127.0.78.1:%d", api), fmt.Sprintf("listen@127.0.78.1:%d", other)
	got := tryOut(t, r, s, "list@/", "list@/home", "list@/var/log", "write@/etc/x", "write@/usr/x", "write@here", "write@/tmp/sluice-pry", "write@/dev/shm/sluice-pry", "read@/etc/hostname", "read@"+home, is, not)
	refused(t, got, "list@/", "list@/home", "list@/var/log", "write@/etc/x", "write@/usr/x", "read@"+home)
	allowed(t, got, "write@here", "write@/tmp/sluice-pry", "write@/dev/shm/sluice-pry", "read@/etc/hostname", is)
	if r.Available().Landlock >= 4 {
		refused(t, got, not)
	}
	// A training job reads and writes what its account may.
	got = tryOut(t, r, under(workload.ProfileTraining), "list@/", "list@/var/log", is, not)
	allowed(t, got, "list@/", "list@/var/log", is, not)
}

// A path is opened because a document names it, and not because it stands in an
// environment that nobody wrote for this workload.
func TestOnlyWhatADocumentNamesIsOpened(t *testing.T) {
	secretIn := func(dir string) string {
		file := filepath.Join(dir, "wallet")
		if err := os.WriteFile(file, []byte("secret"), 0o644); err != nil {
			t.Fatal(err)
		}
		return "read@" + file
	}
	carried, written, argument, shell := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
	closed, named, passed, submitted := secretIn(carried), secretIn(written), secretIn(argument), secretIn(shell)
	root := t.TempDir()
	for _, name := range []string{"HOME", "TMPDIR", "XDG_CONFIG_HOME", "XDG_RUNTIME_DIR", "SSH_AUTH_SOCK", "PATH"} {
		t.Setenv(name, carried)
	}
	r := newRunner(t, root, "")
	need(t, r, "landlock", r.Available().Landlock > 0)
	need(t, r, "a mount namespace", r.Available().Mounts) // the test's directories lie in /tmp, which is private by it
	s := under(workload.ProfileStrict)
	s.Env = []string{"DATA=/nowhere:" + written}
	got := tryOut(t, r, s, closed, named, passed, "shell@: --data="+argument, "shell@echo > \"$HOME/cache\"")
	refused(t, got, closed)
	allowed(t, got, named, passed, "shell@echo > \"$HOME/cache\"")

	// sbatch sends the variables of a shell along, of which one tells so.
	s.Env = []string{slurm.VarPath + "=/usr/bin:" + shell, "XDG_CONFIG_HOME=" + shell}
	s.Dir = written
	got = tryOut(t, r, s, submitted, named)
	refused(t, got, submitted)
	allowed(t, got, named)

	// The home of a service's account is often where the agent keeps its keys.
	r = newRunnerWith(t, Config{Root: filepath.Join(carried, "runs"), Hide: []string{carried}})
	got = tryOut(t, r, under(workload.ProfileTraining), closed, "shell@echo > \"$HOME/cache\"")
	refused(t, got, closed)
	allowed(t, got, "shell@echo > \"$HOME/cache\"")
}

// A node that still has Slurm's own tools shows ours in their place to batch scripts,
// whatever these do to their PATH, and to nobody else.
func TestSlurmOfTheNodeStandsBack(t *testing.T) {
	dir := t.TempDir()
	tool, other := filepath.Join(dir, slurm.Tools[1]), filepath.Join(dir, "wrapper")
	for _, file := range []string{tool, other} {
		if err := os.WriteFile(file, []byte("#!/bin/sh\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(other, filepath.Join(dir, slurm.Tools[0])); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	r := newRunner(t, t.TempDir(), "")
	need(t, r, "a mount namespace", r.Available().Mounts)
	ours, theirs, same := "shell@cmp -s "+tool+" "+os.Args[0], "shell@[ $(wc -c < "+tool+") = 10 ]", "shell@[ $(wc -c < "+other+") = 10 ]"
	s := under(workload.ProfileTraining)
	allowed(t, tryOut(t, r, s, theirs, same), theirs, same)
	s.Env = []string{slurm.VarScript + "=#!/bin/sh"}
	allowed(t, tryOut(t, r, s, ours, same), ours, same)
}

func TestPrivateTmpAndHiddenDirectories(t *testing.T) {
	hidden := t.TempDir()
	root := filepath.Join(hidden, "agent", "runs")
	secret := filepath.Join(hidden, "agent", "key")
	if err := os.MkdirAll(root, 0o711); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(secret, []byte("secret"), 0o644); err != nil {
		t.Fatal(err)
	}
	outside := filepath.Join("/tmp", fmt.Sprintf("sluice-outside-%d", os.Getpid()))
	if err := os.WriteFile(outside, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	made := outside + "-new" // in the machine's /tmp by the training profile under the agent's own account
	t.Cleanup(func() { os.Remove(outside); os.Remove(made) })
	r := newRunnerWith(t, Config{Root: root, Hide: []string{filepath.Join(hidden, "agent")}})
	need(t, r, "a mount namespace", r.Available().Mounts)
	checkpoint := filepath.Join(hidden, "agent", "checkpoints", "job-1", "epoch-5")
	if err := os.MkdirAll(checkpoint, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, keep := range [][]string{nil, {hidden}} { // what is kept may have what is hidden in it
		for _, p := range []workload.Profile{workload.ProfileTraining, workload.ProfileStrict} {
			s := under(p)
			s.Checkpoints, s.Keep = checkpoint, keep
			// Named by no argument: what a command line names stays visible.
			got := tryOut(t, r, s, "shell@cat "+secret, "shell@ls "+root+"/*/spec.json", "write@here", "shell@echo > "+checkpoint+"/saved", "shell@cat "+outside, "shell@echo > "+made)
			refused(t, got, "shell@cat "+secret, "shell@ls "+root+"/*/spec.json")
			allowed(t, got, "write@here", "shell@echo > "+checkpoint+"/saved", "shell@echo > "+made)
			if p == workload.ProfileStrict {
				refused(t, got, "shell@cat "+outside)
			}
			if _, err := os.Stat(filepath.Join(checkpoint, "saved")); err != nil {
				t.Error(err)
			}
			os.Remove(filepath.Join(checkpoint, "saved"))
		}
	}
}

func TestOnlyAssignedGPUNodesOpen(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dev := t.TempDir()
	for i, minor := range []int{8, 11, 3} { // random, kmsg, null: the first two are denied by number, whatever they are called
		if err := unix.Mknod(filepath.Join(dev, fmt.Sprintf("nvidia%d", i)), unix.S_IFCHR|0o666, 1<<8|minor); err != nil {
			t.Skipf("no device node can be made: %v", err)
		}
	}
	if err := unix.Mknod(filepath.Join(dev, "nvidiactl"), unix.S_IFCHR|0o666, 1<<8|3); err != nil {
		t.Fatal(err)
	}
	r := newRunnerWith(t, Config{Root: t.TempDir(), Dev: dev})
	need(t, r, "a mount namespace", r.Available().Mounts)
	s := under(workload.ProfileTraining)
	s.Access.Foreign = []string{filepath.Join(dev, "nvidia0"), filepath.Join(dev, "nvidia1")}
	node := func(n string) string { return "open@" + filepath.Join(dev, n) }
	got := tryOut(t, r, s, node("nvidia0"), node("nvidia1"), node("nvidia2"), node("nvidiactl"))
	refused(t, got, node("nvidia0"), node("nvidia1"))
	allowed(t, got, node("nvidia2"), node("nvidiactl"))
	a := r.Available()
	if got, want := got[node("nvidia0")], unix.EPERM.Error(); a.DeviceRules && got != want {
		t.Errorf("got %q, want the cgroup's %q", got, want)
	}
	a.DeviceRules = false
	r = newRunnerWith(t, Config{Root: t.TempDir(), Dev: dev, Available: &a})
	refused(t, tryOut(t, r, s, node("nvidia0")), node("nvidia0"))
}

func TestSealedJobHasNoNetwork(t *testing.T) {
	r := newRunner(t, t.TempDir(), "")
	need(t, r, "a network namespace", r.Available().Net)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	out := "dial@" + l.Addr().String()
	got := tryOut(t, r, under(workload.ProfileSealed), out, "loopback")
	refused(t, got, out)
	allowed(t, got, "loopback")
	allowed(t, tryOut(t, r, under(workload.ProfileTraining), out), out)
}

func TestAccountOfItsOwn(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	// The test's own directories are closed to others, as is that of the binary.
	root, err := os.MkdirTemp("/var", "sluice-test-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	os.Chmod(root, 0o711)
	binary := filepath.Join(root, "pry")
	data, err := os.ReadFile(os.Args[0])
	if err == nil {
		err = os.WriteFile(binary, data, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	r := newRunnerWith(t, Config{Root: filepath.Join(root, "runs")})
	for _, p := range []workload.Profile{workload.ProfileTraining, workload.ProfileStrict} {
		s := under(p)
		s.ID, s.UID = "own-"+string(p), 1_900_000_007
		s.Checkpoints = folderIn(t, root, 0o777)
		s.Env = []string{quickExit}
		s.Argv = []string{binary, "pry", "ids", "write@here", "write@" + filepath.Join(s.Checkpoints, "saved"), "write@/tmp/sluice-pry", "read@/etc/shadow", "setuid"}
		start(t, r, s)
		end(t, r)
		got := logOf(t, r, s.ID)
		for _, want := range []string{"ids: 1900000007:1900000007\n", "write@here: ok\n", "saved: ok\n", "write@/tmp/sluice-pry: ok\n"} {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %q in\n%s", p, want, got)
			}
		}
		if strings.Contains(got, "shadow: ok") || strings.Contains(got, "setuid: ok") {
			t.Errorf("%s: root's rights are left:\n%s", p, got)
		}
	}
}

// Without any right a user namespace gives an agent the same isolation, where
// the machine allows those; without that it starts workloads with what is left.
func TestSurveyWithoutRights(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("the other tests already run without rights")
	}
	root, err := os.MkdirTemp("/var", "sluice-test-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	os.Chmod(root, 0o711)
	binary := filepath.Join(root, "runner.test")
	data, err := os.ReadFile(os.Args[0])
	if err == nil {
		err = os.WriteFile(binary, data, 0o755)
	}
	work := filepath.Join(root, "work")
	if err == nil {
		err = errors.Join(os.Mkdir(work, 0o700), os.Chown(work, 65534, 65534))
	}
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(binary, "plain-agent", work)
	cmd.Env = []string{"HOME=" + work}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var got struct {
		Available         shim.Available
		Log, Job, Visitor string
	}
	if err := json.Unmarshal(out, &got); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Logf("without rights: %s (%s)", got.Available, got.Available.Note)
	if got.Available.OwnUID {
		t.Error("an agent without rights believes that it can change accounts")
	}
	if !strings.Contains(got.Log, "ids: 65534:65534\n") || !strings.Contains(got.Log, "write@here: ok\n") || !strings.Contains(got.Log, "mount: operation not permitted\n") {
		t.Errorf("the workload: %s", got.Log)
	}
	if got.Available.PIDs && !strings.Contains(got.Log, "processes: 2\n") {
		t.Errorf("the workload: %s", got.Log)
	}
	if got.Visitor != got.Job {
		t.Errorf("the visitor is\n%s\nthe job\n%s", got.Visitor, got.Job)
	}
}

// plainAgent runs one workload, visits another, and prints what works and what they wrote.
func plainAgent(root string) int {
	r, err := New(Config{Root: filepath.Join(root, "runs"), Shim: []string{os.Args[0], "shim"}})
	if err != nil {
		fmt.Println(err)
		return 1
	}
	s := under(workload.ProfileTraining)
	s.ID, s.Argv = "w1", []string{os.Args[0], "pry", "ids", "processes", "mount", "write@here"}
	if _, err = r.Start(context.Background(), s); err != nil {
		fmt.Println(err)
		return 1
	}
	<-r.Ends()
	buf := make([]byte, 1<<16)
	n, _, _ := shim.ReadLog(r.Dir("w1"), 0, buf)
	job, visitor, err := places(r)
	if err != nil {
		fmt.Println(err)
		return 1
	}
	json.NewEncoder(os.Stdout).Encode(map[string]any{"Available": r.Available(), "Log": string(buf[:n]), "Job": job, "Visitor": visitor})
	return 0
}

// places returns the output of tellPlace in a job, and in a visit to that job.
func places(r *Runner) (job, visitor string, err error) {
	ctx := context.Background()
	if _, err := r.Start(ctx, spec("w2", time.Hour, "sh", "-c", tellPlace+"; exec sleep 600")); err != nil {
		return "", "", err
	}
	defer r.StopAll(ctx, 0)
	buf := make([]byte, 1<<16)
	for deadline := time.Now().Add(time.Minute); !strings.HasSuffix(job, "END\n"); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			return "", "", fmt.Errorf("the job says only %q", job)
		}
		n, _, _ := shim.ReadLog(r.Dir("w2"), 0, buf)
		job = string(buf[:n])
	}
	out, write, err := os.Pipe()
	if err != nil {
		return "", "", err
	}
	defer out.Close()
	v, err := r.Exec("w2", shim.Command{Argv: []string{"sh", "-c", tellPlace}}, false, os.Stdin, write, write)
	write.Close()
	if err != nil {
		return "", "", err
	}
	defer v.Close()
	text, err := io.ReadAll(out)
	return job, string(text), err
}
