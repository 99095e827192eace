package runner

import (
	"context"
	"io"
	"os"
	"slices"

	"github.com/sluice-project/sluice/agent/runner/delta"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// AddSet is AddInput for a data set. It fetches only what the tenant's most similar entry lacks, and shares its files.
func (r *Runner) AddSet(ctx context.Context, in workload.Input, limit workload.DiskLimit, get pieces.Get) error {
	manifest, _, err := get.Manifest(ctx, in.Tree)
	if err != nil {
		return err
	}
	fetch := delta.Fetch{Tree: in.Tree, Manifest: manifest, Get: get}
	whole := arrival{Input: in, limit: limit, bytes: in.Tree.Bytes}
	best := whole
	for _, e := range slices.Backward(r.inputsByAge()) { // Of two that lack the same pieces, the later shares more files.
		if e.key.Tenant() != in.Tenant {
			continue
		}
		if missing := delta.Missing(r.inputPath(e.key), manifest); missing < best.bytes {
			best.base, best.bytes = e.key, missing
		}
	}
	err = r.addVersion(ctx, best, fetch)
	if best.base != "" && workload.KindOf(err) == workload.Exhausted { // It may still fit in the place of its base.
		return r.addVersion(ctx, whole, fetch)
	}
	return err
}

func (r *Runner) addVersion(ctx context.Context, a arrival, fetch delta.Fetch) error {
	if a.base != "" {
		fetch.Base = r.inputPath(a.base)
	}
	missing, written := a.bytes, int64(0)
	fetch.Guard = func(archive io.Reader) io.Reader { return &roomReader{Reader: archive, runner: r} }
	fetch.Reserve = func(bytes int64) error {
		written += min(bytes, a.Tree.Bytes-written)
		if written <= a.bytes {
			return nil
		}
		a.bytes = min(written+missing, a.Tree.Bytes) // A changed file takes its whole size, however few of its pieces are new.
		victims, err := r.chooseEvictions(a)
		r.evictIdle(victims)
		return err
	}
	return r.addEntry(a, func(dir *os.Root, victims []workload.InputKey) error {
		r.evictIdle(victims)
		return fetch.Into(ctx, dir)
	})
}
