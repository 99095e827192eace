//go:build real

package real

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/checkup"
)

// This PyTorch has no CUDA, so the sum runs on processors.
func TestTheAllReduceOfAgentCheck(t *testing.T) {
	t.Parallel()
	python := filepath.Join(environment(t, "torch"), "python")
	for kind, want := range map[string]int{"cpu": 0, "cuda": device.ExitNoLibrary, "nothing": 1} {
		cmd := exec.CommandContext(t.Context(), python, "-c", checkup.AllReduce, "2", kind)
		cmd.Env = []string{"HOME=" + t.TempDir(), "TMPDIR=" + t.TempDir()}
		out, _ := cmd.CombinedOutput()
		if got := cmd.ProcessState.ExitCode(); got != want || strings.Contains(string(out), "Traceback") {
			t.Errorf("%s: got the exit code %d and %q, want %d without a traceback", kind, got, out, want)
		}
	}
}
