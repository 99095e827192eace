package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// pilots are the processes that steer ASICs.
func pilots(h *home) (out []string) {
	for _, p := range h.left() {
		if len(p.args) > 2 && p.args[2] == "pilot" {
			out = append(out, fmt.Sprint(p.pid, " ", p.ticks))
		}
	}
	return out
}

// An ASIC that mines by itself, from the wire to the list of devices: the
// agent finds it, a grant sets it to our pool, a killed agent changes nothing,
// a meddled pool is set back, parking puts it to sleep, and a release gives it its old pool.
func TestNetworkMiner(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	played := h.start("asic", nil, "agent", "emulate", "miner", "--model", "antminer", "--delay", "200ms", "-o", "json")
	var asic struct{ Host, Ports string }
	poll(t, 10*time.Second, "the miner prints where it is", func() (bool, string) {
		line, _, ok := strings.Cut(played.log(), "\n")
		return ok && json.Unmarshal([]byte(line), &asic) == nil && asic.Host != "", played.log()
	})
	logins := h.write("logins", "antminer root root\n")
	if err := os.Chmod(logins, 0o600); err != nil {
		t.Fatal(err)
	}
	reach := []string{"--miner-ports", asic.Ports, "--miner-logins", logins}
	type probe struct {
		Control bool
		Report  struct {
			Model, State string
			Pools        []struct {
				URL, User string
				Active    bool
			}
		}
	}
	look := func() probe {
		var p probe
		cli{h: h}.json(&p, append([]string{"agent", "probe", asic.Host}, reach...)...)
		return p
	}
	if p := look(); !p.Control || p.Report.Model != "Antminer S19 Pro" || p.Report.State != "mining" {
		t.Fatalf("a probe finds %+v", p)
	}

	c := lone(h)
	text, err := os.ReadFile("testdata/netminer.yaml")
	if err != nil {
		t.Fatal(err)
	}
	pool := h.pool()
	c.cli().apply(h.write("netminer.yaml", strings.ReplaceAll(string(text), "{pool}", pool)))
	token := c.cli().must("", "token", "node", "n1")
	args := append(append(c.agentArgs("n1"), "--miners", asic.Host), reach...)
	agent := h.start("agent-n1", []string{"SLUICE_JOIN_TOKEN=" + token}, args...)

	type gpu struct {
		Model, Kind, Use, Coin, Health, Note string
		Hashrate                             int64
		Sim                                  bool
	}
	list := func() []gpu {
		var out []gpu
		c.cli().json(&out, "gpu", "list")
		return out
	}
	ours := func() (bool, string) {
		p := look()
		for _, at := range p.Report.Pools {
			if at.Active && strings.HasSuffix(at.URL, pool) && at.User == "treasury.n1-0" && p.Report.State == "mining" {
				return true, ""
			}
		}
		return false, fmt.Sprintf("%+v %+v %s", p, list(), agent.log())
	}
	poll(t, 60*time.Second, "an incident asks for the adoption", func() (bool, string) {
		incidents := c.cli().must("", "incident", "list")
		return strings.Contains(incidents, "unknown-account"), incidents
	})
	if pools := c.cli().must("", "pool", "list"); !strings.Contains(pools, "somebody") || look().Report.Pools[0].User != "somebody.1" {
		t.Fatalf("got %+v and the list\n%s\nwant the machine's own account in both", look(), pools)
	}
	if said := c.cli().must("", "device", "allow-accounts"); !strings.Contains(said, "allowed somebody for your machines") {
		t.Errorf("got %q, want the account that the machine has", said)
	}
	poll(t, 60*time.Second, "the allowed account ends the incident, and stays", func() (bool, string) {
		incidents := c.cli().must("", "incident", "list")
		return !strings.Contains(incidents, "unknown-account") && look().Report.Pools[0].User == "somebody.1", incidents
	})
	c.cli().must("", "policy", "set", "Cluster/default", "accounts=[other]")
	if said := c.cli().must("", "gpu", "adopt", "n1/0-0"); !strings.Contains(said, `"somebody" with "treasury" on 1 machine`) {
		t.Errorf("got %q, want the account that the adoption replaces", said)
	}
	poll(t, 60*time.Second, "the miner works for our pool", ours)
	poll(t, 30*time.Second, "its hashrate is shown", func() (bool, string) {
		g := list()
		return len(g) == 1 && g[0].Use == "mining" && g[0].Coin == "BTC" && g[0].Hashrate > 100e15 && g[0].Kind == "asic" && g[0].Model == "Antminer S19 Pro" && !g[0].Sim, fmt.Sprintf("%+v", g)
	})

	before := pilots(h)
	agent.kill(t)
	agent = h.start("agent-n1-again", nil, args...)
	poll(t, 20*time.Second, "the new agent adopts what steers the miner", func() (bool, string) { return strings.Contains(agent.log(), "msg=adopted"), agent.log() })
	if after := pilots(h); len(before) != 1 || !slices.Equal(before, after) {
		t.Errorf("what steers the miner changed from %v to %v", before, after)
	}

	// Another endpoint reaches its slots, and the process that steered it so far ends without a sleep.
	spare := h.pool()
	c.cli().apply(h.write("netminer.yaml", strings.ReplaceAll(string(text), "{pool}", pool+`", "stratum+tcp://`+spare)))
	poll(t, 60*time.Second, "both endpoints stand in the miner's slots", func() (bool, string) {
		p := look()
		if p.Report.State == "asleep" {
			t.Fatalf("it was put to sleep: %s", agent.log())
		}
		return len(p.Report.Pools) == 2 && strings.HasSuffix(p.Report.Pools[1].URL, spare), fmt.Sprintf("%+v %s", p, agent.log())
	})

	poll(t, 90*time.Second, "Sluice has seen its start through", func() (bool, string) {
		marks, _ := filepath.Glob(filepath.Join(args[slices.Index(args, "--data-dir")+1], "miners", "*", "awake.json"))
		return len(marks) == 1, agent.log()
	})
	cli{h: h}.run("", append([]string{"agent", "curtail", asic.Host, "--to", "sleep", "--within", "15s", "--data-dir", t.TempDir()}, reach...)...)
	poll(t, 90*time.Second, "the agent sees it sleep", func() (bool, string) {
		return strings.Contains(list()[0].Note, "it sleeps without an order from Sluice"), agent.log()
	})
	c.cli().must("", "gpu", "release", "n1", "--yes")
	poll(t, 90*time.Second, "the released miner is woken", ours)

	c.cli().must("", "policy", "apply", "--yes", "-f", h.write("park.yaml", "kind: Override\nname: call\nscope: {site: hall}\nuse: park\nuntil: 2099-01-01T00:00:00Z\nreason: test\n"))
	poll(t, 60*time.Second, "the parked miner sleeps", func() (bool, string) {
		p := look()
		return p.Report.State == "asleep", fmt.Sprintf("%+v %+v", p, list())
	})
	agent.signal(t, syscall.SIGTERM)
	agent.exit(t, 20*time.Second)

	cli{h: h}.must("", append([]string{"agent", "release", asic.Host, "--data-dir", args[slices.Index(args, "--data-dir")+1]}, reach...)...)
	if p := look(); p.Report.State != "mining" || len(p.Report.Pools) != 1 || p.Report.Pools[0].User != "somebody.1" {
		t.Errorf("released, it is %+v", p)
	}
}
