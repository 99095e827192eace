package batch

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload/slurm"
)

// Three equal steps, side by side, in a job of two nodes with two GPUs each.
func TestStepsInheritTheGPUsOfTheirJob(t *testing.T) {
	const asked = slurm.VarStepGPUs + "=1"
	for _, tt := range []struct{ job, srun, want string }{
		{asked + " SLURM_GPUS_PER_TASK=1", "-n1", "n1:[0] n1:[1] n2:[0]"},
		{asked + " SLURM_GPUS_PER_TASK=1", "-n1 --overlap", "n1:all n1:all n1:all"},
		{asked + " SLURM_NTASKS_PER_GPU=2", "-N1 -n2", "n1:[0] n1:[1] n2:[0]"},
		{asked, "-N1 -n1", "n1:[0 1] n2:[0 1] waits"},
		{asked, "-N1 -n1 --gres=gpu:1", "n1:[0] n1:[1] n2:[0]"},
		{asked, "-N1 -n1 --gres=none", "n1:none n1:none n1:none"},
		{asked + " SLURM_STEP_ID=0", "-N1 -n1", "n1:all n1:all n1:all"},
		{asked + " " + execVar + "=1", "-N1 -n1", "n1:all n1:all n1:all"},
		{asked + " " + execVar + "=1 " + AllocationVar + "=1", "-N1 -n1", "n1:[0 1] n2:[0 1] waits"},
		{"", "-N1 -n1", "n1:all n1:all n1:all"}, // it was given GPUs that it did not ask for
	} {
		k := &keeper{nodes: []string{"n1", "n2"}, rooms: make([]room, 2), env: map[string]string{"SLURM_GPUS_ON_NODE": "2"}}
		for kv := range strings.FieldsSeq(tt.job) {
			name, value, _ := strings.Cut(kv, "=")
			k.env[name] = value
		}
		parsed, err := slurm.ParseStep(strings.Fields(tt.srun + " true"))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for range 3 {
			s := step{req: NewLaunch(parsed, func(name string) string { return k.env[name] })}
			switch err := k.place(&s); {
			case errors.Is(err, errBusy):
				got = append(got, "waits")
			case err != nil:
				t.Fatal(err)
			case s.shares[0].Blind:
				got = append(got, k.nodes[s.ranks[0]]+":none")
			case len(s.shares[0].Places) == 0:
				got = append(got, k.nodes[s.ranks[0]]+":all")
			default:
				got = append(got, fmt.Sprint(k.nodes[s.ranks[0]], ":", s.shares[0].Places))
			}
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s, srun %s: %s, want %s", tt.job, tt.srun, got, tt.want)
		}
	}
}
