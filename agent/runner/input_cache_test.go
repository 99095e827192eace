package runner

import (
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

func TestTheCacheEvictsOnlyIdleInputs(t *testing.T) {
	dir, freeGiB := t.TempDir(), uint64(50)
	r, err := New(Config{Root: dir, Data: dir, Shim: []string{"unused"}, Available: &shim.Available{}, Statfs: func(_ string, fs *unix.Statfs_t) error {
		*fs = unix.Statfs_t{Bsize: 1 << 30, Blocks: 100, Bavail: freeGiB}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	check := func(when string, want ...workload.InputKey) {
		t.Helper()
		if got := r.CachedInputs(); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", when, got, want)
		}
	}
	for _, key := range []workload.InputKey{"idle", "used", "wanted"} {
		if err := os.MkdirAll(r.inputPath(key), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	r.TrimInputs(time.Now())
	check("before the first plan", "idle", "used", "wanted")
	r.KeepInputs(map[workload.InputKey]bool{"used": true}, map[workload.InputKey]bool{"wanted": true})
	if err := r.AddInput(workload.Input{Tree: workload.Tree{Bytes: 45 << 30}}, workload.DiskLimit{}, nil); !errors.Is(err, errNoInputRoom) {
		t.Errorf("a set that would take the reserve: got %v, want %v", err, errNoInputRoom)
	}
	large := workload.Input{Tree: workload.Tree{Bytes: 50 << 30, Content: "large"}}
	r.KeepInputs(map[workload.InputKey]bool{"used": true}, map[workload.InputKey]bool{"wanted": true, large.Key(): true})
	err = r.AddInput(large, workload.DiskLimit{}, nil)
	if got, want := r.shortage().FetchNeeds, r.Disk().FetchFloor()+55<<30; got != want {
		t.Errorf("the room that a refused fetch needs (%v): got %d, want %d", err, got, want)
	}
	check("after a refusal", "idle", "used", "wanted")
	r.TrimInputs(time.Now())
	check("after a long time", "used", "wanted")
	freeGiB = 1
	r.TrimInputs(time.Now())
	check("on a full disk", "used")
}
