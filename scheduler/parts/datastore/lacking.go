package datastore

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/copier"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// wholeDirs spares a comparison the directories that were whole, while neither they nor their trees change.
type wholeDirs struct {
	mu      sync.Mutex
	records map[string]string
}

// Lacking implements copier.Holder.
func (s *Store) Lacking(ctx context.Context, _ []copier.Offer) (items []copier.Item, _ error) {
	v := s.cluster.View()
	if !v.Data.InUse() {
		return nil, nil
	}
	s.whole.mu.Lock()
	defer s.whole.mu.Unlock()
	live, records := liveIn(v, false), map[string]string{}
	for _, dir := range slices.Sorted(maps.Keys(live)) {
		record, before := fmt.Sprint(live[dir]), len(items)
		if info, err := os.Stat(s.folder.path(dir)); err == nil {
			record += info.ModTime().String()
		}
		if s.whole.records[dir] != record {
			s.folder.eachLacking(ctx, dir, live[dir], func(tree workload.Tree, p pieces.Piece) {
				items = append(items, copier.Item{ID: p.Path(dir), Name: nameOf(tree), Bytes: p.Size, Fetch: s.copyPiece(dir, p)})
			})
		}
		if len(items) == before {
			records[dir] = record
		}
	}
	s.whole.records = records
	return items, nil
}

func (s *Store) copyPiece(dir string, p pieces.Piece) copier.Call {
	return func(ctx context.Context, conn grpc.ClientConnInterface) error {
		size := min(p.Size, pieces.MaxSize)
		if err := cmp.Or(s.reclaim(ctx, roomFor(size)), s.fits(size)); err != nil {
			return err
		}
		var data bytes.Buffer
		if err := fetchPiece(dir, p.ID, &data)(ctx, conn); err != nil {
			return err
		}
		return s.keep(dir, p.ID, data.Bytes())
	}
}

// liveIn returns the live trees of one place by directory, the newest first.
func liveIn(v *state.View, inBucket bool) map[string][]workload.Tree {
	live := map[string][]workload.Tree{}
	for dir, trees := range v.LiveTrees() {
		trees = slices.DeleteFunc(trees, func(t workload.Tree) bool { return t.Bucket != inBucket || t.Manifest == "" })
		slices.SortFunc(trees, func(a, b workload.Tree) int {
			return cmp.Or(cmp.Compare(b.Upload, a.Upload), cmp.Compare(a.Manifest, b.Manifest))
		})
		if len(trees) > 0 {
			live[dir] = trees
		}
	}
	return live
}

// eachLacking visits each piece of a directory's trees that the folder lacks, once. A lacking manifest has its tree's size.
func (f folder) eachLacking(ctx context.Context, dir string, trees []workload.Tree, visit func(workload.Tree, pieces.Piece)) {
	seen, _ := list(ctx, f, dir) // What cannot be listed is lacking.
	for _, tree := range trees {
		manifest, _, err := getterOf(f, dir).Manifest(ctx, tree)
		if err != nil {
			id, _ := pieces.ParseID(tree.Upload, tree.Manifest) // The end of the upload has checked it.
			visit(tree, pieces.Piece{ID: id, Size: tree.Bytes})
		}
		for _, p := range manifest {
			if !seen[p] {
				seen[p] = true
				visit(tree, p)
			}
		}
	}
}

// nameOf names a tree's set or job. Versions share pieces, so a server has a set only with all of them.
func nameOf(tree workload.Tree) string {
	tenant, subject := state.IDOf(tree).Subject()
	return fmt.Sprintf("%s's %s", tenant, subject)
}

// NamesIn names the sets and jobs that have files in the bucket, or on the servers.
func NamesIn(v *state.View, inBucket bool) []string {
	names := map[string]bool{}
	for _, trees := range liveIn(v, inBucket) {
		names[nameOf(trees[0])] = true
	}
	return slices.Sorted(maps.Keys(names))
}

// LackingIn names the sets and jobs whose files belong on the servers, and are not whole in a data directory.
func LackingIn(ctx context.Context, dataDir string, v *state.View) []string {
	own, names := folder(filepath.Join(dataDir, inventory.StoreDir)), map[string]bool{}
	for dir, trees := range liveIn(v, false) {
		own.eachLacking(ctx, dir, trees, func(tree workload.Tree, _ pieces.Piece) { names[nameOf(tree)] = true })
	}
	return slices.Sorted(maps.Keys(names))
}
