package training

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestTorchrunDefaults(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit func(*workload.Run)
		want string
	}{
		{"bare", func(*workload.Run) {}, "PET_NNODES=2 PET_NODE_RANK=1 PET_NPROC_PER_NODE=2"},
		{"the job's own value", func(r *workload.Run) { r.Env = map[string]string{VarTorchrunProcesses: "1"} }, "PET_NNODES=2 PET_NODE_RANK=1 PET_NPROC_PER_NODE=1"},
		{"standalone", func(r *workload.Run) { r.Command = []string{"sh", "-c", "torchrun --standalone a.py"} }, "PET_NPROC_PER_NODE=2"},
		{"one node", func(r *workload.Run) { r.Command = []string{"torchrun", "--nnodes", "1", "a.py"} }, "PET_NPROC_PER_NODE=2"},
		{"a batch script", func(r *workload.Run) { r.Script = "#!/bin/sh\n" }, "PET_NPROC_PER_NODE=2"},
	} {
		order, local := gang()
		tt.edit(&order.Spec.Run)
		p, err := Build(order, local)
		got := strings.Join(slices.DeleteFunc(p.Env, func(kv string) bool { return !strings.HasPrefix(kv, "PET_N") }), " ")
		if err != nil || got != tt.want {
			t.Errorf("%s: got %q, %v; want %q", tt.name, got, err, tt.want)
		}
	}
}

func TestBatchScriptHasACheckpointDir(t *testing.T) {
	order, _ := gang()
	order.Spec.Checkpoint.Dir, order.Spec.Run.Script = "", "#!/bin/sh\n"
	if got, want := CheckpointDir(order), "checkpoints/17"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
