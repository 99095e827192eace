package filetree

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"slices"
)

// Send passes what write produces to send, in pieces of at most Chunk, and returns its SHA-256.
// send must not keep a piece.
func Send(write func(io.Writer) error, send func(piece []byte) error) ([]byte, error) {
	sum := sha256.New()
	out := bufio.NewWriterSize(io.MultiWriter(sum, sender(send)), Chunk)
	if err := write(out); err != nil {
		return nil, err
	}
	if err := out.Flush(); err != nil {
		return nil, err
	}
	return sum.Sum(nil), nil
}

type sender func([]byte) error

func (send sender) Write(p []byte) (int, error) {
	for piece := range slices.Chunk(p, Chunk) {
		if err := send(piece); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// These errors end a copy that has not arrived as it was sent.
var (
	ErrDamaged = errors.New("the copy's digest differs from the original's")
	ErrCut     = errors.New("the copy broke off")
)

// Receive returns a reader of the pieces that next gives. With the last piece, next gives the sender's
// SHA-256. The reader returns io.EOF only if that is right.
func Receive(next func() (piece, digest []byte, err error)) io.Reader {
	return &receiver{next: next, sum: sha256.New()}
}

type receiver struct {
	next func() (piece, digest []byte, err error)
	sum  hash.Hash
	rest []byte
	err  error
}

func (r *receiver) Read(p []byte) (int, error) {
	for len(r.rest) == 0 && r.err == nil {
		r.err = r.fill()
	}
	if len(r.rest) == 0 {
		return 0, r.err
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

func (r *receiver) fill() error {
	piece, digest, err := r.next()
	if err == io.EOF {
		return ErrCut
	}
	if err != nil {
		return err
	}
	r.rest = piece
	r.sum.Write(piece)
	switch {
	case len(digest) == 0:
		return nil
	case !bytes.Equal(digest, r.sum.Sum(nil)):
		return ErrDamaged
	}
	return io.EOF
}
