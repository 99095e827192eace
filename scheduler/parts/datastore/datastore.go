// Package datastore keeps data sets and the copies of jobs' files, on the servers or in a bucket. The log has
// their record, and this part their pieces. DESIGN.md has the reasons.
package datastore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/copier"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/scheduler/store/inventory"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// Cluster is what the store needs of the log.
type Cluster interface {
	part.SyncedLog
}

// Location is the cluster's setting. Without an address, the pieces lie on the servers.
type Location struct {
	Address string        `json:"address,omitempty"`
	Access  place.Access  `json:"access,omitzero"`
	Bucket  *place.Bucket `json:"-"`
}

// Open checks the address and sets Bucket. It sends no request.
func (l Location) Open() (_ Location, err error) {
	if l.Address != "" {
		l.Bucket, err = place.OpenBucket("--store", l.Address, l.Access)
	}
	return l, err
}

// Store is one server's way to the pieces.
type Store struct {
	// NewestBackup returns the log index of the cluster's newest backup, or 0. It is set before Run.
	NewestBackup func(context.Context) uint64
	// StatDisk describes the folder's disk. A test replaces it before Run.
	StatDisk func(dir string) (workload.Disk, error)

	env      part.Env
	cluster  Cluster
	copier   *copier.Copier
	location part.Setting[Location]
	folder   folder
	pending  pending
	counted  usageCache
	relaying identity.Turns // It bounds the pieces that pass through memory, as the folder does not take them.
	// rewriting lets a tenant's rewrites take turns, as a second one for a job would close the upload of the first.
	rewriting identity.Turns
	// sweeping guards the sweepers, and health the leader's updates of state.StoreHealth.
	sweeping, health   sync.Mutex
	ofFolder, ofBucket sweeper
	purging            sync.Mutex   // It is held while a deleted piece is removed.
	deletedBytes       atomic.Int64 // Deleted pieces take so much of the folder, and give way to anything.
	whole              wholeDirs
	unreachable        sync.Map // It holds the directories with a piece that only a silent server may have.
	findings           findings
	removals           removals
	auditDue           signal // A piece may be lost, so the leader's audit need not wait for its turn.
}

// New returns the store of a server.
func New(env part.Env, cluster Cluster, peers *copier.Copier, location part.Setting[Location]) *Store {
	s := &Store{env: env, cluster: cluster, copier: peers, location: location, folder: folder(filepath.Join(env.Dir, inventory.StoreDir))}
	s.loadDeleted()
	peers.Add(inventory.Data, s)
	s.StatDisk = part.StatDisk
	s.pending.uploads = map[state.TreeID]*pendingUpload{}
	s.auditDue, s.removals.due = make(signal, 1), make(signal, 1)
	s.removals.verified = map[string]time.Time{}
	return s
}

// signal wakes a loop. It has room for one value.
type signal chan struct{}

func (s signal) send() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// objects is this server's folder, or a bucket.
type objects interface {
	// Walk visits the entries of a directory, whose name ends with a slash, as do those of the directories in it.
	Walk(ctx context.Context, dir string, visit func(name string, size int64)) error
	Get(ctx context.Context, name string, to io.Writer) error
	Remove(ctx context.Context, name string) error
}

func (s *Store) bucket() (*place.Bucket, error) {
	if b := s.location.Get().Bucket; b != nil {
		return b, nil
	}
	return nil, workload.Errorf(workload.NotFound, "the files lie in a bucket, and the cluster has none now").Hint("set the servers' --store again, or upload again")
}

// Prepare brings the store's setting into the log, unless it is there.
func (s *Store) Prepare(ctx context.Context) error {
	v, address := s.cluster.View(), s.location.Get().Address
	if !v.Has(state.FeatureData) {
		return workload.Errorf(workload.Conflict, "this cluster has no store until all its servers are upgraded").Hint("sluice cluster status; then sluice cluster raise")
	}
	if v.Data.Prefix != "" && v.Data.Bucket == address {
		return nil
	}
	return s.record(ctx, state.DataChanged{Placed: &state.StorePlaced{Prefix: strings.ToLower(rand.Text()[:16]), Bucket: address}})
}

// record commits a change of the server's own.
func (s *Store) record(ctx context.Context, c state.DataChanged) error {
	index, _, err := s.cluster.Propose(ctx, state.Command{Actor: "server/" + s.env.Self, Data: &c})
	if err == nil {
		part.AwaitCommitted(ctx, s.cluster, index)
	}
	return err
}

// commit commits a change of the caller's.
func (s *Store) commit(ctx context.Context, c state.DataChanged) error {
	_, _, err := part.Commit(ctx, s.cluster, state.Command{Data: &c})
	return err
}

// getter reads the pieces of one directory.
func (s *Store) getter(dir string, inBucket bool) pieces.Get {
	return func(ctx context.Context, id pieces.ID, to *bytes.Buffer) error {
		if !inBucket {
			return s.getFromServers(ctx, dir, id, to)
		}
		bucket, err := s.bucket()
		if err != nil {
			return err
		}
		return getterOf(bucket, dir)(ctx, id, to)
	}
}

func getterOf(from objects, dir string) pieces.Get {
	return func(ctx context.Context, id pieces.ID, to *bytes.Buffer) error {
		err := from.Get(ctx, id.Path(dir), pieces.LimitWriter(to, pieces.MaxSize))
		if workload.KindOf(err) == workload.NotFound {
			return errNoPiece
		}
		// A bucket may break off its answer, and callers then try again.
		if err != nil && !errors.Is(err, pieces.ErrDamaged) && !errors.Is(err, fs.ErrPermission) {
			return workload.Errorf(workload.Unavailable, "cannot read a piece: %w", err)
		}
		return err
	}
}

var errNoPiece = workload.Errorf(workload.NotFound, "the store lacks a piece, or its only copy was corrupt").Hint("upload the files again")

// list returns the pieces of a directory. It passes over every other name.
func list(ctx context.Context, from objects, dir string) (map[pieces.Piece]bool, error) {
	found := map[pieces.Piece]bool{}
	err := from.Walk(ctx, dir+"/", func(name string, size int64) {
		if in, id, ok := pieces.ParsePath(name); ok && in == dir && size > 0 && size <= pieces.MaxSize {
			found[pieces.Piece{ID: id, Size: size}] = true
		}
	})
	return found, err
}
