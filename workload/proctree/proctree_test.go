//go:build linux

package proctree

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

// Another job's script has the local pid of this job's. A signal that is meant for it would
// reach this job's script.
func TestOtherJobsAreNoFamily(t *testing.T) {
	machine := Tree{
		100: {Local: 1, Parent: 7}, 101: {Local: 2, Parent: 100}, 102: {Local: 3, Parent: 101},
		200: {Local: 1, Parent: 7}, 201: {Local: 2, Parent: 200},
		300: {Local: 5, Parent: 301}, 301: {Local: 6, Parent: 300},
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
	for _, p := range Read() {
		local[p.Local] = true
	}
	if !local[child.Process.Pid] || local[os.Getppid()] {
		t.Errorf("of child %d and parent %d it knows %v", child.Process.Pid, os.Getppid(), local)
	}
}

func TestAStatusGivesAProcesssMemoryAndWhetherItIsStopped(t *testing.T) {
	for state, stopped := range map[string]bool{"T": true, "S": false} {
		p, _ := parseStatus(map[string][][]byte{"State": {[]byte(state)}, "VmRSS": {[]byte("2048")}}, 0)
		expect.Equal(t, "in the state "+state, []any{p.memory, p.stopped}, []any{2048, stopped})
	}
}
