//go:build real

package real

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// rayScript follows Ray's guide for Slurm: one step is the head, and another one joins it.
const rayScript = `#!/bin/bash
#SBATCH --nodes=2 --ntasks-per-node=1 --gpus-per-task=2
nodes=($(scontrol show hostnames "$SLURM_JOB_NODELIST"))
start="ray start --node-ip-address=192.0.2.1 --num-cpus=2 --num-gpus=$SLURM_GPUS_PER_TASK --object-store-memory=100000000 --block"
srun --nodes=1 --ntasks=1 -w "${nodes[0]}" $start --head --port=6379 --include-dashboard=false --disable-usage-stats &
until ray health-check --address 192.0.2.1:6379 2>/dev/null; do sleep 1; done
srun --nodes=1 --ntasks=1 -w "${nodes[1]}" $start --address 192.0.2.1:6379 &
RAY_ADDRESS=192.0.2.1:6379 python -u ray_tasks.py
`

// Ray forms one cluster of a job's nodes, gives each GPU to one actor, and ends with the script.
func TestRay(t *testing.T) {
	onlyWithAll(t)
	if !inOwnNetwork(t, "clients") { // Ray learns its own address by a route to a public one.
		return
	}
	h := newHome(t, "clients")
	h.env = append(h.env, "RAY_USAGE_STATS_ENABLED=0")
	c := startCluster(h, 2, 2)
	c.write("ray_tasks.py", read(t, "testdata/clients/ray_tasks.py"))
	id := c.run("sbatch", "--parsable", c.write("job.sh", rayScript))
	_, _, err := c.try("sluice", "job", "wait", id)
	log := read(t, c.work+"/slurm-"+id+".out")
	found := regexp.MustCompile(`GPUs: (.*)`).FindStringSubmatch(log)
	if err != nil || found == nil {
		t.Fatalf("job wait: %v, want success and a line of GPUs:\n%s", err, log)
	}
	got := slices.Compact(strings.Fields(found[1]))
	if len(got) != 4 || !strings.HasPrefix(got[1], "n1:") || !strings.HasPrefix(got[2], "n2:") {
		t.Errorf("the actors have %v, want two different GPUs on each of n1 and n2", got)
	}
}
