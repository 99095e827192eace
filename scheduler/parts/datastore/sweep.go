package datastore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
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
	deleted deletions
	failing bool // The store had a fault at the last sweep.
}

// Run keeps this server's folder in step with the log.
func (s *Store) Run(ctx context.Context) error {
	return part.Run(ctx, s.sweepLoop, part.Pass(s.yieldDeleted).Repeat, part.Pass(s.yieldRoom).Repeat, s.yieldToFetches().Repeat,
		part.Pass(s.renewUsage).Repeat)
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

// Sweep finds the pieces that the log no longer lists, in the bucket or in this server's folder, and removes those
// whose time is over. It returns the trees that have lost a piece.
func (s *Store) Sweep(ctx context.Context, inBucket bool) ([]state.TreeID, error) {
	s.sweeping.Lock()
	defer s.sweeping.Unlock()
	v, location := s.cluster.View(), s.location.Get()
	if !v.Data.InUse() {
		return nil, nil
	}
	w, live := &s.ofFolder, liveIn(v, inBucket)
	pass := sweep{Store: s, view: v, inBucket: inBucket, objects: s.folder}
	if inBucket {
		w, pass.objects = &s.ofBucket, noObjects{}
		if location.Bucket != nil {
			pass.objects = location.Bucket
		}
	}
	if w.place != location.Address || time.Since(w.since) > rereadEvery {
		w.place, w.since, w.clean = location.Address, time.Now(), map[string]string{}
	}
	pass.deleted = w.deleted
	defer s.saveDeleted()
	dirs, err := pass.directories(ctx)
	if err != nil {
		return w.missing, err
	}
	slices.Sort(dirs)
	maps.DeleteFunc(w.deleted, func(dir string, _ []*deletion) bool {
		_, exists := slices.BinarySearch(dirs, dir)
		return !exists
	})
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(dirs, maps.Keys(live))))) {
		record := fmt.Sprint(v.Data.Uploads[dir].Upload, live[dir])
		if w.clean[dir] == record {
			continue
		}
		missing, whole, failure := pass.directory(ctx, dir, live[dir])
		if failure != nil {
			err = cmp.Or(err, failure)
			continue
		}
		w.missing = append(slices.DeleteFunc(slices.Clone(w.missing), func(id state.TreeID) bool { return id.Dir == dir }), missing...)
		if whole {
			w.clean[dir] = record
		}
	}
	failing := inBucket && v.Data.Fault != ""
	if failing && w.failing { // A bucket that lists its objects and keeps refusing new ones may be full.
		err = cmp.Or(err, w.deleted.free(ctx, pass.objects, (w.deleted.bytes()+1)/2))
	}
	w.failing = failing
	return w.missing, cmp.Or(err, pass.expire(ctx))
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
	deleted  deletions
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

// directory notes no deletion while a live tree has lost a piece.
func (s sweep) directory(ctx context.Context, dir string, live []workload.Tree) (missing []state.TreeID, whole bool, _ error) {
	stored, err := list(ctx, s.objects, dir)
	if err != nil {
		return nil, false, err
	}
	needed, whole := map[pieces.ID]bool{}, true
	for _, tree := range live {
		err := s.checkTree(ctx, tree, stored, needed)
		whole = whole && err == nil
		if isLoss(err) {
			missing = append(missing, state.IDOf(tree))
		} else if err != nil && !errors.Is(err, errCopying) {
			return nil, false, err
		}
	}
	if len(missing) > 0 {
		return missing, false, nil
	}
	unlisted := map[uint64]pieces.Manifest{}
	for p := range stored {
		if !needed[p.ID] && s.mayCollect(state.TreeID{Dir: dir, Upload: p.Upload}) {
			unlisted[p.Upload] = append(unlisted[p.Upload], p)
		}
	}
	s.deleted.note(dir, unlisted, len(live) > 0, s.view.Index)
	return nil, whole, nil
}

// mayCollect adds the uploads after a restored backup, which a restore in place leaves in the folder.
func (s sweep) mayCollect(id state.TreeID) bool {
	prefix, _, _ := strings.Cut(id.Dir, "/")
	_, earlier := s.view.Data.Earlier[prefix]
	return s.view.MayCollect(id, s.inBucket) || (earlier && !s.inBucket)
}

// errCopying says that the folder lacks a piece that another server may have.
var errCopying = errors.New("the copier has yet to fetch a piece")

// checkTree adds a tree's pieces to needed, and looks into those that the list lacks.
func (s sweep) checkTree(ctx context.Context, tree workload.Tree, stored map[pieces.Piece]bool, needed map[pieces.ID]bool) (result error) {
	get := s.getter(tree.Dir, s.inBucket)
	manifest, own, err := get.Manifest(ctx, tree)
	if err != nil {
		return err
	}
	needed[own.ID] = true
	lost := s.copier.Lost(inventory.Data)
	wasMissing := slices.Contains(s.view.Data.Missing, state.IDOf(tree)) // A new leader may not have asked the others yet.
	var data bytes.Buffer
	for _, p := range manifest {
		needed[p.ID] = true
		switch {
		case stored[p]:
		case s.inBucket:
			if err := get.Verified(ctx, p.ID, &data); err != nil {
				return err
			}
		case wasMissing || lost(p.Path(tree.Dir)):
			return errNoPiece
		default:
			result = errCopying
		}
	}
	return result
}
