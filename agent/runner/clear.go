package runner

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// Clear ends every workload below a root that no Runner watches, each with its
// own signal and grace, and returns how many there were. Their exits stay for
// the next agent to report. It gives up with ctx.
func Clear(ctx context.Context, root string) (int, error) {
	entries, err := os.ReadDir(root)
	if err != nil && !os.IsNotExist(err) {
		return 0, workload.Errorf(workload.Unavailable, "run directory: %w", err)
	}
	var wg sync.WaitGroup
	var ended atomic.Int64
	for _, e := range entries {
		client, err := shim.Dial(filepath.Join(root, e.Name()))
		if err != nil {
			continue // it has ended
		}
		wg.Go(func() {
			defer client.Close()
			stop := context.AfterFunc(ctx, func() { client.Close() })
			defer stop()
			if _, err := client.Do(shim.Request{Op: "stop", Grace: -1}, 5*time.Second); err == nil {
				client.Wait()
				ended.Add(1)
			}
		})
	}
	wg.Wait()
	return int(ended.Load()), ctx.Err()
}

// ReleaseAll releases the runs below a root that no Runner watches, without a report of their ends. Their logs stay
// until they are pruned.
func ReleaseAll(root string) {
	for _, id := range foldersIn(root) {
		if dir := filepath.Join(root, id); !exists(filepath.Join(dir, doneFile)) {
			_ = os.WriteFile(filepath.Join(dir, doneFile), nil, 0o600) // The next agent reports a run without the mark.
		}
	}
}

// Unreleased lists the runs below a root that no agent has released: those with a recorded exit, and the others.
func Unreleased(root string) (ended []Ended, live []Run) {
	for _, id := range foldersIn(root) {
		dir := filepath.Join(root, id)
		var spec shim.Spec
		if exists(filepath.Join(dir, doneFile)) || shim.ReadJSON(dir, shim.SpecFile, &spec) != nil {
			continue
		}
		end := Ended{ID: id, Dir: dir, Meta: spec.Meta}
		if shim.ReadJSON(dir, shim.ExitFile, &end.Exit) == nil {
			ended = append(ended, end)
		} else {
			live = append(live, Run{ID: id, Dir: dir, Meta: spec.Meta})
		}
	}
	return ended, live
}
