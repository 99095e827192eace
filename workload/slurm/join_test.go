package slurm

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// A heterogeneous job asks for one gang, and each part gets its share of it.
func TestUnlikeParts(t *testing.T) {
	for _, tt := range []struct{ script, options, gang, parts, err string }{
		{"-n1 --gpus=1\n#SBATCH hetjob\n#SBATCH -N2 --gpus-per-node=1", "", "3/1", "1x1@0-0:0+1;2x1@1-2:0+1", ""},
		{"", "-n1 --gpus=1 : -N2 --gpus-per-node=1", "3/1", "1x1@0-0:0+1;2x1@1-2:0+1", ""},                                          // the same on the command line
		{"--ntasks=1 --cpus-per-task=4\n#SBATCH hetjob --ntasks=8 -N2 --gpus-per-node=4", "", "8/4", "1x4@0-0:0+0;8x1@0-1:0+4", ""}, // a head without GPUs shares a node
		{"-N3\n#SBATCH packjob\n#SBATCH --gpus-per-node=2", "", "6/2", "3x1@0-2:0+0;1x1@0-0:0+2", ""},
		{"-N1\n#SBATCH HETJOB\n#SBATCH -N2", "", "2/1", "1x1@0-0:0+0;2x1@0-1:0+0", ""}, // no GPU at all: one on each node, as for every job
		{"--gpus=2\n#SBATCH hetjob\n#SBATCH --gpus=4\n#SBATCH hetjob\n#SBATCH --gpus=2", "", "8/4", "1x1@0-0:0+2;1x1@1-1:0+4;1x1@0-0:2+2", ""},
		{"--gpus=1\n#SBATCH hetjob\n#SBATCH --gpus=1", "-N2 : -N3 --gpus=3", "5/1", "2x1@0-1:0+1;3x1@2-4:0+1", ""}, // both: the line goes before the script
		{"--gpus=1", "--comment=x : --gpus=1", "2/1", "1x1@0-0:0+1;1x1@1-1:0+1", ""},
		{"--gres=gpu:a100:1\n#SBATCH hetjob\n#SBATCH --gres=gpu:V100:1", "", "", "", "job.sh: the components ask for different GPUs, a100 and V100: a job's GPUs must all be of one model"},
		{"--gpus=1 --array=1-2\n#SBATCH hetjob", "", "", "", "job.sh: --array: a heterogeneous job cannot be a job array, as in Slurm"},
		{"--gpus=1\n#SBATCH hetjob\n#SBATCH --container-image=debian", "", "", "", "job.sh:4: --container-image: is the first part's alone: all parts of a job share its container"},
		{"--gpus=1\n#SBATCH hetjob\n#SBATCH --nonsense", "", "", "", "job.sh:4: --nonsense: unknown option - did you mean --nodes?"},
		{"--gpus=1" + strings.Repeat("\n#SBATCH hetjob", 128), "", "", "", "job.sh: has more than 128 heterogeneous components"},
	} {
		j, err := compile(t, "#SBATCH "+tt.script+"\n", strings.Fields(tt.options)...)
		if err != nil || tt.err != "" {
			if err == nil || err.Error() != tt.err {
				t.Errorf("%s %s: %v, want %s", tt.script, tt.options, err, tt.err)
			}
			continue
		}
		gang, parts := fmt.Sprintf("%d/%d", j.Spec.Gang.GPUs, j.Spec.Gang.PerNode), j.Spec.Run.Env[VarParts]
		if gang != tt.gang || parts != tt.parts {
			t.Errorf("%s %s: %s %s, want %s %s", tt.script, tt.options, gang, parts, tt.gang, tt.parts)
		}
		read, err := Parts(parts, j.Spec.Gang.GPUs/j.Spec.Gang.PerNode, j.Spec.Gang.PerNode)
		if err != nil || formatParts(read) != parts || fmt.Sprint(len(read)) != j.Spec.Run.Env[VarHetSize] {
			t.Errorf("%s is read as %v, %v", parts, read, err)
		}
	}
}

