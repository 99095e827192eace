package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func TestACommandForOneNodeStaysOnOne(t *testing.T) {
	for command, want := range map[string]int{
		"torchrun --standalone --nproc_per_node=4 train.py": 4,
		"python -m torch.distributed.run --nnodes 1 a.py":   4,
		"accelerate launch --num_machines=1 train.py":       4,
		"deepspeed --num_nodes 1 train.py":                  4,
		"torchrun --nnodes 12 train.py":                     0,
		"torchrun train.py":                                 0,
		"worker --standalone":                               0,
	} {
		spec, _ := keepOnOneNode(workload.Spec{Gang: workload.Gang{GPUs: 4}, Run: workload.Run{Command: strings.Fields(command)}})
		if spec.Gang.PerNode != want {
			t.Errorf("%s: got %d GPUs per node, want %d", command, spec.Gang.PerNode, want)
		}
	}
	folder := workload.Spec{Gang: workload.Gang{GPUs: 4, PerNode: 4}, Run: workload.Run{Code: "sha256:0"}}
	for _, gpus := range []int64{2, 8} {
		if got, err := updatedSpec(folder, &sluicev1.UpdateJobRequest{Gpus: &gpus}); err != nil || got.Gang.PerNode != int(gpus) {
			t.Errorf("after an update to %d GPUs: got %+v, %v, want all on one node", gpus, got.Gang, err)
		}
	}
}
