package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// Who rules the servers, and gives the policy a payout key of their own and an address,
// stops the mining and gets nothing: nodes keep to the key of the owners.
func TestNodesMineForNobodyElse(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := lone(h)
	c.policy(h.pool())
	c.agent("n01", "1xRTX 3080")
	cli, signed := c.cli(), h.path("signed.yaml")
	sign := func(args ...string) string {
		t.Helper()
		out := cli.must("", append([]string{"wallet", "sign"}, args...)...)
		if err := os.WriteFile(signed, []byte(out), 0o600); err != nil {
			t.Fatal(err)
		}
		return out
	}
	use := func(want string, limit time.Duration) time.Duration {
		t.Helper()
		began := time.Now()
		poll(t, limit, "n01/0 is "+want, func() (bool, string) {
			var list []struct{ Use, Reason string }
			cli.json(&list, "gpu", "list")
			return len(list) == 1 && (list[0].Use == "mining") == (want == "mining"), fmt.Sprint(list)
		})
		return time.Since(began)
	}
	owners, thief := h.path("payout.key"), h.path("thief.key")
	cli.must("", "wallet", "keygen", owners)
	sign("--key", owners)
	cli.must("", "policy", "apply", "--yes", "-f", signed)
	use("mining", time.Minute)
	if out := cli.run("kind: Wallet\nname: practice\ncoin: RVN\naddress: thief\n", "policy", "apply", "--yes", "-f", "-"); out.code == 0 || !strings.Contains(out.err, "signature: is missing") {
		t.Errorf("an unsigned wallet: %+v", out)
	}

	cli.must("", "wallet", "keygen", thief)
	changed := h.write("changed.yaml", strings.Replace(cli.must("", "policy", "get", "-o", "yaml"), "address: practice", "address: thief", 1))
	sign("--key", thief, "--lost", "-f", changed)
	cli.must("", "policy", "apply", "--yes", "-f", signed)
	took := use("stopped", time.Minute)
	t.Logf("mining for the new address had stopped %.1f s after it was applied", took.Seconds())
	poll(t, time.Minute, "an incident names both addresses", func() (bool, string) {
		out := cli.must("", "incident", "list")
		return strings.Contains(out, "payout/n01") && strings.Contains(out, "to thief at") && strings.Contains(out, "it has signed practice"), out
	})
	for _, w := range h.works() {
		if w.job == "" {
			t.Errorf("it mines: %s", w)
		}
	}
	back := h.write("back.yaml", strings.Replace(cli.must("", "policy", "get", "-o", "yaml"), "address: thief", "address: practice", 1))
	sign("--key", owners, "--lost", "-f", back)
	cli.must("", "policy", "apply", "--yes", "-f", signed)
	use("mining", time.Minute)
}
