package agent

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

func TestASupersededCheckpointGoesInTimeAndOtherFilesStay(t *testing.T) {
	t.Parallel()
	now, dir := time.Now(), t.TempDir()
	c := config(t.TempDir())
	c.Now = func() time.Time { return now }
	a, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	defer a.node.Runner.Close()
	write := func(epoch, name, text string) string {
		path := filepath.Join(dir, epoch, name)
		os.MkdirAll(filepath.Dir(path), 0o755)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, epoch := range []string{"epoch-1", "epoch-2", "epoch-3"} {
		write(epoch, checkpoint.MarkerName(0), `{"step":1,"path":"state"}`)
		write(epoch, "state", "1")
	}
	write("epoch-2", "best", "1")
	order := workload.TrainOrder{Job: 7, Spec: workload.Spec{Checkpoint: workload.Checkpoint{Dir: dir}}}
	expect := func(when string, want map[string]bool) {
		t.Helper()
		a.files.Expire("7.json")
		for name, stays := range want {
			if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != stays {
				t.Errorf("%s: %s: got %v, want it to stay: %v", when, name, err, stays)
			}
		}
	}
	a.files.Retire(order, []string{"epoch-1"})
	now = now.Add(2 * workload.CheckpointRetention)
	expect("without a retention", map[string]bool{"epoch-1/state": true})

	order.Retention = workload.CheckpointRetention
	a.files.Retire(order, []string{"epoch-1", "epoch-2", "epoch-3"})
	now = now.Add(order.Retention - time.Minute)
	a.files.Retire(order, []string{"epoch-1", "epoch-2"}) // The job needs the third again.
	expect("before their time", map[string]bool{"epoch-1/state": true})
	now = now.Add(time.Minute)
	expect("at their time", map[string]bool{"epoch-1": false, "epoch-2/state": false, "epoch-2/best": true, "epoch-3/state": true})
}
