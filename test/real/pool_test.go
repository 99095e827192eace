//go:build real

package real

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// startPool installs and starts the pool of testdata/pool, and returns its process and its URL.
func startPool(h *home, difficulty string) (*process, string) {
	h.t.Helper()
	node, err := exec.LookPath("node")
	check(h.t, err)
	check(h.t, os.CopyFS(h.work, os.DirFS("testdata/pool")))
	// npm runs outside the home, because it needs the user's settings and cache.
	install := exec.CommandContext(h.t.Context(), "npm", "ci", "--ignore-scripts", "--prefer-offline", "--no-update-notifier")
	install.Dir = h.work
	if out, err := install.CombinedOutput(); err != nil {
		h.t.Fatalf("npm ci: %v\n%s", err, out)
	}
	pool := h.start("pool", node, "pool.mjs", difficulty)
	listening := regexp.MustCompile(`listening (\S+)\n`)
	var match []string
	h.until("the pool listens", func() (bool, string) {
		log := runningLog(h.t, pool)
		match = listening.FindStringSubmatch(log)
		return match != nil, log
	})
	return pool, "stratum+tcp://" + match[1]
}

// runningLog returns what a process has printed, and fails the test if the process has ended.
func runningLog(t testing.TB, p *process) string {
	t.Helper()
	select {
	case <-p.done:
		t.Fatalf("%s has ended: %v", p.Path, p.ProcessState)
	default:
	}
	log, err := os.ReadFile(p.log)
	check(t, err)
	return string(log)
}

func TestAnotherProjectsPool(t *testing.T) {
	t.Parallel()
	const difficulty, shares = "0.00001", 30 // A share takes about 43,000 hashes.
	h := newHome(t)
	pool, url := startPool(h, difficulty)

	out := h.run("sluice", "pool", "check", url, "--password", "secret", "--limit", timeout.String(), "-o", "json")
	var checked struct {
		Difficulty  string
		Extranonce2 int `json:"extranonce2_bytes"`
	}
	check(t, json.Unmarshal([]byte(out), &checked))
	if checked.Difficulty != difficulty || checked.Extranonce2 != 4 {
		t.Errorf("got %s, want the difficulty %s and an extranonce2 of 4 bytes", out, difficulty)
	}
	if _, stderr, err := h.try("sluice", "pool", "check", url, "--password", "wrong", "--limit", timeout.String()); err == nil || !strings.Contains(stderr, "authorise") {
		t.Errorf("a wrong password: got %v and %q, want a failure at the stage authorise", err, stderr)
	}

	miner := h.start("miner", "sluice", "practice", "miner", "--pool", url, "--worker", "rig", "--password", "secret", "--duty-ppm", "500000")
	h.until("the pool accepts shares", func() (bool, string) {
		verdicts := runningLog(t, pool)
		if strings.Contains(verdicts, "rejected") {
			t.Fatalf("got\n%swant only accepted shares", verdicts)
		}
		return strings.Count(verdicts, "accepted rig\n") >= shares, runningLog(t, miner)
	})
}
