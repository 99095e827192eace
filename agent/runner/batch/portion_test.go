package batch

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload/slurm"
)

// unlike is the keeper of a job with a head on its first node, two workers that see the
// first three GPUs of each of their nodes, and a third part that shares the last node.
func unlike(t *testing.T) *keeper {
	t.Helper()
	k := &keeper{nodes: []string{"n1", "n2", "n3"}, rooms: make([]room, 3), env: map[string]string{"SLURM_JOB_ID": "7", "SLURM_GPUS_ON_NODE": "4", "SLURM_NTASKS": "1", slurm.VarHetSize: "3",
		slurm.VarParts: "1x1@0-0:0+0;4x2@1-2:0+3;1x1@2-2:3+1", "SLURM_NTASKS_HET_GROUP_0": "1", "SLURM_NTASKS_HET_GROUP_1": "4", "SLURM_CPUS_PER_TASK_HET_GROUP_1": "2"}}
	if err := k.readParts(); err != nil {
		t.Fatal(err)
	}
	return k
}

func TestPartsOfAJob(t *testing.T) {
	k := unlike(t)
	for name, want := range map[string]string{"SLURM_JOB_NODELIST": "n1", "SLURM_JOB_NUM_NODES": "1", "SLURM_JOB_NODELIST_HET_GROUP_1": "n[2-3]", "SLURM_JOB_ID_HET_GROUP_0": "7",
		"SLURM_JOB_ID_HET_GROUP_2": "7+2", "SLURM_JOB_NUM_NODES_PACK_GROUP_1": "2", "SLURM_NTASKS_PACK_GROUP_1": "4", "SLURM_PACK_SIZE": "3"} {
		if got := k.env[name]; got != want {
			t.Errorf("%s=%q, want %q", name, got, want)
		}
	}
	job := func(name string) string { return k.env[name] }
	own := map[string]string{"CUDA_VISIBLE_DEVICES": "a,b,c,d", "NVIDIA_VISIBLE_DEVICES": "a,b,c,d", "SLURM_JOB_GPUS": "0,1,2,3", "SLURM_GPUS_ON_NODE": "4"}
	for _, tt := range []struct{ srun, want string }{
		{"prog", "prog@n1 0/1 gpus= cpus= of n1"},
		{"--het-group=1 prog", "prog@n2 0/4 gpus=a,b,c cpus=2 of n[2-3]|prog@n3 2/4 gpus=a,b,c cpus=2 of n[2-3]"},
		{"--het-group=1 -n2 --gpus-per-task=1 prog", "prog@n2 0/2 gpus=a cpus=2 of n[2-3]|prog@n3 1/2 gpus=a cpus=2 of n[2-3]"},
		{"--het-group=2 prog", "prog@n3 0/1 gpus=d cpus= of n3"},
		{"--het-group=0,2 prog", "prog@n1 0/2 gpus= cpus= of n[1,3]|prog@n3 1/2 gpus=d cpus= of n[1,3]"},
		{"a : b : c x", "a@n1 0/6 gpus= cpus= of n[1-3]|b@n2 1/6 gpus=a,b,c cpus=2 of n[1-3]|b@n3 3/6 gpus=a,b,c cpus=2 of n[1-3]|c@n3 5/6 gpus=d cpus= of n[1-3]"},
		{"-n1 : -n1 b", "b@n1 0/2 gpus= cpus= of n[1-3]|b@n2 1/2 gpus=a,b,c cpus=2 of n[1-3]"},
		{"--het-group=3 prog", "attempt to run a job step with het-group value of 3, but the job allocation has maximum value of 2"},
		{"--het-group=1 -w n1 prog", "node n1 is not in the job's allocation n[2-3]"},
		{"--het-group=1 --gpus=8 prog", "the step needs 4 GPUs of a node, the job has 3 on each"},
		{"--mpi=pmi2 --het-group=1,2 prog", "--mpi: two parts of the step share node n3, and its ranks would not find each other"},
	} {
		parsed, err := slurm.ParseStep(strings.Fields(tt.srun))
		if err != nil {
			t.Fatal(err)
		}
		s := &step{req: NewLaunch(parsed, job)}
		s.req.Of(func(l *Launch) { l.Env = []string{"SLURM_JOB_NODELIST=n1"} })
		err = k.place(s)
		var got []string
		for _, l := range k.launches(s) {
			env := (&tasks{own: own}).environ(0, l, 0)
			got = append(got, fmt.Sprintf("%s@%s %s/%s gpus=%s cpus=%s of %s", l.Argv[0], l.List[l.NodeID], env["SLURM_PROCID"], env["SLURM_NTASKS"], env["CUDA_VISIBLE_DEVICES"], env["SLURM_CPUS_PER_TASK"], env["SLURM_JOB_NODELIST"]))
		}
		text := strings.Join(got, "|")
		if err != nil {
			text = err.Error()
		}
		if text != tt.want {
			t.Errorf("srun %s:\n%s, want\n%s", tt.srun, text, tt.want)
		}
		k.giveBack(s.held)
	}
}

// What the script itself sees is the first part, though its node has more.
func TestTheScriptIsInTheFirstPart(t *testing.T) {
	k := unlike(t)
	for rank, want := range []string{"", "a,b,c", "a,b,c"} {
		k.rank = rank
		env := map[string]string{"CUDA_VISIBLE_DEVICES": "a,b,c,d"}
		k.restrictToPart(env)
		if env["CUDA_VISIBLE_DEVICES"] != want {
			t.Errorf("on node %d a process sees %q, want %q", rank, env["CUDA_VISIBLE_DEVICES"], want)
		}
	}
}

// In a job that is all of a piece programs behind a colon have nodes of their own.
func TestUnlikeStepsOfOneJob(t *testing.T) {
	k := &keeper{nodes: []string{"n1", "n2", "n3"}, rooms: make([]room, 3), env: map[string]string{"SLURM_NTASKS": "3", "SLURM_GPUS_ON_NODE": "2"}}
	for srun, want := range map[string]string{
		"-N1 -n4 a : -N2 b":      "[0 1 2] [4 1 1]",
		"a : b":                  "[0 1] [1 1]",
		"-w n3 a : b":            "[2 0] [1 1]",
		"a : b : c : d":          "programs behind a colon run on nodes of their own: the job has 3",
		"--het-group=1 a":        "attempt to run a job step with het-group value of 1, but the job has no parts",
		"-N2 a : -N2 --gpus=4 b": "programs behind a colon run on nodes of their own: the job has 3",
	} {
		parsed, err := slurm.ParseStep(strings.Fields(srun))
		if err != nil {
			t.Fatal(err)
		}
		s := &step{req: NewLaunch(parsed, func(name string) string { return k.env[name] })}
		err = k.place(s)
		got := fmt.Sprint(s.ranks, s.counts)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("srun %s: %s, want %s", srun, got, want)
		}
		k.giveBack(s.held)
	}
}
