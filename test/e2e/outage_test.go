package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// With etcd gone a person parks a device, answers the grid and freezes the cluster,
// whichever server is asked; a freeze from before is taken back. The newest word of a
// person still stands when etcd is back.
func TestOrdersWithoutEtcd(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := trio(h)
	c.policy(h.pool())
	c.agent("n1", "3xRTX 3080")
	mining := func(want int) {
		t.Helper()
		poll(t, time.Minute, fmt.Sprint(want, " mine"), func() (bool, string) { return len(h.works()) == want, fmt.Sprint(h.works()) })
	}
	mining(3)
	cli := c.cli()
	cli.must("", "cluster", "freeze", "--reason", "before")

	c.store.kill(t)
	order := func(args ...string) string {
		t.Helper()
		began := time.Now()
		out := cli.must("", args...)
		figure(t, "without etcd %s: %.1f s", strings.Join(args[:2], " "), time.Since(began).Seconds())
		return out
	}
	order("cluster", "thaw")
	order("gpu", "park", "n1/0", "--reason", "its fan is changed")
	mining(2)
	order("site", "curtail", "hall", "--to", "100W", "--within", "1m", "--reason", "the grid calls")
	mining(0)
	order("cluster", "freeze", "--reason", "prices look wrong")
	order("gpu", "resume", "n1/0")

	for _, s := range c.servers { // one answer, whoever is asked
		poll(t, time.Minute, s.id+" tells that etcd is gone, and since when", func() (bool, string) {
			list := cli.must("", "incident", "list", "--addr", s.grpc, "-o", "csv", "--columns", "key,since")
			return strings.Contains(list, "\npolicy-store,20"), list
		})
	}

	c.openStore()
	poll(t, time.Minute, "etcd takes a document", func() (bool, string) {
		a := cli.run("kind: Tenant\nname: beside\n", "policy", "apply", "-f", "-")
		return a.code == 0, a.err
	})
	out := cli.must("", "policy", "get", "override")
	if !strings.Contains(out, "cluster-freeze") || !strings.Contains(out, "curtail-hall") || strings.Contains(out, "device-n1-0") {
		t.Errorf("after etcd came back:\n%s", out)
	}
	cli.must("", "cluster", "thaw")
	cli.must("", "site", "resume", "hall")
	mining(3)
	agree(t, c)
}
