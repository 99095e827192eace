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
	"sync"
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

// sweeper remembers the directories of one place.
type sweeper struct {
	place   string
	since   time.Time
	read    map[string]reading
	missing []state.TreeID
	deleted deletions
	// undeleted is the log's last undeletion that deleted takes into account.
	undeleted uint64
	failing   bool // The store had a fault at the last sweep.
}

// reading describes a directory as a sweep has found it.
type reading struct {
	record string // It describes the directory's entries in the log.
	stamp  string
	whole  bool
}

// Run keeps this server's folder in step with the log.
func (s *Store) Run(ctx context.Context) error {
	return part.Run(ctx, s.sweepLoop, part.Pass(s.yieldDeleted).Repeat, part.Pass(s.renewUsage).Repeat, part.Pass(s.scrub).Repeat,
		s.verifyForRemovals)
}

func (s *Store) sweepLoop(ctx context.Context) error {
	for part.Wait(ctx, nil, sweepEvery) {
		if _, err := s.Sweep(ctx, false); err != nil && ctx.Err() == nil {
			s.env.Logger.Warn("cannot tidy the store's folder", "err", err)
		}
		s.folder.dropOld(incomingDir, time.Hour)
		if len(s.cluster.View().Data.Missing) == 0 { // Otherwise a corrupt piece may be all that is left.
			s.folder.dropOld(corruptDir, grace)
		}
	}
	return ctx.Err()
}

// Sweep finds the pieces that the log no longer lists, in the bucket or in this server's folder, and removes those
// whose time is over. It returns the trees that have lost a piece.
func (s *Store) Sweep(ctx context.Context, inBucket bool) ([]state.TreeID, error) {
	return (&sweep{Store: s, inBucket: inBucket}).run(ctx)
}

// findDeleted is a sweep of the folder that reads only what the log has changed. A full server runs it for every piece.
func (s *Store) findDeleted(ctx context.Context) error {
	_, err := (&sweep{Store: s, changesOnly: true}).run(ctx)
	return err
}

func (s *sweep) run(ctx context.Context) ([]state.TreeID, error) {
	s.sweeping.Lock()
	defer s.sweeping.Unlock()
	s.view = s.cluster.View()
	if !s.view.Data.InUse() {
		return nil, nil
	}
	location := s.location.Get()
	s.sweeper, s.objects = &s.ofFolder, s.folder
	if s.inBucket {
		s.sweeper, s.objects = &s.ofBucket, noObjects{}
		if location.Bucket != nil {
			s.objects = location.Bucket
		}
	}
	if s.place != location.Address || time.Since(s.since) > rereadEvery {
		s.place, s.since, s.read = location.Address, time.Now(), map[string]reading{}
	}
	defer s.saveDeleted()
	dirs, err := s.directories(ctx)
	if err != nil {
		return s.missing, err
	}
	slices.Sort(dirs)
	maps.DeleteFunc(s.deleted, func(dir string, _ []*deletion) bool {
		_, exists := slices.BinarySearch(dirs, dir)
		return !exists
	})
	live := liveIn(s.view, s.inBucket)
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(dirs, maps.Keys(live))))) {
		err = cmp.Or(err, s.visit(ctx, dir, live[dir]))
	}
	s.undeleted = s.view.Data.Undeleted
	failing := s.inBucket && s.view.Data.Fault != ""
	if failing && s.failing { // A bucket that lists its objects and keeps refusing new ones may be full.
		err = cmp.Or(err, s.free(ctx, s.sweeper, s.objects, (s.deleted.bytes()+1)/2))
	}
	s.failing = failing
	return s.missing, cmp.Or(err, s.expire(ctx))
}

// visit reads a directory, unless it was whole and nothing has changed.
func (s *sweep) visit(ctx context.Context, dir string, live []workload.Tree) error {
	last, now := s.read[dir], reading{record: fmt.Sprint(s.view.Data.Uploads[dir].Upload, s.view.Data.OwnsEarlier, live), whole: true}
	if !s.inBucket {
		now.stamp = s.stamp(dir)
	}
	if last == now || (s.changesOnly && last.record == now.record) {
		return nil
	}
	delete(s.read, dir)
	s.deleted.forgetPieces(dir)
	missing, whole, err := s.directory(ctx, dir, live)
	if err != nil {
		return err
	}
	s.missing = append(slices.DeleteFunc(slices.Clone(s.missing), func(id state.TreeID) bool { return id.Dir == dir }), missing...)
	now.whole = whole
	s.read[dir] = now
	return nil
}

// noObjects stands for a bucket that the setting no longer names.
type noObjects struct{ objects }

func (noObjects) Walk(context.Context, string, func(string, int64)) error { return nil }

// sweep is one pass over one place.
type sweep struct {
	*Store
	*sweeper
	view        *state.View
	objects     objects
	inBucket    bool
	changesOnly bool
	silent      map[string]error // These servers have not answered, and must not delay every directory.
}

