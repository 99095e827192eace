//go:build linux

package shim

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/sluice-project/sluice/workload/proctree"
)

// A container's first process begins among the files of its runtime: what has those is not
// the container, or the runtime would be ended with it.
func TestRuntimeIsNoPartOfItsContainer(t *testing.T) {
	t.Parallel()
	first := exec.Command("sleep", "1000")
	if err := first.Start(); err != nil {
		t.Fatal(err)
	}
	defer first.Process.Kill()
	const runtimePID, firstPID = 5, 7
	f := proctree.Tree{os.Getpid(): {Local: runtimePID}, first.Process.Pid: {Local: firstPID, Parent: os.Getpid()}}
	if files, lives := containerMountNS(f, firstPID, runtimePID); files != "" || !lives {
		t.Errorf("while it has its runtime's files: %q, lives %v", files, lives)
	}
	if files, lives := containerMountNS(f, firstPID, 0); files != "" || !lives {
		t.Errorf("while its runtime is not seen: %q, lives %v", files, lives)
	}
	apart := exec.Command("sleep", "1000")
	apart.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS}
	if err := apart.Start(); err == nil { // as root
		defer apart.Process.Kill()
		const apartPID = 9
		f[apart.Process.Pid] = proctree.Process{Local: apartPID, Parent: os.Getpid()}
		if files, lives := containerMountNS(f, apartPID, runtimePID); files != mountNSOf(apart.Process.Pid) || !lives {
			t.Errorf("with files of its own: %q, lives %v", files, lives)
		}
		delete(f, apart.Process.Pid)
	}
	first.Process.Kill()
	first.Wait()
	if files, lives := containerMountNS(f, firstPID, runtimePID); files != "" || lives {
		t.Errorf("once it has ended: %q, lives %v", files, lives)
	}
	if files := orphanMountNS(f, runtimePID); files != "" {
		t.Errorf("what the runtime has left is %q", files)
	}
}
