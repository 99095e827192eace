//go:build linux

package shim

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"testing"
)

// Another job's script has the local pid of this job's. A signal that is meant for it would
// reach this job's script.
func TestOtherJobsAreNoFamily(t *testing.T) {
	machine := processTree{
		100: {local: 1, parent: 7}, 101: {local: 2, parent: 100}, 102: {local: 3, parent: 101},
		200: {local: 1, parent: 7}, 201: {local: 2, parent: 200},
		300: {local: 5, parent: 301}, 301: {local: 6, parent: 300},
	}
	if got := slices.Sorted(maps.Keys(machine.subtree(100))); !slices.Equal(got, []int{100, 101, 102}) {
		t.Errorf("the family of 100 is %v", got)
	}

	child := exec.Command("sleep", "60")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer child.Wait()
	defer child.Process.Kill()
	local := map[int]bool{}
	for _, p := range processes() {
		local[p.local] = true
	}
	if !local[child.Process.Pid] || local[os.Getppid()] {
		t.Errorf("of child %d and parent %d it knows %v", child.Process.Pid, os.Getppid(), local)
	}
}
