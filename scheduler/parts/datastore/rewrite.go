package datastore

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// giveUpTimeout bounds the command that closes a failed rewrite.
const giveUpTimeout = 5 * time.Second

// OmitFromCopies rewrites the copies of a stopped job without some entries, and returns what the first changed copy has lost.
// choose returns nil for a copy that stays as it is. No share applies, because a tenant at its limit must be able to delete.
func (s *Store) OmitFromCopies(ctx context.Context, job workload.JobID, choose func(state.Copy) filetree.Omission) (filetree.List, error) {
	if err := s.Prepare(ctx); err != nil {
		return nil, err
	}
	release, err := s.rewriting.Await(ctx, string(s.cluster.View().Jobs.At(job).Spec.Tenant), 1)
	if err != nil {
		return nil, err
	}
	defer release()
	if err := s.record(ctx, state.DataChanged{Rewrite: job}); err != nil {
		return nil, err
	}
	v := s.cluster.View()
	j := v.Jobs.At(job)
	u, open := v.RewriteOf(&j)
	if !open {
		return nil, workload.Errorf(workload.Conflict, "the copies of job %s have changed meanwhile", job).Hint("delete the files again")
	}
	done := state.CopiesRewritten{TreeID: u.TreeID}
	var omitted filetree.List
	for _, c := range j.Copies.All() {
		trees, lost, err := s.rewriteCopy(ctx, u, c, choose(c))
		if err != nil {
			closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), giveUpTimeout)
			defer cancel()
			_ = s.record(closing, state.DataChanged{Rewritten: &state.CopiesRewritten{TreeID: u.TreeID}}) // The upload also expires.
			return nil, err
		}
		done.Trees = append(done.Trees, trees...)
		if omitted == nil {
			omitted = lost
		}
	}
	return omitted, s.record(ctx, state.DataChanged{Rewritten: &done})
}

func (s *Store) rewriteCopy(ctx context.Context, u state.Upload, c state.Copy, omits filetree.Omission) (
	trees []state.RewrittenTree, omitted filetree.List, _ error,
) {
	if omits == nil {
		return nil, nil, nil
	}
	for _, p := range c.Parts {
		tree, lost, err := s.rewriteTree(ctx, u, p.Tree, func(name string) bool { return omits(string(p.Node), name) })
		if err != nil {
			return nil, nil, err
		}
		if len(lost) > 0 {
			trees = append(trees, state.RewrittenTree{Old: p.Tree, New: tree})
			omitted = append(omitted, lost...)
		}
	}
	return trees, omitted, nil
}

// rewriteTree returns a new tree if the old one has entries to omit. With a list of files, it reads only the pieces at their edges.
func (s *Store) rewriteTree(ctx context.Context, u state.Upload, old workload.Tree, omits func(string) bool) (
	_ workload.Tree, omitted filetree.List, _ error,
) {
	get := s.getter(old.Dir, old.Bucket)
	stored, err := reusable(ctx, get, u, old)
	if err != nil {
		return old, nil, err
	}
	pack := func(w io.Writer) error {
		note := func(e filetree.Entry) { omitted = append(omitted, e) }
		return pieces.Read(ctx, get, old, func(r io.Reader) error { return filetree.Omit(w, r, omits, note) })
	}
	switch files, err := pieces.OpenFiles(ctx, get, old); {
	case err == nil:
		var kept filetree.List
		for _, e := range files.List {
			if !e.Deleted && omits(e.Name) {
				omitted = append(omitted, e)
			} else {
				kept = append(kept, e)
			}
		}
		if len(omitted) == 0 {
			return old, nil, nil
		}
		writer := pieces.FileWriter{Base: *files, Stored: stored.find}
		pack = func(w io.Writer) error { return writer.WriteKept(w, kept) }
	case !errors.Is(err, filetree.ErrNoList):
		return old, nil, err
	}
	put := func(ctx context.Context, digest pieces.Digest, data []byte) (pieces.ID, error) {
		id := pieces.ID{Upload: u.Upload, Digest: digest}
		if known, has := stored.LoadOrStore(digest, id); has {
			return known.(pieces.ID), nil
		}
		return id, s.write(ctx, storedDir{u.Dir, u.Bucket}, pieces.Piece{ID: id, Size: int64(len(data))}, data)
	}
	manifest, err := pieces.Write(ctx, put, pack)
	if err != nil || len(omitted) == 0 {
		return old, nil, err
	}
	finished, err := s.verify(ctx, u, manifest.Digest.String())
	return finished.Tree, omitted, err
}

// pieceIDs maps the digests of the pieces that an upload may list to their ids.
type pieceIDs struct{ sync.Map }

func (p *pieceIDs) find(digest pieces.Digest) (pieces.ID, bool) {
	known, has := p.Load(digest)
	id, _ := known.(pieces.ID)
	return id, has
}

// reusable returns the pieces of a tree, unless it lies below another prefix or in another place than the upload.
func reusable(ctx context.Context, get pieces.Get, u state.Upload, tree workload.Tree) (*pieceIDs, error) {
	ids := &pieceIDs{}
	if !slices.Contains(u.Bases, tree) {
		return ids, nil
	}
	manifest, _, err := get.Manifest(ctx, tree)
	for _, p := range manifest {
		ids.Store(p.Digest, p.ID)
	}
	return ids, err
}
