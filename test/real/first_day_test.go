//go:build real

package real

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A tenant's member does the first errands from a laptop, while the cluster mines.
func TestFirstDay(t *testing.T) {
	torch := filepath.Dir(environment(t, "torch"))
	if !onOwnMachine(t, "busybox-static", "iproute2") {
		return
	}
	c := install(newHome(t), map[string]string{"/srv/python": torch})
	for _, node := range c.nodes { // The practice pool listens on loopback only.
		node.start(node.name+"-pool", "nsenter", node.login("member", "sluice practice pool --listen 127.0.0.1:3333")...)
	}
	policy, err := os.ReadFile("testdata/first-day.yaml")
	check(t, err)
	c.server.writeFile("root", "policy.yaml", string(policy))
	c.server.shell("root", "sluice policy apply --yes -f policy.yaml")
	c.awaitAllMining()

	c.followPage("first-job.md", "valid; nothing was submitted", "node 0 of 1, attempt 1, sees 0,1", "SUCCEEDED", " of processor time",
		" GPU-h for ", "is queued", "held", "active, and held once this attempt ends", "cancelled")
	c.followPage("run.md", "attempt 1 has 1 GPU and these files: train.sh\n")
	c.trainInVirtualEnvironment()
	c.callService()

	c.awaitAllMining()
	c.server.shell("root", "sluice ledger verify")
}

func (c *installedCluster) awaitAllMining() {
	c.server.await("root", "sluice gpu list | grep -c 'RTX 3080 *mining'", "^8$")
	for _, node := range c.nodes {
		node.await("root", "ss -Htn state established dport 3333 | wc -l", "^4$")
	}
}

// onLaptop runs a script as the tenant's member, and checks what it prints.
func (c *installedCluster) onLaptop(script string, wants ...string) {
	c.laptop.t.Helper()
	got := c.laptop.shell("member", "exec 2>&1\n"+script)
	for _, want := range wants {
		if !strings.Contains(got, want) {
			c.laptop.t.Errorf("got\n%s\nwant %q in it", got, want)
		}
	}
}

// followPage types the commands of a page of the manual on the laptop.
func (c *installedCluster) followPage(page string, wants ...string) {
	c.laptop.t.Helper()
	text, err := os.ReadFile(filepath.Join("../../docs", page))
	check(c.laptop.t, err)
	var script strings.Builder
	for _, block := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllSubmatch(text, -1) {
		script.Write(block[1])
	}
	c.onLaptop(script.String(), wants...)
}

// trainInVirtualEnvironment fits a weight to a value that only the environment's own package knows.
func (c *installedCluster) trainInVirtualEnvironment() {
	c.onLaptop(`/srv/python/bin/python -m venv --without-pip --system-site-packages /srv/venv
. /srv/venv/bin/activate
echo 'TARGET = 3.0' >"$(python -c 'import sysconfig; print(sysconfig.get_path("purelib"))')/dataset.py"
mkdir model
cd model
cat >train.py <<'END'
import os, dataset, torch
weight = torch.zeros(1, requires_grad=True)
optimizer = torch.optim.SGD([weight], lr=0.1)
for _ in range(100):
    optimizer.zero_grad()
    (weight - dataset.TARGET).square().backward()
    optimizer.step()
print(f"weight {weight.item():.2f}, as root: {os.getuid() == 0}")
END
sluice run --gpus 2 -- python train.py`, "weight 3.00, as root: False")
}

// callService fetches a file from the endpoint that Sluice lists for a replica.
func (c *installedCluster) callService() {
	c.onLaptop(`sluice service apply - <<'END'
kind: Service
name: hello
job:
  gang: {gpus: 1}
  run:
    command: [sh, -c, 'echo greetings >index.html; echo "requests 0" >metrics; exec /srv/python/bin/python -m http.server --bind "$SLUICE_HOST" "$SLUICE_PORT"']
  value: {bid: 0.20 USD/GPU-h}
replicas: {min: 1, max: 1, each: 16}
serve: {ready: /, load: [requests]}
END`)
	c.laptop.await("member", "sluice service endpoints hello", "http://")
	c.onLaptop(`/srv/python/bin/python -c 'import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1]).read())' \
  "$(sluice service endpoints hello | grep -o 'http://[^ ]*')"
sluice service delete --yes hello`, "greetings")
}
