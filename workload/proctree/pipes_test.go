//go:build linux

package proctree

import (
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"testing"
)

// pipeline starts processes that each read the output of the one before, and returns their pids.
func pipeline(t *testing.T, length int) (pids []int) {
	var input io.Reader
	for range length {
		cmd := exec.CommandContext(t.Context(), "sleep", "600")
		cmd.Stdin = input
		output, err := cmd.StdoutPipe()
		if err != nil || cmd.Start() != nil {
			t.Fatal("got no child")
		}
		t.Cleanup(func() { cmd.Wait() })
		input = output
		pids = append(pids, cmd.Process.Pid)
	}
	return pids
}

func TestALoggerOutlivesTheProgramThatSaves(t *testing.T) {
	t.Parallel()
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		t.Skip("/proc belongs to another pid namespace")
	}
	pids := pipeline(t, 3)
	training := program("python", 10, term)
	for name, c := range map[string]struct {
		writer       Process
		readerMemory int
		kept         int
	}{
		"a logger behind a filter":   {training, loggerFactor * training.memory, 1},
		"a reader that may train":    {training, loggerFactor*training.memory + 1, 3},
		"a writer without a handler": {program("python", 10, 0), 1, 3},
		"a shell as the writer":      {program("bash", 10, term), 1, 3},
	} {
		tree := Tree{pids[0]: c.writer, pids[1]: program("tee", c.readerMemory, 0), pids[2]: program("logger", c.readerMemory, 0)}
		if got, want := tree.withoutPipedLoggers(pids), pids[:c.kept]; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
