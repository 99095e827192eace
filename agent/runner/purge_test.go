package runner

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-project/sluice/workload/training"
)

func TestARemovedTenantLeavesNothingOnANode(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	r := &Runner{config: Config{Data: data, Root: filepath.Join(data, "runs"), Images: filepath.Join(data, "images")}}
	write := func(name, text string) {
		name = filepath.Join(data, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string, want bool, names ...string) {
		t.Helper()
		for _, name := range names {
			if got := exists(filepath.Join(data, name)); got != want {
				t.Errorf("%s: %s exists: got %v, want %v", when, name, got, want)
			}
		}
	}
	run := func(id, tenant string) { write("runs/"+id+"/spec.json", `{"tenant":"`+tenant+`"}`) }
	epoch := training.EpochDir(7)
	run("j1-a1-s1", "red")
	run("j2-a1-s1", "blue")
	run("j3-a1-s1", "red")
	readOnly := filepath.Join("runs", "j1-a1-s1", "work", "module")
	for _, name := range []string{"runs/j1-a1-s1/done", readOnly + "/file", "runs/j2-a1-s1/done", "images/a/tenants/red", "images/a/tenants/blue",
		"checkpoints/red.1/loose", "checkpoints/red-2.1/loose", "checkpoints/1/" + epoch + "/weights", "checkpoints/2/" + epoch + "/weights"} {
		write(name, "")
	}
	write("checkpoints/1/."+epoch+".job", "red 1\n")
	write("checkpoints/2/."+epoch+".job", "blue 2\n")
	if err := os.Chmod(filepath.Join(data, readOnly), 0o500); err != nil {
		t.Fatal(err)
	}

	if first, err := r.Detach("red", 4); err != nil || !first {
		t.Fatalf("got %v, %v; want the first time", first, err)
	}
	check("detached", false, "checkpoints/red.1", "images/a/tenants/red")
	write("checkpoints/red.1/of-the-next", "")
	if first, err := r.Detach("red", 4); err != nil || first {
		t.Fatalf("got %v, %v; want a repetition", first, err)
	}
	run("j4-a1-s1", "red")
	write("runs/j4-a1-s1/done", "")

	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := r.Purge(stopped, Removed{"red": 4}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want it to wait for job 3", err)
	}
	check("while job 3 runs", true, "runs/j3-a1-s1")
	write("runs/j3-a1-s1/done", "")
	if err := r.Purge(t.Context(), Removed{"red": 4}); err != nil {
		t.Fatal(err)
	}
	check("purged", false, "runs/j1-a1-s1", "runs/j3-a1-s1", "checkpoints/1", "removed/red.1.4")
	check("purged", true, "runs/j2-a1-s1", "runs/j4-a1-s1", "checkpoints/2/"+epoch+"/weights", "checkpoints/red-2.1/loose", "checkpoints/red.1/of-the-next", "images/a/tenants/blue")

	// An agent that was upgraded late learns of a removal after the next tenant's first job.
	if err := os.RemoveAll(filepath.Join(data, removedDir)); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Detach("red", 4); err != nil {
		t.Fatal(err)
	}
	check("upgraded late", true, "checkpoints/red.1/of-the-next")
}