// A part inherits some options from the one before it and sets some itself. The rest are warned of or
// refused.
func TestWhatPartsShare(t *testing.T) {
	j, err := compile(t, "#SBATCH -J head -t 5 --mem=4G -c 4 --gpus=1 -o head.out\n#SBATCH hetjob\n#SBATCH -J work -n 6 -t 9 --gpus=4 -o work.out\n", "--parsable")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"SLURM_JOB_NAME": "head", "SLURM_JOB_NAME_HET_GROUP_1": "work", "SLURM_CPUS_PER_TASK_HET_GROUP_0": "4", "SLURM_CPUS_PER_TASK_HET_GROUP_1": "",
		"SLURM_NTASKS_HET_GROUP_1": "6", "SLURM_MEM_PER_NODE_HET_GROUP_1": "4096", VarOutput: "head.out", VarTimeLimit: "300"} {
		if got := j.Spec.Run.Env[name]; got != want {
			t.Errorf("%s=%q, want %q", name, got, want)
		}
	}
	var said []string
	for _, w := range j.Warnings {
		said = append(said, w.String())
	}
	for _, want := range []string{"job.sh:4: --time counts as the first part has it: the job has one", "job.sh:4: --output counts as the first part has it: the job has one",
		"job.sh: hetjob all nodes of a job have as many GPUs: it gets 8, of which 3 are in no part"} {
		if !slices.Contains(said, want) {
			t.Errorf("nobody says %q, only\n%s", want, strings.Join(said, "\n"))
		}
	}
	if !j.Parsable || j.Spec.Run.CPUs.Amount != 0 || j.Spec.Run.Memory.Amount != 4<<30 {
		t.Errorf("parsable %v, bounds %+v %+v", j.Parsable, j.Spec.Run.CPUs, j.Spec.Run.Memory)
	}
	narrower, err := j.Parts[1].With("--nodes=2")
	if err != nil || narrower.Spec.Gang.GPUs != 4 || narrower.Spec.Gang.PerNode != 2 || narrower.Spec.Run.Env["SLURM_JOB_NAME"] != "work" {
		t.Errorf("the second part over two nodes: %+v, %v", narrower.Spec.Gang, err)
	}
	for room, want := range map[int]string{4: "1x4@0-0:0+1;6x1@1-1:0+4", 8: "1x4@0-0:4+1;6x1@0-0:0+4"} {
		j, err := Join(j.Parts, func(int) int { return room })
		if got := j.Spec.Run.Env[VarParts]; err != nil || got != want {
			t.Errorf("where nodes have %d GPUs: %s, %v; want %s", room, got, err, want)
		}
	}
}

// Whatever the parts ask for, no GPU is given twice, each part lies on as many nodes as it
// asked for, and the first node is the first part's.
func TestSeats(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var asked []claim
		for range 1 + r.IntN(5) {
			asked = append(asked, claim{1 + r.IntN(4), r.IntN(9)})
		}
		seats, nodes, perNode := packParts(asked, func(int) int { return 8 })
		taken := make([][]bool, nodes)
		for i := range taken {
			taken[i] = make([]bool, perNode)
		}
		for i, of := range seats {
			on := map[int]bool{}
			for _, s := range of {
				on[s.Node] = true
				for g := s.First; g < s.First+s.GPUs; g++ {
					if taken[s.Node][g] {
						t.Fatalf("%v: GPU %d of node %d is given twice: %v", asked, g, s.Node, seats)
					}
					taken[s.Node][g] = true
				}
			}
			if len(on) != asked[i].nodes || len(of) != asked[i].nodes || of[0].GPUs != asked[i].gpus {
				t.Fatalf("%v: part %d has %v", asked, i, of)
			}
		}
		if seats[0][0].Node != 0 {
			t.Fatalf("%v: the script does not run on the first node: %v", asked, seats)
		}
	}
}

func FuzzParts(f *testing.F) {
	f.Add("1x1@0-0:0+0;4x2@1-2:0+3")
	f.Add("1x1@0-0:0+0,2-2:1+0")
	f.Add("1x1@0-99999999:0+1")
	f.Fuzz(func(t *testing.T, text string) {
		parts, err := Parts(text, 8, 4)
		if err != nil {
			return
		}
		again, err := Parts(formatParts(parts), 8, 4)
		if err != nil || !reflect.DeepEqual(parts, again) {
			t.Errorf("%q is %v, and written %q read as %v, %v", text, parts, formatParts(parts), again, err)
		}
	})
}
