//go:build real

package real

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/sandbox"
)

var (
	stopCount = flag.Int("stops", 5, "how many stops TestSeededStops plays")
	stopSeed  = flag.Uint64("seed", 1, "decides the order, the node and the step of each stop")
)

// stop is one reason for a job to lose its GPUs. begin returns what gives them back.
type stop struct {
	name    string
	noGrace bool
	begin   func(c *cluster, node string) (end func())
}

var (
	dearPower = stop{name: "price", begin: func(c *cluster, _ string) func() {
		const tariff = "{kind: Tariff, name: flat, currency: USD, bands: [{price: %s USD/kWh}]}"
		c.apply(fmt.Sprintf(tariff, "90"))
		return func() { c.apply(fmt.Sprintf(tariff, "0.020")) }
	}}
	outbid = stop{name: "bid", begin: func(c *cluster, _ string) func() {
		id := c.submit(`{kind: Job, name: rival, gang: {gpus: 1}, value: {bid: 500 USD/GPU-h}, run: {command: [sleep, "100000"]}}`)
		return func() { c.run("sluice", "job", "cancel", id) }
	}}
	drain = stop{name: "drain", begin: func(c *cluster, node string) func() {
		c.run("sluice", "node", "drain", node, "--within", "0s", "--yes")
		return func() { c.run("sluice", "node", "resume", node) }
	}}
	gridCall = stop{name: "grid call", begin: func(c *cluster, _ string) func() {
		c.run("sluice", "site", "curtail", "hall", "--to", "200W", "--yes")
		return func() { c.run("sluice", "site", "resume", "hall", "--yes") }
	}}
	killedNode = stop{name: "killed node", noGrace: true, begin: func(c *cluster, node string) func() {
		c.killNode(node)
		c.startAgent(node)
		return func() {}
	}}
)

// killNode ends a node's agent, shims and jobs at once, as a loss of power does.
func (c *cluster) killNode(node string) {
	agent := c.agents[node]
	check(c.t, agent.Process.Kill())
	<-agent.done
	for found := true; found; {
		found = false
		for _, p := range sandbox.Below(c.dir) {
			environ, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.Pid)) // The process may be gone.
			isJob := slices.Contains(strings.Split(string(environ), "\x00"), "SLUICE_NODE="+node)
			if isJob || strings.Contains(strings.Join(p.Args, " ")+" "+p.Dir+"/", c.path(node)+"/") {
				syscall.Kill(p.Pid, syscall.SIGKILL)
				found = true
			}
		}
	}
}

// play stops a running job once for each entry. A stop with grace must lose no step.
func (c *cluster) play(id string, stops []stop, seed uint64) {
	c.t.Helper()
	random := rand.New(rand.NewPCG(seed, 0))
	attempt := 0
	for _, s := range stops {
		job := c.awaitSteps(id, attempt, random.Int64N(6))
		if len(job.Attempts) != attempt+1 {
			c.t.Logf("%d attempts ended before they trained", len(job.Attempts)-attempt-1)
		}
		attempt = len(job.Attempts)
		reached := job.Progress.Step
		node := fmt.Sprint("n", 1+random.IntN(2))
		end := s.begin(c, node)
		var stopped *sluicev1.Attempt
		c.until("the "+s.name+" stops the job", func() (bool, string) {
			stopped = c.job(id).Attempts[attempt-1]
			return stopped.EndedMs != 0, stopped.String()
		})
		end()
		saved := stopped.GetCheckpoint().GetStep()
		c.t.Logf("attempt %d: %s (%s) after step %d: %s, saved step %d", attempt, s.name, node, reached, stopped.Phase, saved)
		if !s.noGrace && (saved < reached || stopped.Phase != "preempted") {
			c.t.Fatalf("want the attempt preempted, with step %d or a later one saved:\n%s", reached, c.describe(id))
		}
	}
	c.awaitSteps(id, attempt, 0)
}

// Real DDP on two nodes meets every kind of stop, and ends with the weights of an undisturbed run.
// Rank 0 saves, or both do through torch.distributed.checkpoint, to shared or to local directories.
func TestSeededStops(t *testing.T) {
	const stopsPerJob = 10
	modes := []struct{ name, dir, option string }{
		{"sharded local", "checkpoints/{job}", "--sharded"},
		{"rank 0 local", "checkpoints/{job}", ""},
		{"sharded shared", "WORK/checkpoints/{job}", "--sharded"},
		{"rank 0 shared", "WORK/checkpoints/{job}", ""},
	}
	// Each five stops in a row are of all five kinds.
	random := rand.New(rand.NewPCG(*stopSeed, 1))
	var stops []stop
	for len(stops) < *stopCount {
		kinds := []stop{dearPower, outbid, drain, gridCall, killedNode}
		random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
		stops = append(stops, kinds...)
	}
	stops = stops[:*stopCount]

	var want string
	perJob := min((len(stops)+len(modes)-1)/len(modes), stopsPerJob)
	steps := fmt.Sprint("--steps=", 100+20*perJob)
	for job := 0; len(stops) > 0; job++ {
		mode, seed := modes[job%len(modes)], random.Uint64()
		next := stops[:min(perJob, len(stops))]
		stops = stops[len(next):]
		t.Run(mode.name, func(t *testing.T) {
			c := trainingCluster(t)
			c.useRecipe("train_torch.py")
			if want == "" {
				want = c.undisturbedWeights(steps)
			}
			// A save every second gives the killed nodes a chance to die in the middle of one.
			id := c.submitTraining(strings.Replace(mode.dir, "WORK", c.work, 1), "python train.py --every=1 "+steps+" "+mode.option)
			c.play(id, next, seed)
			c.finish(id, want)
		})
	}
}
