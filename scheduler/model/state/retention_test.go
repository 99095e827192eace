package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestThePolicyBoundsTheEndedJobs(t *testing.T) {
	c := twoTenants(t)
	c.s.Policy = policyOfTexts(t, "{kind: Cluster, name: default, keepJobs: 100}")
	spec := workload.Spec{Name: "task", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}
	for n := 1; n <= 300; n++ {
		id := c.applyUnchecked(Command{Submit: &JobSubmitted{Spec: spec}}).Job
		c.applyUnchecked(Command{Cancel: &JobCancelled{Job: id}})
		if got := len(c.s.Finished); got < min(n, 100) || got > 110 {
			t.Fatalf("after %d jobs: got %d ended ones, want the newest 100 and at most a tenth more", n, got)
		}
	}
}
