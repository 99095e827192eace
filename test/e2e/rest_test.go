package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Two miners hash for their former owner as they join under a ban. The one that Sluice
// can steer sleeps within a minute; the other refuses the login, and is shown, counted
// and named as what it is: a site that it alone keeps above its bound.
func TestMinersThatJoinHashingRest(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	play := func(model, host, ports string) (at struct{ Host, Ports string }) {
		args := []string{"agent", "emulate", "miner", "--model", model, "--listen", host, "--delay", "200ms", "-o", "json"}
		if ports != "" {
			args = append(args, "--miner-ports", ports)
		}
		played := h.start(model, nil, args...)
		poll(t, 10*time.Second, "the miner prints where it is", func() (bool, string) {
			line, _, ok := strings.Cut(played.log(), "\n")
			return ok && json.Unmarshal([]byte(line), &at) == nil && at.Host != "", played.log()
		})
		return at
	}
	good := play("antminer", "127.0.0.71", "")
	bad := play("whatsminer", "127.0.0.72", good.Ports)
	logins := h.write("logins", "antminer root root\nwhatsminer super wrong\n")
	if err := os.Chmod(logins, 0o600); err != nil {
		t.Fatal(err)
	}
	reach := []string{"--miner-ports", good.Ports, "--miner-logins", logins}

	c := lone(h)
	text, err := os.ReadFile("testdata/netminer.yaml")
	if err != nil {
		t.Fatal(err)
	}
	c.cli().apply(h.write("netminer.yaml", strings.ReplaceAll(string(text), "{pool}", "127.0.0.1:1")+
		"---\nkind: Calendar\nname: ban\nsite: hall\nforbids: [mine]\n"))
	args := append(append(c.agentArgs("n1"), "--miners", good.Host+","+bad.Host), reach...)
	agent := h.start("agent-n1", []string{"SLUICE_JOIN_TOKEN=" + c.cli().must("", "token", "node", "n1")}, args...)

	type gpu struct {
		ID, Model, Use, Seen string
		Watts                int64
		Defies               struct{ Cause string }
	}
	list := func() []gpu {
		var out []gpu
		c.cli().json(&out, "gpu", "list")
		return out
	}
	poll(t, 60*time.Second, "the miner that can be steered sleeps", func() (bool, string) {
		var p struct{ Report struct{ State string } }
		cli{h: h}.json(&p, append([]string{"agent", "probe", good.Host}, reach...)...)
		return p.Report.State == "asleep", fmt.Sprintf("%+v %+v %s", p, list(), agent.log())
	})
	poll(t, 30*time.Second, "the other is shown as it is", func() (bool, string) {
		all := list()
		for _, g := range all {
			if strings.HasPrefix(g.Model, "Whatsminer") && g.Use == "parked" && g.Seen == "still hashes 112 TH/s for another pool" && g.Watts > 3400 && g.Defies.Cause == "login-refused" {
				return true, ""
			}
		}
		return false, fmt.Sprintf("%+v %s", all, agent.log())
	})
	if a := c.cli().run("", "site", "curtail", "--to", "1kW", "--within", "1s", "--reason", "test", "--yes"); a.code == 0 || !strings.Contains(a.err, "does not obey, as it refuses the login") {
		t.Errorf("a bound that one device breaks: %+v", a)
	}
	agent.signal(t, syscall.SIGTERM)
	agent.exit(t, 20*time.Second)
}
