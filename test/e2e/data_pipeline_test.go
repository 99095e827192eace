package e2e

import (
	"os"
	"strings"
	"testing"
	"time"
)

func TestDataNeedsNoLaptopBetweenSteps(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	c := trio(h)
	c.policy(h.pool())
	for _, node := range []string{"n1", "n2"} {
		c.agent(node, "1xRTX 3080")
		c.ready(node, time.Minute)
	}
	me := c.cli()
	me.dir = h.path("project")
	h.write("project/data/rows", "rows\n")
	h.write("project/shard.sh", "mkdir -p out/a; for n in a/ a- é; do cp data/rows out/$n$NODE_RANK; done; ln -s /etc etc")
	h.write("project/task.sh", "echo score $SLURM_ARRAY_TASK_ID >score")
	expect := func(command string, succeeds bool, want string) {
		t.Helper()
		got := me.run("", strings.Fields(command)...)
		if (got.code == 0) != succeeds || !strings.Contains(strings.Join(strings.Fields(got.out+got.err), " "), want) {
			t.Errorf("%s: got %+v, want success %v with %q", command, got, succeeds, want)
		}
	}
	me.must("", "data", "upload", "raw", "data")
	expect("run --name shard --gpus 2 --per-node 1 --env SEED=1 --data raw:./data sh shard.sh", true, "leaves out data")

	saved := strings.Fields(me.must("", "data", "save", "shards", "shard:out"))[0]
	expect("data download shards ../got", true, saved)
	if got, err := os.ReadFile(h.path("got/a/1")); string(got) != "rows\n" {
		t.Errorf("the second node's file: got %q, %v; want the rows", got, err)
	}
	expect("data upload shards ../got", true, saved+" is stored")
	expect("data download shards ../got", false, "already holds")
	expect("data download shards@0 ../other", false, "no data set")
	expect("data save all shard:", false, "leads out of the folder")
	expect("data save none shard:absent", false, "absent")
	expect("data save one shard:out/a-1", true, "is stored")
	expect("run --data one:./in cat in/a-1", true, "rows")
	expect("run -d --from shard --gpus 2 --per-node 1 true", true, "also had --data raw:data, --env SEED")

	me.must("", "run", "-d", "--name", "sweep", "--array", "1-2", "sh", "task.sh")
	expect("run --after sweep:./runs cat runs/1/score runs/2/score", true, "score 1 score 2")
	expect("data save scores sweep:", false, "is an array")
	expect("job files delete shard out/a-*", true, "deleted out/a-1")
	expect("job files delete shard out/a-*", false, "no file of job shard matches")
	poll(t, time.Minute, "the usage shows the cache", func() (bool, string) {
		got := me.must("", "job", "files", "usage")
		return strings.Contains(got, "of cached inputs"), got
	})

	me.must("", "run", "-d", "--name", "broken", "sleep", "1000")
	me.must("", "run", "-d", "--name", "next", "--data", "raw:./data", "--after", "broken", "true")
	expect("data delete raw --yes", false, "job")
	me.must("", "job", "cancel", "broken")
	expect("job wait next", false, "cancelled")
	expect("job requeue next", false, "which has ended without success")
}
