package scheduler

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/scheduler/backup"
	"github.com/sluice-project/sluice/scheduler/cluster"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/config/etcd"
	"github.com/sluice-project/sluice/scheduler/history"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/policy"
	"github.com/sluice-project/sluice/scheduler/replica"
	"github.com/sluice-project/sluice/workload"
)

// Restore says how a backup becomes the data directory of a lone server.
type Restore struct {
	ID, Dir string // as the server will be started; Dir holds nothing but ca/
	Raft    string // address for the other servers' Raft
	// Etcd names the etcd that the server will use. Without endpoints it is the
	// embedded one of Dir, which is filled with the backup's policy.
	Etcd etcd.Options
}

// Restored is what a restore made.
type Restored struct {
	Index     uint64 // of the first state of the new cluster
	Documents int    // policy documents that were written; 0 where etcd had some
	History   bool   // the backup had the history: accounts and changes from before are there
}

// Restore makes the data directory; the next start of the server begins a new
// cluster of one. When it fails, what it made is removed. Errors: Conflict for a
// directory that is in use, Unavailable for an etcd that does not answer.
func (o Restore) Restore(ctx context.Context, f *backup.File) (r Restored, err error) {
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return r, workload.Errorf(workload.Invalid, "data directory: %w", err)
	}
	entries, err := os.ReadDir(o.Dir)
	if err != nil {
		return r, err
	}
	for _, e := range entries {
		if e.Name() != "ca" {
			return r, workload.Errorf(workload.Conflict, "%s holds %s: a backup is restored into an empty directory", o.Dir, e.Name()).
				Hint("choose another directory; only ca, a copy of the cluster's authority, may be there already")
		}
	}
	defer func() {
		if err != nil {
			for _, made := range []string{"etcd", "raft", "history"} {
				err = errors.Join(err, os.RemoveAll(filepath.Join(o.Dir, made)))
			}
		}
	}()
	documents := slices.Collect(f.State.Stored().All()) // orders stay in the state
	o.Etcd.Logged = func() etcd.Logged { return etcd.Logged{Cluster: f.Cluster} }
	var known uint64
	if r.Documents, known, err = o.restorePolicy(ctx, documents); err != nil {
		return r, err
	}
	if f.HistorySize() > 0 {
		if err := o.restoreHistory(f); err != nil {
			return r, err
		}
		r.History = true
	}
	f.State.Revive(part.Wall(), known)
	r.Index = f.State.Index
	err = replica.Plant(cluster.Dir(o.Dir), replica.Seed{ID: o.ID, Address: o.Raft, Index: r.Index, Term: f.Term, State: f.Body})
	if err == nil {
		err = giveToOwner(o.Dir)
	}
	return r, err
}

// restoreHistory puts the history where the server looks for it.
func (o Restore) restoreHistory(f *backup.File) (err error) {
	lines, err := f.Lines()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lines.Close()) }()
	h, err := history.Open(filepath.Join(o.Dir, "history"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, h.Close()) }()
	if err := h.Adopt(f.History); err != nil {
		return err
	}
	if _, err := h.Import(lines); err != nil {
		return err
	}
	if _, whole := h.Contiguous(); !whole {
		return workload.Errorf(workload.Invalid, "the history in the backup does not reach entry %d, at which its state stands", f.History.Index).Hint("take an older backup")
	}
	return nil
}

// giveToOwner gives what lies in a directory to the directory's owner: who restores as root
// does it for the account of the server.
func giveToOwner(dir string) error {
	if os.Geteuid() != 0 {
		return nil // nobody else may give files away
	}
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, int(owner.Uid), int(owner.Gid))
	})
}

// restorePolicy fills an etcd that has no policy. known is the newest entry of the cluster's
// log that etcd has heard of.
func (o Restore) restorePolicy(ctx context.Context, documents []config.Document) (written int, known uint64, err error) {
	opts := o.Etcd
	if opts.Timeout <= 0 {
		opts.Timeout = 10 * time.Second
	}
	source, err := policy.OpenStore(opts, o.Dir, false)
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	there, err := source.Load(ctx)
	if err != nil {
		return 0, 0, err
	}
	if there.Set().Len() > 0 {
		return 0, there.Index, nil
	}
	slices.SortStableFunc(documents, func(a, b config.Document) int { return order(a.Kind) - order(b.Kind) })
	edits := make([]config.Edit, len(documents))
	for i := range documents {
		edits[i].Put = &documents[i]
	}
	for some := range slices.Chunk(edits, 50) {
		if _, err := source.Apply(ctx, config.Batch{Edits: some, Actor: "restore", Comment: "restored from a backup", At: part.Wall()}, config.AnyRevision); err != nil {
			return 0, 0, err
		}
	}
	return len(documents), there.Index, nil
}

// writeOrder puts documents behind those they may name, so that each part of a
// large policy is valid by itself.
var writeOrder = []config.Kind{config.KindFeed, config.KindTariff, config.KindSite, config.KindCoin, config.KindWallet, config.KindPool, config.KindTenant}

func order(k config.Kind) int {
	if i := slices.Index(writeOrder, k); i >= 0 {
		return i
	}
	return len(writeOrder)
}
