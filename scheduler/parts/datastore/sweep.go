package datastore

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

const (
	sweepEvery = time.Minute
	// rereadEvery is how often a sweep reads a directory whose record has not changed.
	rereadEvery = 6 * time.Hour
)

// sweeper remembers the directories of one place that were found in order.
type sweeper struct {
	place   string
	since   time.Time
	clean   map[string]string // It holds a description of each one's record at that time.
	missing []state.TreeID
}

// Run keeps this server's folder in step with the log.
func (s *Store) Run(ctx context.Context) error {
	return part.Run(ctx, s.sweepLoop, part.Pass(s.yieldRoom).Repeat, s.yieldToFetches().Repeat, part.Pass(s.renewUsage).Repeat)
}

func (s *Store) sweepLoop(ctx context.Context) error {
	for part.Wait(ctx, nil, sweepEvery) {
		if _, err := s.Sweep(ctx, false); err != nil && ctx.Err() == nil {
			s.env.Logger.Warn("cannot tidy the store's folder", "err", err)
		}
		s.folder.dropIncoming()
	}
	return ctx.Err()
}

// Sweep deletes the pieces that nothing can need again, in the bucket or in this server's folder. The folder also
// gets those that it lacks. Sweep returns the trees that are not whole.
func (s *Store) Sweep(ctx context.Context, inBucket bool) ([]state.TreeID, error) {
	s.sweeping.Lock()
	defer s.sweeping.Unlock()
	v, location := s.cluster.View(), s.location.Get()
	if !v.Data.InUse() {
		return nil, nil
	}
	w, live := &s.ofFolder, v.LiveTrees()
	pass := sweep{Store: s, view: v, inBucket: inBucket, objects: s.folder}
	for dir, trees := range live {
		live[dir] = slices.DeleteFunc(trees, func(t workload.Tree) bool { return t.Bucket != inBucket })
		slices.SortFunc(live[dir], func(a, b workload.Tree) int { return cmp.Compare(a.Manifest, b.Manifest) })
	}
	if inBucket {
		w, pass.objects = &s.ofBucket, noObjects{}
		if location.Bucket != nil {
			pass.objects = location.Bucket
		}
	}
	if w.place != location.Address || time.Since(w.since) > rereadEvery {
		w.place, w.since, w.clean = location.Address, time.Now(), map[string]string{}
	}
	dirs, err := pass.directories(ctx)
	if err != nil {
		return w.missing, err
	}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(dirs, maps.Keys(live))))) {
		record := fmt.Sprint(v.Data.Uploads[dir].Upload, live[dir])
		if w.clean[dir] == record {
			continue
		}
		missing, failure := pass.directory(ctx, dir, live[dir])
		if failure != nil {
			err = cmp.Or(err, failure)
			continue
		}
		w.missing = append(slices.DeleteFunc(slices.Clone(w.missing), func(id state.TreeID) bool { return id.Dir == dir }), missing...)
		if len(missing) == 0 {
			w.clean[dir] = record
		}
	}
	return w.missing, err
}

// noObjects stands for a bucket that the setting no longer names.
type noObjects struct{ objects }

func (noObjects) Walk(context.Context, string, func(string, int64)) error { return nil }

// sweep is one pass over one place.
type sweep struct {
	*Store
	view     *state.View
	inBucket bool
	objects  objects
}

// directories lists those of all tenants below the prefixes that the sweep may clean.
func (s sweep) directories(ctx context.Context) (dirs []string, err error) {
	if prefix := s.view.Data.Prefix; prefix != "" {
		dirs = []string{prefix}
	}
	if !s.inBucket {
		dirs = slices.AppendSeq(dirs, maps.Keys(s.view.Data.Earlier))
	}
	const levels = 2 // They are the tenant, and the set or job.
	for range levels {
		var below []string
		for _, dir := range dirs {
			err := s.objects.Walk(ctx, dir+"/", func(name string, _ int64) {
				if child, isDir := strings.CutSuffix(name, "/"); isDir && child != dir {
					below = append(below, child)
				}
			})
			if err != nil {
				return nil, err
			}
		}
		dirs = below
	}
	return dirs, nil
}

// directory deletes nothing unless it has found every live tree whole.
func (s sweep) directory(ctx context.Context, dir string, live []workload.Tree) (missing []state.TreeID, _ error) {
	stored, err := list(ctx, s.objects, dir)
	if err != nil {
		return nil, err
	}
	needed := map[pieces.ID]bool{}
	for _, tree := range live {
		if err := s.checkTree(ctx, tree, stored, needed); isLoss(err) {
			missing = append(missing, state.IDOf(tree))
		} else if err != nil {
			return nil, err
		}
	}
	if len(missing) > 0 {
		return missing, nil
	}
	for p := range stored {
		if needed[p.ID] || !s.view.MayCollect(state.TreeID{Dir: dir, Upload: p.Upload}, s.inBucket) {
			continue
		}
		if err := s.objects.Remove(ctx, p.Path(dir)); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// checkTree adds a tree's pieces to needed, and reads those that the list lacks.
func (s sweep) checkTree(ctx context.Context, tree workload.Tree, stored map[pieces.Piece]bool, needed map[pieces.ID]bool) error {
	get := s.getter(tree.Dir, s.inBucket)
	manifest, own, err := get.Manifest(ctx, tree)
	if err != nil {
		return err
	}
	needed[own.ID] = true
	var data bytes.Buffer
	for _, p := range manifest {
		needed[p.ID] = true
		if stored[p] {
			continue
		}
		if !s.inBucket && s.fits(p.Size) != nil { // The sweep must still free room. The next full one fetches the piece.
			continue
		}
		if err := get.Verified(ctx, p.ID, &data); err != nil {
			return err
		}
	}
	return nil
}
