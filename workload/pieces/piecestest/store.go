// Package piecestest keeps trees in memory, for tests and the simulator.
package piecestest

import (
	"bytes"
	"context"
	"io"
	"sync"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// Store is one directory of the store. Its zero value is empty.
type Store struct {
	// Written and Fetched count bytes. A piece that the store has counts too.
	Written, Fetched int

	mu     sync.Mutex
	pieces map[pieces.Digest][]byte
}

// Write stores what pack writes.
func (s *Store) Write(pack func(io.Writer) error) (workload.Tree, error) {
	id, err := pieces.Write(context.Background(), s.put, pack)
	return workload.Tree{Manifest: id.Digest.String()}, err
}

func (s *Store) put(_ context.Context, digest pieces.Digest, data []byte) (pieces.ID, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pieces == nil {
		s.pieces = map[pieces.Digest][]byte{}
	}
	s.pieces[digest] = bytes.Clone(data)
	s.Written += len(data)
	return pieces.ID{Digest: digest}, nil
}

func (s *Store) get(_ context.Context, id pieces.ID, to *bytes.Buffer) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	n, err := to.Write(s.pieces[id.Digest])
	s.Fetched += n
	return err
}

// Stored finds a piece.
func (s *Store) Stored(digest pieces.Digest) (pieces.ID, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return pieces.ID{Digest: digest}, s.pieces[digest] != nil
}

// Open reads a tree's list.
func (s *Store) Open(tree workload.Tree) (*pieces.Files, error) {
	return pieces.OpenFiles(context.Background(), s.get, tree)
}

// Source reads a tree.
func (s *Store) Source(part workload.NodeTree) filetree.Source {
	return pieces.Source(context.Background(), s.get, part)
}
