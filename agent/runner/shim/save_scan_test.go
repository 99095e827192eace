//go:build linux

package shim

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/expect"
)

// startFamily starts a shell with a child that holds files open, and returns their pids. They live until the test ends.
func startFamily(t *testing.T, files ...*os.File) (parent, child int) {
	cmd := exec.Command("/bin/sh", "-c", "cat; exit")
	cmd.ExtraFiles = files
	in, err := cmd.StdinPipe()
	expect.NoError(t, err)
	out, err := cmd.StdoutPipe()
	expect.NoError(t, err)
	expect.NoError(t, cmd.Start())
	t.Cleanup(func() {
		in.Close()
		cmd.Wait()
	})
	fmt.Fprint(in, "x")
	_, err = out.Read(make([]byte, 1))
	expect.NoError(t, err)
	pids := children(cmd.Process.Pid)
	if len(pids) != 1 {
		t.Fatalf("got the children %v, want one", pids)
	}
	return cmd.Process.Pid, pids[0]
}

func TestAScanTellsASaveFromALogAndFromAnInput(t *testing.T) {
	dir := resolved(t.TempDir())
	var files []*os.File
	for _, f := range []struct {
		name  string
		flags int
	}{{"log", os.O_WRONLY | os.O_APPEND}, {"model", os.O_RDWR}, {"reads", os.O_RDONLY}, {"scratch", os.O_RDWR}} {
		file, err := os.OpenFile(filepath.Join(dir, f.name), f.flags|os.O_CREATE, 0o644)
		expect.NoError(t, err)
		defer file.Close()
		files = append(files, file)
	}
	expect.NoError(t, os.Remove(filepath.Join(dir, "scratch")))
	var log unix.Stat_t
	expect.NoError(t, unix.Stat(filepath.Join(dir, "log"), &log))
	shim, _ := startFamily(t, files...)

	s := &saveScanner{shim: shim, watch: saveWatch{started: time.Now().Add(-startupTime)}}
	expect.Equal(t, "the logs", s.logs(), []FileID{{log.Dev, log.Ino}})
	s = &saveScanner{shim: shim, watch: saveWatch{started: time.Now().Add(-startupTime)}}
	expect.Equal(t, "the save", s.save(0), filepath.Join(dir, "model"))
	expect.Equal(t, "the birth of a missing file", birthTime(filepath.Join(dir, "scratch")), time.Time{})
}

func TestAFamilyIsFoundWithAndWithoutTheKernelsLists(t *testing.T) {
	parent, child := startFamily(t)
	below := slices.DeleteFunc(family(os.Getpid()), func(pid int) bool { return pid != parent && pid != child })
	expect.Equal(t, "the family", below, []int{parent, child})
	expect.Equal(t, "the children by a scan", childrenByScan(parent), []int{child})
	s, err := readStat(child)
	expect.NoError(t, err)
	expect.Equal(t, "the child's group", s.group, unix.Getpgrp())
	expect.Equal(t, "the descendants", descendants(parent), []Process{{PID: child, StartTicks: s.ticks}})
}
