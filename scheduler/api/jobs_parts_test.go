package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// What a job of unlike parts has is shared out between them when it is submitted: with other
// nodes its script would not start.
func TestPartsKeepTheirNodes(t *testing.T) {
	gpus, limit := int64(8), int64(60_000)
	for parts, fails := range map[string]bool{"1x1@0-0:0+1": true, "": false} {
		s := workload.Spec{Gang: workload.Gang{GPUs: 1, PerNode: 1}, Run: workload.Run{Env: map[string]string{slurm.VarParts: parts}}}
		if _, err := updatedSpec(s, &sluicev1.UpdateJobRequest{Gpus: &gpus}); (err != nil) != fails {
			t.Errorf("parts %q, other GPUs: %v", parts, err)
		}
		if _, err := updatedSpec(s, &sluicev1.UpdateJobRequest{TimeMs: &limit}); err != nil {
			t.Errorf("parts %q, another limit: %v", parts, err)
		}
	}
}
