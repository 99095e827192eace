//go:build real

package real

import (
	"net"
	"net/http"
	"strings"
	"testing"
)

// The guide to Kubernetes leads from a running cluster to mining on the idle GPUs, with the policy that it prints.
func TestFirstFilledKubernetes(t *testing.T) {
	c := bootKubernetes(t)
	if c == nil {
		return
	}
	const mirror = machineAddress + ":3301"
	go http.Serve(listenAt(c.home, mirror), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { whatToMine(w, r, rigCoins) }))
	pool, ravencoin := &rigWorld{credits: map[string]float64{}}, rigCoins[1]
	go serveEach(listenAt(c.home, machineAddress+":6060"), func(miner net.Conn) { pool.takeShares(miner, ravencoin) })
	c.compileMiner("t-rex")

	rig := ownWords(quoteOf(t, "fleet/kubernetes.md", "```yaml\n(kind: Rig.*?)```"))
	c.write("policy.yaml", strings.Replace(rig, "L40S", "RTX 3080", 1)+"pricesUrl: http://"+mirror+"\n")
	c.small.loadDriver()
	c.install()
	c.small.awaitMiners(4)
	c.awaitText(inServer+"gpu list --no-headers --columns reason | sort | uniq -c", "4 PRICE")
	if got := pool.read().usd; got <= 0 {
		t.Errorf("got a credit of %g USD at the pool, want shares for the guide's wallet", got)
	}

	c.runPods(workPod{name: "train", gpus: 1, node: c.small})
	c.small.awaitMiners(3)
	c.deletePods()
	c.small.awaitMiners(4)
	c.checkUndisturbed()
}
