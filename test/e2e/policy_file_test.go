package e2e

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/released"
	"github.com/sluice-project/sluice/workload/payout"
)

const (
	fileDocuments = `{kind: Feed, name: rvn, sources: [{value: "0.045"}], currency: USD, unit: USD/MH/day}
---
{kind: Coin, name: RVN, algorithm: kawpow, hashprice: {feed: rvn}}
---
{kind: Wallet, name: main, coin: RVN, address: %s}
---
{kind: Pool, name: main, coin: RVN, endpoints: ["stratum+tcp://%s"], scheme: FPPS, fee: 1%%, wallet: main}
`
	fileTenant = "---\n{kind: Tenant, name: guests}\n"
)

func filePolicy(wallet, pool string) string { return fmt.Sprintf(fileDocuments, wallet, pool) }

// mountPolicy changes policy.yaml as the kubelet does, by the swap of a link.
func (h *home) mountPolicy(text string) string {
	h.t.Helper()
	target := h.write(fmt.Sprintf("policy-%d.yaml", time.Now().UnixNano()), text)
	expect.NoError(h.t, os.Symlink(target, h.path("next")))
	expect.NoError(h.t, os.Rename(h.path("next"), h.path("policy.yaml")))
	return h.path("policy.yaml")
}

func (c *cluster) awaitOutput(want string, args ...string) {
	c.h.t.Helper()
	poll(c.h.t, 20*time.Second, fmt.Sprintf("sluice %s shows %q", strings.Join(args, " "), want), func() (bool, string) {
		a := c.cli().run("", args...)
		return strings.Contains(a.out+a.err, want), a.out + a.err
	})
}

// redeploy restarts the lone server with other flags, as a new pod does.
func (c *cluster) redeploy(args ...string) {
	c.h.t.Helper()
	s := c.servers[0]
	s.signal(c.h.t, syscall.SIGTERM)
	expect.Equal(c.h.t, "the server's exit code", s.exit(c.h.t, time.Minute), 0)
	s.args = append(s.args[:11:11], append([]string{"--bootstrap"}, args...)...) // The first arguments are the name, directory and addresses.
	s.start(c.h)
	poll(c.h.t, time.Minute, "the server has started, and handles signals", func() (bool, string) { return strings.Contains(s.log(), "msg="), s.log() })
}

// The server's pod has no shell, so backup and keys pass through the standard streams of its program.
func TestPolicyFileAndRestoreThroughStreams(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	pool := h.pool()
	file := h.mountPolicy(filePolicy("practice", pool) + fileTenant)
	c := lone(h, "--policy-file", file)
	cli, dir := c.cli(), c.servers[0].dir
	c.awaitOutput("practice", "policy", "get", "Wallet/main")
	c.awaitOutput("file:"+file, "audit", "list", "-o", "wide")

	_, key, err := payout.NewKey()
	expect.NoError(t, err)
	h.mountPolicy(filePolicy("thief", pool) + fmt.Sprintf("---\n{kind: Cluster, name: default, currency: USD, payout: {key: %q}}", key))
	c.awaitOutput("the payout key must sign every wallet", "incident", "list", "--kind", "policy-file")
	c.awaitOutput("practice", "policy", "get", "Wallet/main")

	backup, keys := cli.run("", "cluster", "snapshot", "save", "-"), cli.run("", "cluster", "keys", "save", "-", "--data-dir", dir)
	if backup.code+keys.code != 0 || !strings.Contains(backup.err, "whole") {
		t.Fatalf("got %q and %q, want a whole backup and the keys", backup.err, keys.err)
	}
	c.redeploy("--wait-for-restore")
	expect.NoError(t, os.RemoveAll(dir))
	c.redeploy()
	poll(t, time.Minute, "the server founds a cluster on the empty volume", func() (bool, string) {
		_, err := os.Stat(dir + "/admin-token")
		return err == nil, fmt.Sprint(err)
	})
	restoreKeys := []string{"cluster", "keys", "restore", "-", "--data-dir", dir}
	restore := []string{"cluster", "snapshot", "restore", "-", "--in-place", "--data-dir", dir}
	refused := func(want, stdin string, args ...string) {
		t.Helper()
		if a := cli.run(stdin, args...); a.code == 0 || !strings.Contains(a.err, want) {
			t.Fatalf("sluice %s: got exit code %d and %q, want an error with %q", strings.Join(args, " "), a.code, a.err, want)
		}
	}
	refused("--wait-for-restore", keys.out, restoreKeys...)
	c.redeploy("--wait-for-restore")
	refused("--replace", keys.out, restoreKeys...)
	refused("standard input is empty", "", restore...)
	cli.must(keys.out, append(restoreKeys, "--replace")...)
	refused("cut short", backup.out[:len(backup.out)/2], restore...)
	cli.must(backup.out, restore...)

	h.mountPolicy(filePolicy("treasury", pool))
	c.redeploy("--policy-file", file)
	c.awaitOutput("treasury", "policy", "get", "Wallet/main")
	c.awaitOutput("there is no policy document", "policy", "get", "Tenant/guests")
	cli.must("", "cluster", "thaw")
	token, err := os.ReadFile(dir + "/admin-token")
	expect.NoError(t, err)
	expect.Equal(t, "the admin's token is the old one", strings.TrimSpace(string(token)) == c.token, true)
}

// A chart of Preview 7 is upgraded without a raise, changes its wallet, and is rolled back.
func TestPolicyFileBeforeTheRaise(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	pool := h.pool()
	old, today := h.released(released.Release{Commit: "a6ef82d8", Commands: state.Version15}), h.exe
	first := h.write("first.yaml", filePolicy("practice", pool))
	h.exe = old
	c := lone(h, "--first-policy", first)
	c.awaitOutput("practice", "policy", "get", "Wallet/main")

	h.exe = today
	h.write("first.yaml", filePolicy("ignored", pool))
	file := h.mountPolicy("")
	c.redeploy("--first-policy", first, "--policy-file", file)
	c.awaitOutput("The change of Wallet/main in "+first+" is ignored", "incident", "list", "--kind", "policy-file")
	h.mountPolicy(filePolicy("treasury", pool) + fileTenant)
	c.awaitOutput("treasury", "policy", "get", "Wallet/main")
	c.awaitOutput("setting/policy-file", "audit", "list")

	h.exe = old
	c.redeploy("--first-policy", first)
	c.awaitOutput("treasury", "policy", "get", "Wallet/main")
	c.cli().must("", "audit", "verify")

	h.exe = today
	h.mountPolicy(filePolicy("practice", pool))
	c.redeploy("--policy-file", file)
	c.awaitOutput("practice", "policy", "get", "Wallet/main")
	c.awaitOutput("there is no policy document", "policy", "get", "Tenant/guests")
}
