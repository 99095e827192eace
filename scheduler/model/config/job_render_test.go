package config

import (
	"reflect"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// TestRenderJobReadsBack checks that editing one field of a job leaves the rest unchanged.
func TestRenderJobReadsBack(t *testing.T) {
	for _, s := range []workload.Spec{
		{Name: "small", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}},
		{Name: "full", Tenant: "lab", Gang: workload.Gang{GPUs: 8, PerNode: 4, Models: []workload.ModelName{"H100", "A100-80G"}, Memory: 70 << 30, Site: "north", Elastic: &workload.Elastic{Min: 4, Max: 16, Step: 4}},
			Run: workload.Run{Command: []string{"python", "-c", "print(\"a: b\", '#')", "007", "yes", "", " x ", "17:00", "<&>"}, Image: "r.example/x@sha256:" + "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
				Mounts: []string{"/data:/set:ro"}, Workdir: "/home/a b", Env: map[string]string{"A": "1e3", "EMPTY": "", "BAD": "\x1b[31m\ttab\r\n", "U": "žluť 📈 \u2028"}, User: "ann",
				CPUs: workload.HostShare{Amount: 1500, PerGPU: true}, Memory: workload.HostShare{Amount: 60 << 30}, Isolation: workload.ProfileSealed},
			Checkpoint: workload.Checkpoint{Signal: "SIGUSR1", Grace: 90 * time.Second, Every: 30 * time.Minute, Dir: "/data/{job}"},
			Value:      workload.Value{Bid: 2_100_000, Currency: "USD", Deadline: 1_800_000_000_000, Priority: workload.High, Flex: 250_000},
			Limits:     workload.Limits{Time: 48 * time.Hour, Attempts: 5, Preemptions: 3, Protected: time.Minute, Lease: time.Hour},
			After:      []workload.After{{Job: "12", On: workload.OnStart, Delay: 5 * time.Minute}, {Job: "prepare", On: workload.OnEnd, Whole: true, Way: 2}}, Unmet: workload.UnmetWait,
			Group: &workload.Group{First: "12", Parallel: 2}, NotBefore: 1_790_000_000_123},
		{Name: "batch", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"sluice"}, Script: "#!/bin/bash\n#SBATCH -G1\necho \"$x\" \\\n\t'y'  \n\n"}, Group: &workload.Group{}},
	} {
		text := RenderJob(s)
		back, err := ParseJob("job", []byte(text))
		if err != nil || !reflect.DeepEqual(back, s) {
			t.Errorf("%v\n%s\n got %+v\nwant %+v", err, text, back, s)
		}
	}
}
