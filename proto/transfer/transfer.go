// Package transfer moves archives to and from the store, for clients and nodes alike.
package transfer

import (
	"bytes"
	"context"
	"io"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pace"
	"github.com/sluice-project/sluice/workload/pieces"
)

const (
	// pieceTimeout lets four of the largest pieces share 500 kbit/s.
	pieceTimeout = 10 * time.Minute
	maxPause     = 8 * time.Second
	// firstContact is how long an upload tries what has never worked for it, as that is seldom a passing fault.
	firstContact = 10 * time.Second
	// MaxList bounds a message that lists stored pieces.
	MaxList = 8 * pieces.MaxSize
)

// Store is a way to the cluster's store.
type Store struct {
	// Call runs f with a server.
	Call func(ctx context.Context, f func(sluicev1.DataClient) error) error
	// RetryFor is how long one step is repeated while servers or bucket are unavailable.
	RetryFor time.Duration
}

func (s Store) retry(ctx context.Context, step func(context.Context, sluicev1.DataClient) error) error {
	return s.retryUnless(ctx, func() bool { return false }, step)
}

func (s Store) retryUnless(ctx context.Context, hopeless func() bool, step func(context.Context, sluicev1.DataClient) error) error {
	var waited time.Duration
	for pause := time.Second / 4; ; pause = min(2*pause, maxPause) {
		try, cancel := context.WithTimeout(ctx, pieceTimeout)
		err := wire.FromStatus(s.Call(try, func(c sluicev1.DataClient) error { return step(try, c) }))
		cancel()
		kind := workload.KindOf(err)
		passes := kind == workload.Unavailable || kind == workload.NotLeader || workload.WaitOf(err) > 0
		if err == nil || !passes || hopeless() || waited >= s.RetryFor || !pace.Sleep(ctx, pause) {
			return err
		}
		waited += pause
	}
}

// Read passes a tree's verified archive to use.
func (s Store) Read(ctx context.Context, tree workload.Tree, use func(io.Reader) error) error {
	return pieces.Read(ctx, s.Getter(tree), tree, use)
}

// Getter reads the pieces of a tree.
func (s Store) Getter(tree workload.Tree) pieces.Get {
	return func(ctx context.Context, id pieces.ID, to *bytes.Buffer) error {
		req := &sluicev1.PieceRequest{Dir: tree.Dir, Bucket: tree.Bucket, Upload: id.Upload, Digest: id.Digest.String()}
		return s.retry(ctx, func(ctx context.Context, c sluicev1.DataClient) error { return GetPiece(ctx, c, req, to) })
	}
}

// Upload is an open upload.
type Upload struct {
	// Progress gets the archive's bytes so far, and those of them that had to be sent. It may be nil.
	Progress func(done, sent int64)

	store   Store
	request *sluicev1.OpenUploadRequest
	open    *sluicev1.OpenUploadResponse

	putFailed, reached atomic.Bool // They describe the bucket.

	mu         sync.Mutex
	stored     map[pieces.Digest]pieces.ID
	done, sent int64
}

// Open begins or continues an upload.
func (s Store) Open(ctx context.Context, req *sluicev1.OpenUploadRequest) (*Upload, error) {
	u := &Upload{store: s, request: req, stored: map[pieces.Digest]pieces.ID{}}
	began := time.Now()
	hopeless := func() bool { return time.Since(began) >= firstContact }
	err := s.retryUnless(ctx, hopeless, func(ctx context.Context, c sluicev1.DataClient) (err error) {
		u.open, err = c.OpenUpload(ctx, req, grpc.MaxCallRecvMsgSize(MaxList))
		return err
	})
	if err != nil {
		return nil, err
	}
	stored, err := pieces.Decode(u.open.GetStored())
	for _, p := range stored {
		u.stored[p.Digest] = p.ID
	}
	return u, err
}

// checkRoom counts the pieces that the store lacks, if the server asks for that, and fails unless they fit. Nothing is
// then sent or deleted for an upload that cannot end.
func (u *Upload) checkRoom(ctx context.Context, pack func(io.Writer) error) error {
	if !u.open.GetCountFirst() {
		return nil
	}
	trial := &Upload{open: u.open, stored: maps.Clone(u.stored)}
	count := func(_ context.Context, digest pieces.Digest, data []byte) (pieces.ID, error) {
		id, stored := trial.claim(digest)
		if !stored {
			trial.count(0, int64(len(data)))
		}
		return id, nil
	}
	if _, err := pieces.Write(ctx, count, pack); err != nil {
		return err
	}
	req := proto.CloneOf(u.request)
	req.MissingBytes = trial.sent
	_, err := u.store.Open(ctx, req)
	return err
}

// Write sends what pack writes, and returns the digest of its manifest. It may call pack twice.
func (u *Upload) Write(ctx context.Context, pack func(io.Writer) error) (string, error) {
	if err := u.checkRoom(ctx, pack); err != nil {
		return "", err
	}
	id, err := pieces.Write(ctx, u.put, pack)
	return id.Digest.String(), err
}

func (u *Upload) put(ctx context.Context, digest pieces.Digest, data []byte) (pieces.ID, error) {
	id, stored := u.claim(digest)
	size := int64(len(data))
	if stored {
		u.count(size, 0)
		return id, nil
	}
	req := &sluicev1.PieceRequest{Dir: u.open.GetDir(), Upload: id.Upload, Digest: digest.String(), Bytes: size}
	var err error
	if u.open.GetBucket() {
		err = u.putInBucket(ctx, req, data)
	} else {
		err = u.store.retry(ctx, func(ctx context.Context, c sluicev1.DataClient) error {
			return PutPiece(ctx, c, req, bytes.NewReader(data))
		})
	}
	if err == nil {
		u.count(size, size)
	}
	return id, err
}

// claim returns a piece's id, and whether the piece is stored or on its way.
func (u *Upload) claim(digest pieces.Digest) (pieces.ID, bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	_, stored := u.stored[digest]
	if !stored {
		u.stored[digest] = pieces.ID{Upload: u.open.GetUpload(), Digest: digest}
	}
	return u.stored[digest], stored
}

func (u *Upload) count(done, sent int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.done += done
	u.sent += sent
	if u.Progress != nil {
		u.Progress(u.done, u.sent)
	}
}

// Finish closes the upload. It fills in the request's dir and upload.
func (u *Upload) Finish(ctx context.Context, req *sluicev1.FinishUploadRequest) (set *sluicev1.DataSet, err error) {
	req.Dir, req.Upload = u.open.GetDir(), u.open.GetUpload()
	err = u.store.retry(ctx, func(ctx context.Context, c sluicev1.DataClient) (err error) {
		set, err = c.FinishUpload(ctx, req)
		return err
	})
	return set, err
}
