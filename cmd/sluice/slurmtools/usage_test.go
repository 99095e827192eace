package slurmtools

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// Memory is written in the largest unit that is exact, unless another is asked for.
func TestSlurmWritesMemory(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		mib          string
		sizes        slurmUnits
		memory, tres string
	}{
		{"4096", slurmUnits{}, "4G", "cpu=1,mem=4G,node=1,billing=1,gres/gpu=1"},
		{"1536", slurmUnits{}, "1.50G", "cpu=1,mem=1.50G,node=1,billing=1,gres/gpu=1"},
		{"100", slurmUnits{}, "100M", "cpu=1,mem=100M,node=1,billing=1,gres/gpu=1"},
		{"4096", slurmUnits{raw: true}, "4096M", "cpu=1,mem=4096M,node=1,billing=1,gres/gpu=1"},
		{"4096", slurmUnits{to: "M"}, "4096M", "cpu=1,mem=4096M,node=1,billing=1,gres/gpu=1"},
		{"", slurmUnits{}, "0", "cpu=1,node=1,billing=1,gres/gpu=1"},
	} {
		j := newSlurmJob(&sluicev1.Job{Id: "8", Phase: "queued", Gpus: 1, Reason: &sluicev1.Reason{}, Spec: `{"run":{"env":{"SLURM_MEM_PER_NODE":"` + tt.mib + `"}}}`}, time.UnixMilli(slurmNow))
		j.sizes = tt.sizes
		if j.memory() != tt.memory || j.tres() != tt.tres {
			t.Errorf("%s MiB, %+v: %s and %s, want %s and %s", tt.mib, tt.sizes, j.memory(), j.tres(), tt.memory, tt.tres)
		}
	}
}