// directories lists those of all tenants below the prefixes that the sweep may clean.
func (s *sweep) directories(ctx context.Context) (dirs []string, err error) {
	if prefix := s.view.Data.Prefix; prefix != "" {
		dirs = []string{prefix}
	}
	if s.view.Data.CleansEarlier(s.inBucket) {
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
func (s *sweep) directory(ctx context.Context, dir string, live []workload.Tree) (missing []state.TreeID, whole bool, _ error) {
	stored, err := list(ctx, s.objects, dir)
	if err != nil {
		return nil, false, err
	}
	c := &contents{dir: dir, stored: stored, needed: map[pieces.ID]bool{}}
	whole = true
	unreachable := false
	defer func() { s.noteUnreachable(dir, unreachable) }()
	for _, tree := range live {
		err := s.checkTree(ctx, tree, c)
		unreachable = unreachable || workload.KindOf(err) == workload.Unavailable
		whole = whole && err == nil
		if pieces.IsLoss(err) {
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
		if !c.needed[p.ID] && s.mayCollect(state.TreeID{Dir: dir, Upload: p.Upload}) {
			unlisted[p.Upload] = append(unlisted[p.Upload], p)
		}
	}
	s.deleted.note(dir, unlisted, len(live) > 0, s.view.Index)
	return nil, whole, nil
}

func (s *sweep) noteUnreachable(dir string, unreachable bool) {
	switch {
	case s.inBucket: // The probe reports a bucket that fails.
	case unreachable:
		s.unreachable.Store(dir, true)
	default:
		s.unreachable.Delete(dir)
	}
}

// unreachableNames names the sets and jobs that can be neither read nor declared lost.
func (s *Store) unreachableNames() (names []string) {
	live := sync.OnceValue(func() map[string][]workload.Tree { return liveIn(s.cluster.View(), false) })
	for dir := range s.unreachable.Range { // The list is sorted below.
		if trees := live()[dir.(string)]; len(trees) > 0 {
			names = append(names, state.IDOf(trees[0]).Name())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// mayCollect adds the uploads after a restored backup, which a restore in place leaves in the folder.
func (s *sweep) mayCollect(id state.TreeID) bool {
	prefix, _, _ := strings.Cut(id.Dir, "/")
	_, earlier := s.view.Data.Earlier[prefix]
	return s.view.MayCollect(id, s.inBucket) || (earlier && s.view.Data.CleansEarlier(s.inBucket))
}

// errCopying says that the folder lacks a piece that another server may have.
var errCopying = errors.New("the copier has yet to fetch a piece")

// errUnreachable is errCopying for a piece that only a silent server may have.
var errUnreachable = workload.Errorf(workload.Unavailable, "%w, and no server that answers has it", errCopying)

// contents is what a sweep learns of one directory.
type contents struct {
	dir    string
	stored map[pieces.Piece]bool
	needed map[pieces.ID]bool
	// The others are nil until a piece is lacking.
	byDigest map[pieces.Digest]pieces.ID
	onOthers map[pieces.Piece]bool
}

// checkTree notes a tree's pieces as needed, and looks into those that the list lacks.
func (s *sweep) checkTree(ctx context.Context, tree workload.Tree, c *contents) (result error) {
	get := s.getter(tree.Dir, s.inBucket)
	manifest, own, err := get.Manifest(ctx, tree)
	if err != nil {
		return err
	}
	c.needed[own.ID] = true
	var data bytes.Buffer
	lost := false
	for _, p := range manifest {
		c.needed[p.ID] = true
		switch {
		case c.stored[p]:
		case s.inBucket:
			if err := get.Verified(ctx, p.ID, &data); err != nil {
				return err
			}
		case s.copyTwin(ctx, p, c):
		case s.isOnOthers(ctx, p, c):
			result = cmp.Or(result, errCopying)
		case len(s.silent) == 0 || slices.Contains(s.view.Data.Missing, state.IDOf(tree)): // A silent server changes no verdict.
			lost = true
		default:
			result = errUnreachable
		}
	}
	if lost {
		return errNoPiece
	}
	return result
}

// copyTwin replaces a lacking piece by the same bytes of another upload. So one upload repairs all versions that share the piece.
func (s *sweep) copyTwin(ctx context.Context, p pieces.Piece, c *contents) (copied bool) {
	if c.byDigest == nil {
		c.byDigest = map[pieces.Digest]pieces.ID{}
		for stored := range c.stored {
			c.byDigest[stored.Digest] = stored.ID
		}
	}
	twin, found := c.byDigest[p.Digest]
	if !found || s.fits(p.Size) != nil {
		return false
	}
	var data bytes.Buffer
	if getterOf(s.folder, c.dir).Verified(ctx, twin, &data) != nil || s.keep(c.dir, p.ID, data.Bytes()) != nil {
		return false
	}
	c.stored[p] = true
	s.copier.Wake(inventory.Data) // It has counted the piece as lacking.
	return true
}

func (s *sweep) isOnOthers(ctx context.Context, p pieces.Piece, c *contents) bool {
	if c.onOthers == nil {
		c.onOthers, s.silent = s.listOnEach(ctx, c.dir, 0, s.silent)
	}
	return c.onOthers[p]
}
