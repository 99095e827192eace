package runner

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/wait"
)

// unit makes a cgroup as a service manager does, with a process' permission to be
// started in it.
func unit(t *testing.T, slice, name string) (dir string, attr *syscall.SysProcAttr) {
	t.Helper()
	dir = filepath.Join(slice, name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Skipf("no cgroup of version 2 can be made here: %v", err)
	}
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { unix.Close(fd) })
	return dir, &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: fd}
}

// cgroupOf is the path of a process in the unified hierarchy.
func cgroupOf(t *testing.T, p shim.Process) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(p.PID), "cgroup"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		if path, ok := strings.CutPrefix(line, "0::"); ok {
			return strings.TrimSpace(path)
		}
	}
	return ""
}

// As under the packaged units: whatever happens to all processes of the agent's
// unit, its workloads are in another, and end there as they ask to.
func TestWorkloadsAreNotInTheAgentsUnit(t *testing.T) {
	root := "/sys/fs/cgroup"
	if _, err := os.Stat(filepath.Join(root, "unified")); err == nil {
		root = filepath.Join(root, "unified")
	}
	slice, _ := unit(t, root, "sluice-test-"+strconv.Itoa(os.Getpid()))
	agent, attr := unit(t, slice, "sluice-agent.service")
	workloads, there := unit(t, slice, "sluice-workloads.service")
	t.Cleanup(func() {
		os.WriteFile(filepath.Join(slice, "cgroup.kill"), []byte("1"), 0)
		wait.Until(t, "the cgroups are removed", func() bool {
			below, _ := filepath.Glob(filepath.Join(workloads, "s*"))
			for _, dir := range append(below, workloads, agent, slice) {
				unix.Rmdir(dir)
			}
			_, err := os.Stat(slice)
			return err != nil
		})
	})

	keeps := exec.Command("sleep", "infinity")
	keeps.SysProcAttr = there
	if err := keeps.Start(); err != nil {
		t.Fatal(err)
	}
	defer keeps.Wait()
	defer keeps.Process.Kill()

	runs := t.TempDir()
	saved := filepath.Join(t.TempDir(), "saved")
	cmd := exec.Command(os.Args[0], "tiny-agent", runs, "1h", "/bin/sh", "-c", `trap 'echo saved > "$0"; exit 3' TERM; : > "$0.ready"; while :; do sleep 0.05; done`, saved)
	cmd.SysProcAttr = attr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	if line, _ := bufio.NewReader(out).ReadString('\n'); line != "started\n" {
		t.Fatalf("the agent says %q", line)
	}
	wait.Until(t, "the job listens to signals", func() bool { _, err := os.Stat(saved + ".ready"); return err == nil })
	var state shim.State
	if err := shim.ReadJSON(filepath.Join(runs, "w1"), shim.StateFile, &state); err != nil {
		t.Fatal(err)
	}
	below := strings.TrimPrefix(workloads, root)
	if got := cgroupOf(t, state.Shim); got != below+"/shims" {
		t.Errorf("the shim is in %s", got)
	}
	if procs, err := os.ReadFile(filepath.Join(workloads, "cgroup.procs")); err != nil || len(procs) > 0 {
		t.Errorf("the unit's cgroup itself holds %s, %v: it could hand on no controller", procs, err)
	}
	if got := cgroupOf(t, state.Work); !strings.HasPrefix(got, below+"/sluice-") {
		t.Errorf("the workload is in %s", got)
	}

	if err := os.WriteFile(filepath.Join(agent, "cgroup.kill"), []byte("1"), 0); err != nil {
		t.Fatal(err)
	}
	cmd.Wait()
	if !state.Shim.Alive() || !state.Work.Alive() {
		t.Fatal("the workload went with its agent")
	}
	if n, err := Clear(t.Context(), runs); n != 1 || err != nil {
		t.Errorf("cleared %d, %v", n, err)
	}
	var exit shim.Exit
	if err := shim.ReadJSON(filepath.Join(runs, "w1"), shim.ExitFile, &exit); err != nil || exit.Code != 3 || exit.Cause != shim.CauseOrder || exit.Killed {
		t.Errorf("it ended as %+v, %v", exit, err)
	}
	if _, err := os.Stat(saved); err != nil {
		t.Error("it had no time to save")
	}
	if n, err := Clear(t.Context(), runs); n != 0 || err != nil {
		t.Errorf("cleared %d once more, %v", n, err)
	}

}
