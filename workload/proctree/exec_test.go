//go:build linux

package proctree

import (
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
)

// The tree is from the moment between the child's fork and its exec.
func TestAChildThatHasSinceLostItsHandlerIsSpared(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "echo; exec sleep 600")
	ready, err := cmd.StdoutPipe()
	if err != nil || cmd.Start() != nil {
		t.Fatal("got no child")
	}
	t.Cleanup(func() { cmd.Wait() })
	ready.Read(make([]byte, 1))
	const caught = 1 << (syscall.SIGTERM - 1)
	parent, child := os.Getpid(), cmd.Process.Pid
	tree := Tree{parent: {Local: parent, caught: caught}, child: {Local: child, Parent: parent, caught: caught}}
	if got := tree.handlers([]int{parent, child}, syscall.SIGTERM).Programs; !slices.Equal(got, []int{parent}) {
		t.Errorf("got %v, want only the parent %d", got, parent)
	}
}
