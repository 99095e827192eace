package datastore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"sync"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/transfer"
	"github.com/sluice-project/sluice/scheduler/parts/copier"
	"github.com/sluice-project/sluice/workload/pieces"
)

// Without a bucket, every server keeps every piece. A piece counts once a majority has it.

// askOthers calls the other servers at once. It fails unless they make a majority with this one.
func (s *Store) askOthers(ctx context.Context, call func(context.Context, sluicev1.DataClient) error) error {
	return s.copier.OnMajority(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		return call(ctx, sluicev1.NewDataClient(conn))
	})
}

// replicate sends a piece of this server's to the others.
func (s *Store) replicate(ctx context.Context, req *sluicev1.PieceRequest, id pieces.ID) error {
	return s.askOthers(ctx, func(ctx context.Context, c sluicev1.DataClient) error {
		file, err := os.Open(s.folder.path(id.Path(req.GetDir())))
		if err != nil {
			return err
		}
		defer file.Close()
		return transfer.PutPiece(ctx, c, req, file)
	})
}

// listOnMajority returns the pieces of a directory that outlast a lost server.
func (s *Store) listOnMajority(ctx context.Context, dir string) (map[pieces.Piece]bool, error) {
	own, err := list(ctx, s.folder, dir)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	copies := map[pieces.Piece]int{}
	for p := range own {
		copies[p]++
	}
	err = s.askOthers(ctx, func(ctx context.Context, c sluicev1.DataClient) error {
		answer, err := c.ListPieces(ctx, &sluicev1.PieceRequest{Dir: dir}, grpc.MaxCallRecvMsgSize(transfer.MaxList))
		if err != nil {
			return err
		}
		theirs, err := pieces.Decode(answer.GetData())
		mu.Lock()
		defer mu.Unlock()
		for _, p := range theirs {
			copies[p]++
		}
		return err
	})
	safe, majority := map[pieces.Piece]bool{}, s.copier.Majority()
	for p, n := range copies {
		if n >= majority {
			safe[p] = true
		}
	}
	return safe, err
}

// getFromServers reads a sound piece, and mends this server's copy from another's. The error is Unavailable while a
// server that may have one does not answer.
func (s *Store) getFromServers(ctx context.Context, dir string, id pieces.ID, to *bytes.Buffer) error {
	failure := getterOf(s.folder, dir).Verified(ctx, id, to)
	if failure == nil {
		return nil
	}
	if err := s.copier.FromAny(ctx, fetchPiece(dir, id, to)); errors.Is(err, copier.ErrNowhere) {
		return failure
	} else if err != nil {
		return err
	}
	if err := s.keep(dir, id, to.Bytes()); err != nil {
		s.env.Logger.Warn("cannot keep this server's copy of a piece", "dir", dir, "err", err)
	}
	return nil
}

// fetchPiece takes a damaged piece for a missing one.
func fetchPiece(dir string, id pieces.ID, to *bytes.Buffer) copier.Call {
	return func(ctx context.Context, conn grpc.ClientConnInterface) error {
		req := &sluicev1.PieceRequest{Dir: dir, Upload: id.Upload, Digest: id.Digest.String()}
		err := transfer.GetPiece(ctx, sluicev1.NewDataClient(conn), req, to)
		if err == nil && sha256.Sum256(to.Bytes()) != id.Digest {
			return errNoPiece
		}
		return err
	}
}

func (s *Store) keep(dir string, id pieces.ID, data []byte) error {
	return s.folder.put(dir, pieces.Piece{ID: id, Size: int64(len(data))}, s.fits, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}
