package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

// A GPU with a fault leaves service for a reset that its display blocks. One release brings it back through a test, and
// the next ends its probation.
func TestAFaultyGPUIsReleased(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := lone(h)
	c.cli().apply(h.write("policy.yaml", slurmPolicy))
	dir := h.path("nvml")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	lib, err := nvmlfake.Build(dir)
	if errors.Is(err, nvmlfake.ErrNoCompiler) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	script := nvmlfake.NewScript(t)
	script.Set(nil, nvmlfake.New("GPU-a", 0).With("name", "NVIDIA V100"), nvmlfake.New("GPU-b", 1).With("name", "NVIDIA V100"))
	token := c.cli().must("", "token", "node", "n01")
	// A reset tool of its own that never helps, should this machine have a real one.
	tools := h.path("tools")
	if err := os.Chmod(h.write("tools/nvidia-smi", "#!/bin/sh\necho no such tool here; exit 1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	h.start("agent-n01", append(script.Env(), "SLUICE_JOIN_TOKEN="+token, "LD_LIBRARY_PATH="+filepath.Dir(lib), "PATH="+tools+":/usr/sbin:/usr/bin:/sbin:/bin"), c.agentArgs("n01")...)
	gpu := func(id string) *sluicev1.Gpu {
		resp, err := c.servers[0].ListGpus(brief(t, 5*time.Second), &sluicev1.ListGpusRequest{})
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range resp.GetGpus() {
			if g.GetId() == id {
				return g
			}
		}
		return nil
	}
	poll(t, 30*time.Second, "both GPUs are there", func() (bool, string) {
		return gpu("n01/0").GetHealth() == "healthy" && gpu("n01/1").GetHealth() == "healthy", gpu("n01/0").String()
	})
	c.running(c.submit("kind: Job\nname: a\ngang: {gpus: 2}\nrun: {command: [sleep, '3600']}\n"), time.Minute)
	script.Events("GPU-a", 95, 1)
	poll(t, 60*time.Second, "the GPU leaves service", func() (bool, string) {
		g := gpu("n01/0")
		return g.GetHealth() == "quarantined" && strings.Contains(g.GetNote(), "is open in pid 1"), g.String()
	})
	if g := gpu("n01/1"); g.GetHealth() != "healthy" {
		t.Errorf("its neighbour: %v", g)
	}
	// A healthy GPU without figures has nothing to release.
	a := c.cli().run("", "gpu", "release", "n01/1", "--because", "a mistake", "--yes")
	if got := gpu("n01/1").GetHealth(); a.code != 4 || got != "healthy" {
		t.Errorf("got exit code %d and a GPU that is %s, want 4 and healthy", a.code, got)
	}
	for _, want := range []string{"probation", "healthy"} {
		c.cli().must("", "gpu", "release", "n01", "--because", "reseated", "--yes")
		poll(t, 60*time.Second, "the GPU is "+want, func() (bool, string) {
			g := gpu("n01/0")
			return g.GetHealth() == want, g.String()
		})
	}
}
