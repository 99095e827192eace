//go:build real

package real

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// The campaign has 20 waves of five pods. These waves are special.
const (
	podWaves       = 20
	serverDownWave = 4
	drainWave      = 9
	agentDownWave  = 14
)

var fullWaves = []int{2, 11, 17}

// podOutcome is what became of the campaign's pods.
type podOutcome struct {
	waits   []time.Duration
	stopped int // It counts preemptions and evictions.
}

func TestKubernetesDecidesAsWithoutSluice(t *testing.T) {
	onlyWithAll(t)
	c := bootKubernetes(t)
	if c == nil {
		return
	}
	alone := c.playWaves(false)
	for _, n := range c.nodes() {
		n.loadDriver()
	}
	c.install()
	filled := c.playWaves(true)

	var added []time.Duration
	for i := range alone.waits {
		added = append(added, (filled.waits[i] - alone.waits[i]).Round(10*time.Millisecond))
	}
	slices.Sort(added)
	slices.Sort(alone.waits)
	middle := len(added) / 2
	t.Logf("%d pods; preempted or evicted: %d without Sluice, %d with it", len(added), alone.stopped, filled.stopped)
	t.Logf("failed starts: %d; pods that met a miner: %d", len(c.failedStarts()), len(c.events("miner")))
	t.Logf("median wait without Sluice: %s; added: median %s, longest %s", alone.waits[middle], added[middle], slices.Max(added))
	c.checkUndisturbed()
	if filled.stopped != alone.stopped || added[middle] > 2*time.Second {
		t.Errorf("got %d stopped pods and %s of added wait, want %d and at most 2s", filled.stopped, added[middle], alone.stopped)
	}
}

// playWaves plays the same pods at each call. With Sluice, all GPUs mine before each wave.
func (c *kubeCluster) playWaves(withSluice bool) (o podOutcome) {
	random := rand.New(rand.NewPCG(1, 1))
	for wave := range podWaves {
		if withSluice {
			c.awaitAllMining()
			c.beginOutage(wave)
		}
		earlier := len(c.events("stop"))
		pods := c.drawWave(random, wave, fmt.Sprintf("sluice-%t-%d", withSluice, wave))
		o.waits = append(o.waits, c.runPods(pods[:4]...)...)
		if wave == drainWave {
			c.run("kubectl", "drain", c.small.name, "--ignore-daemonsets", "--force")
		}
		o.waits = append(o.waits, c.runPods(pods[4])...)
		o.stopped += len(c.events("stop")) - earlier
		c.deletePods()
		if wave == drainWave {
			c.run("kubectl", "uncordon", c.small.name)
		}
		if withSluice && wave == serverDownWave {
			c.startServer()
		}
	}
	return o
}

func (c *kubeCluster) beginOutage(wave int) {
	switch wave {
	case serverDownWave:
		c.stopServer()
	case agentDownWave:
		c.signalAgent(c.big, "KILL")
		c.signalAgent(c.small, "KILL")
	}
}

// drawWave returns five pods, of which the last comes late. The scheduler breaks ties by chance, so pods that
// will be stopped name their node.
func (c *kubeCluster) drawWave(random *rand.Rand, wave int, prefix string) (pods []workPod) {
	for i := range 5 {
		p := workPod{name: fmt.Sprint(prefix, "-", i), gpus: 1 + random.IntN(2), urgent: random.IntN(2) == 0}
		if random.IntN(10) == 0 {
			p.initGPUs = 2
		}
		if wave == drainWave {
			p.node = c.nodes()[i%2]
		}
		if slices.Contains(fullWaves, wave) {
			p.node = c.nodes()[i%2]
			p.gpus, p.urgent = len(p.node.gpus)/2, i == 4
		}
		pods = append(pods, p)
	}
	return pods
}
