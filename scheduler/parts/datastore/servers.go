package datastore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io"
	"os"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/transfer"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pieces"
)

// Without a bucket, every server keeps every piece. A piece counts once a majority has it.

const (
	peerTimeout = time.Minute
	// stragglerWait is how long a call waits for the last servers, once a majority has answered.
	stragglerWait = time.Second
)

// askOthers calls the other servers at once. It fails unless they make a majority with this one.
func (s *Store) askOthers(ctx context.Context, call func(context.Context, sluicev1.DataClient) error) error {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	others := s.cluster.Others()
	answers := make(chan error, len(others))
	for _, address := range others {
		go func() { answers <- s.ask(ctx, address, call) }()
	}
	var failure error
	done := 1
	for range others {
		if err := <-answers; err != nil {
			failure = err
		} else if done++; done == s.majority() {
			time.AfterFunc(stragglerWait, cancel)
		}
	}
	switch {
	case done >= s.majority():
		return nil
	case workload.KindOf(failure) == workload.Exhausted:
		return failure
	}
	return workload.Errorf(workload.Unavailable, "only %d of %d servers serve the store: %v", done, len(others)+1, failure).Hint("sluice cluster status")
}

func (s *Store) majority() int { return (len(s.cluster.Others())+1)/2 + 1 }

func (s *Store) ask(ctx context.Context, address string, call func(context.Context, sluicev1.DataClient) error) error {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	conn, err := s.cluster.Dial(address)
	if err != nil {
		return err
	}
	return wire.FromStatus(call(ctx, sluicev1.NewDataClient(conn)))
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
	safe, majority := map[pieces.Piece]bool{}, s.majority()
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
	req := &sluicev1.PieceRequest{Dir: dir, Upload: id.Upload, Digest: id.Digest.String()}
	for _, address := range s.cluster.Others() {
		err := s.ask(ctx, address, func(ctx context.Context, c sluicev1.DataClient) error { return transfer.GetPiece(ctx, c, req, to) })
		if err == nil && sha256.Sum256(to.Bytes()) == id.Digest {
			s.keep(dir, id, to.Bytes())
			return nil
		}
		if err != nil && workload.KindOf(err) != workload.NotFound {
			failure = workload.Errorf(workload.Unavailable, "cannot fetch a piece from the server at %s: %v", address, err)
		}
	}
	return failure
}

func (s *Store) keep(dir string, id pieces.ID, data []byte) {
	err := s.folder.put(dir, pieces.Piece{ID: id, Size: int64(len(data))}, s.fits, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
	if err != nil {
		s.env.Logger.Warn("cannot keep this server's copy of a piece", "dir", dir, "err", err)
	}
}
