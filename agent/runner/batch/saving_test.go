package batch

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/workload/training"
)

func TestRequeueAndStopEndAJobInEitherOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, requeueFirst := range []bool{false, true} {
			ends := make(chan struct{}, 2)
			d := &departure{end: func() { ends <- struct{}{} }}
			for step, change := range []func(){
				func() { d.requeued, d.stopping = requeueFirst, !requeueFirst },
				func() { d.requeued, d.stopping = true, true },
				func() {},
			} {
				d.record(change)
				time.Sleep(time.Minute)
				if got, want := len(ends), min(step, 1); got != want {
					t.Errorf("requeue first %t, step %d: ended %d times, want %d", requeueFirst, step, got, want)
				}
			}
		}
	})
}

func TestStepTellsTorchrunItsNodes(t *testing.T) {
	own := map[string]string{varNodes: "n[1-3]", "MASTER_ADDR": "10.0.0.1", "MASTER_PORT": "20001", "CUDA_VISIBLE_DEVICES": "a,b", "SLURM_GPUS_ON_NODE": "2"}
	for _, tt := range []struct {
		name   string
		launch Launch
		want   [3]string // These are the nodes, the node's rank and its processes.
	}{
		{"a task on each node", Launch{List: []string{"n1", "n2"}, Counts: []int{1, 1}, NodeID: 1}, [3]string{"2", "1", "2"}},
		{"one GPU", Launch{List: []string{"n2"}, Counts: []int{1}, Places: []int{1}}, [3]string{"", "", "1"}},
		{"a task for each GPU", Launch{List: []string{"n1", "n2"}, Counts: []int{2, 2}}, [3]string{}},
		{"without the first node", Launch{List: []string{"n2", "n3"}, Counts: []int{1, 1}}, [3]string{}},
	} {
		tt.launch.Env = []string{training.VarTorchrunProcesses + "=2", "SLURM_GPUS_ON_NODE=2"}
		env := newTasks("n2", own, nil).environ(0, tt.launch, 0)
		if got := [3]string{env["PET_NNODES"], env["PET_NODE_RANK"], env[training.VarTorchrunProcesses]}; got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestSingletonsAreWarnedOf(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"mpich": "\x7fELF libmpi.so.12", "open": "\x7fELF libmpi.so.40", "python": "\x7fELF", "mpirun": "\x7fELF",
		"ranks.py": "import os\nfrom mpi4py import MPI\n", "plain.py": "# There is no import mpi4py here.\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		argv       []string
		tasks      int
		pmi, warns bool
	}{
		{[]string{"mpich"}, 2, false, true}, {[]string{"./mpich"}, 1, false, false}, {[]string{"mpich"}, 2, true, false},
		{[]string{"open"}, 2, true, true}, {[]string{"python", "ranks.py"}, 2, false, true}, {[]string{"python", "plain.py"}, 2, false, false},
		{[]string{"python", "-c", "from mpi4py import MPI"}, 2, false, true}, {[]string{"mpirun", "python", "ranks.py"}, 2, false, false},
	} {
		got := singletonWarning(Launch{Argv: tt.argv, Dir: dir, Env: []string{"PATH=" + dir}, MPI: tt.pmi}, tt.tasks)
		if (got != "") != tt.warns {
			t.Errorf("%q with %d tasks, PMI %t: got %q, want a warning: %t", tt.argv, tt.tasks, tt.pmi, got, tt.warns)
		}
	}
}
