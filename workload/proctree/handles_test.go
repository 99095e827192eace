//go:build linux

package proctree

import (
	"slices"
	"syscall"
	"testing"
)

const (
	term = 1 << (syscall.SIGTERM - 1)
	// exitTrap is what a shell with a trap on EXIT catches, among other signals.
	exitTrap = term | 1<<(syscall.SIGVTALRM-1)
	// noPID is above every pid of Linux, so that /proc says nothing about an invented process.
	noPID = 1 << 23
)

func program(name string, memory int, handled uint64) Process {
	return Process{name: name, memory: memory, caught: handled, handled: handled}
}

// lineOf invents a tree in which each process is the parent of the next. Local pids count from 1, and Session 0 is nobody's own.
func lineOf(processes ...Process) Tree {
	tree := Tree{}
	for i, p := range processes {
		p.Local = i + 1
		p.Parent = noPID + i
		tree[noPID+p.Local] = p
	}
	return tree
}

func TestHandlerMemoryIsThatOfTheLargestProcessThatMaySave(t *testing.T) {
	service := func(memory int) Process {
		p := program("wandb-core", memory, term)
		p.Session = 2
		return p
	}
	for name, c := range map[string]struct {
		tree       Tree
		rootRelays bool
		want       int
	}{
		"no process":                   {lineOf(), true, 0},
		"the larger handler":           {lineOf(program("python", 9, term), program("python", 5, term), program("python", 20, 0)), false, 9},
		"a root that relays":           {lineOf(program("python", 9, term), program("python", 5, term)), true, 5},
		"srun":                         {lineOf(program("srun", 9, term)), false, 0},
		"a data loader":                {lineOf(program(dataLoader, 9, term)), false, 0},
		"a shell that traps TERM":      {lineOf(program("bash", 9, term)), false, 9},
		"a shell that traps EXIT":      {lineOf(program("bash", 9, exitTrap)), false, 0},
		"a program with many handlers": {lineOf(program("java", 9, exitTrap)), false, 9},
		"a service":                    {lineOf(program("python", 9, 0), service(9)), false, 0},
		"a service's child":            {lineOf(program("python", 9, 0), service(9), program("gpu-stats", 1, term)), false, 0},
		"larger than its parent":       {lineOf(program("python", 9, 0), service(10)), false, 10},
		"detached by a shell":          {lineOf(program("bash", 9, 0), service(5)), false, 5},
		"detached by a handler":        {lineOf(program("python", 9, term), service(5)), true, 5},
		"in its parent's session":      {lineOf(program("python", 9, 0), program("python", 5, term)), false, 5},
	} {
		if got := c.tree.HandlerMemory(1, syscall.SIGTERM, c.rootRelays); got != c.want {
			t.Errorf("%s: got %d KiB, want %d", name, got, c.want)
		}
	}
}

func TestOnlyARunningProcessThatASignalEndsIsUnprotected(t *testing.T) {
	for p, want := range map[Process]int{
		program("python", 9, 0):      9,
		program("bash", 9, exitTrap): 9,
		program("python", 9, term):   0,
		{memory: 9, ignored: term}:   0,
		{memory: 9, stopped: true}:   0,
	} {
		if got := lineOf(p).UnprotectedMemory(syscall.SIGTERM); got != want {
			t.Errorf("%+v: got %d KiB, want %d", p, got, want)
		}
	}
}

func TestOnlyAProgramWithAHandlerAttendsToItsDescendants(t *testing.T) {
	tree := lineOf(program("bash", 1, term), program("python", 1, 0), program("tee", 1, 0), program("torchrun", 1, term), program("python", 1, 0))
	allButTee := []int{noPID + 1, noPID + 2, noPID + 4, noPID + 5}
	if got, want := tree.Unattended(1, syscall.SIGTERM, allButTee), []int{2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestShellsAreThoseAboveAllProgramsThatASignalKills(t *testing.T) {
	tree := lineOf(program("bash", 1, term), program("sh", 1, 0), program("python", 1, 0), program("sh", 1, 0))
	if got, want := tree.Shells(1, syscall.SIGTERM), []int{2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
