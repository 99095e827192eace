package slurm

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/test/expect"
)

func nodeText(gres, used, state string) string {
	return fmt.Sprintf("NodeName=n1 Arch=x86_64\n   Gres=%s\n   GresDrain=N/A\n   GresUsed=%s\n   State=%s ThreadsPerCore=1\n", gres, used, state)
}

func TestParseNode(t *testing.T) {
	for text, want := range map[string]string{
		nodeText("gpu:8", "gpu:3", "MIXED"):                                                 "{{8 [] false} 3 } <nil>",
		nodeText("gpu:8(S:0-1)", "gpu:(null):0(IDX:N/A)", "IDLE"):                           "{{8 [] false} 0 } <nil>",
		nodeText("gpu:3090:2,gpu:a:4,nic:9", "gpu:3090:1(IDX:0),gpu:a:2(IDX:2,5)", "MIXED"): "{{6 [] false} 3 } <nil>",
		nodeText("gpu:2,shard:8", "gpu:0,shard:(null):3(0/4,3/4)", "MIXED"):                 "{{2 [] true} 1 } <nil>",
		nodeText("(null)", "", "DOWN*") + "   Reason=bad fan [root@1]\n":                    "{{0 [] false} 0 the node's state DOWN* (bad fan)} <nil>",
		nodeText("gpu:8", "", "IDLE"):                                                       "{{8 [] false} 0 } scontrol does not show which GPUs are in use",
		"Node n1 not found":                                                                 "{{0 [] false} 0 } scontrol shows no state of the node",
	} {
		expect.Equal(t, text, fmt.Sprint(parseNode(text)), want)
	}
}

const arrayText = `JobId=3 ArrayJobId=3 ArrayTaskId=2 JobName=wrap
     Nodes=n2 CPU_IDs=3 Mem=0 GRES=gpu:1(IDX:7)
     Nodes=n[1,3] CPU_IDs=3 Mem=0 GRES=gpu:a100:3(IDX:0,2-3)
JobId=4 ArrayJobId=3 ArrayTaskId=1 JobName=wrap
     Nodes=n1 CPU_IDs=2 Mem=0 GRES=gpu:1(IDX:1)
JobId=5 JobName=plain
     Nodes=n1 CPU_IDs=1 Mem=0 GRES=
JobId=6 JobName=small
     Nodes=n1 CPU_IDs=1 Mem=0 GRES=shard:2(0/4,2/4)
`

func TestReadings(t *testing.T) {
	var node, queue string
	calls := 0
	s := &Source{config: Config{Node: "n1", Prolog: true}}
	s.squeue = func(_ context.Context, _ string, args ...string) ([]byte, error) {
		calls++
		switch {
		case slices.Contains(args, "node"):
			return []byte(node), nil
		case slices.Contains(args, "job"):
			return []byte(arrayText), nil
		}
		return []byte(queue), nil
	}
	s.scontrol = s.squeue
	for _, c := range []struct{ name, used, state, queue, want string }{
		{"idle", "gpu:0", "IDLE", "", "[] false 1"},
		{"two jobs", "gpu:3", "MIXED", "3 10 RUNNING 3_2\n5 10 RUNNING 5\n", "[{job 3_2 [gres/0 gres/2 gres/3]}] false 4"},
		{"a requeue", "gpu:0", "IDLE+DRAIN", "3 N/A COMPLETING 3_2\n", "[{job 3_2 [gres/0 gres/2 gres/3]}] false 2"},
		{"drained", "gpu:0", "IDLE+DRAIN", "", "[] true 2"},
		{"a hidden job", "gpu:2", "MIXED", "4 10 RUNNING 3_1\n", "[{job 3_1 [gres/1]} {a job [gpu]}] false 7"},
		{"shards", "gpu:0,shard:2", "MIXED", "6 10 RUNNING 6\n", "[{job 6 [shard]}] false 3"},
	} {
		node, queue, calls = nodeText("gpu:8", c.used, c.state), c.queue, 0
		a, err := s.read(t.Context())
		expect.NoError(t, err)
		expect.Equal(t, c.name+": work, release and calls", fmt.Sprint(a.Work, a.ReleaseDriver, calls), c.want)
	}
	s.config.Prolog = false
	a, _ := s.read(t.Context())
	expect.Equal(t, "without a Prolog", fmt.Sprint(a.Fault), "the Prolog does not run sluice agent yield")
	queue = "slurm_load_jobs error"
	_, err := s.read(t.Context())
	expect.Equal(t, "an odd answer", fmt.Sprint(err), `squeue printed a line that is not a job: "slurm_load_jobs error"`)
}

func TestPrologGPUs(t *testing.T) {
	for _, c := range []struct {
		key, value string
		shared     bool
		want       string
	}{
		{"SLURM_JOB_GPUS", "0,3", false, "[gres/0 gres/3]"},
		{"SLURM_JOB_GPUS", "0-99999999", false, "[gres/0-99999999]"},
		{"CUDA_VISIBLE_DEVICES", "0", false, "[all]"},
		{"", "", true, "[all]"},
		{"", "", false, "[]"},
	} {
		env := func(key string) string { return map[string]string{c.key: c.value}[key] }
		expect.Equal(t, fmt.Sprint(c), fmt.Sprint(PrologGPUs(env, fill.Gres{Count: 4, Shared: c.shared})), c.want)
	}
}
