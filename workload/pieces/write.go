package pieces

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"sync"

	"github.com/sluice-project/sluice/workload"
)

const (
	// parallel is how many pieces of one archive travel at once.
	parallel = 4
	// Pieces of small files have about fineSize, so that one changed file costs little. After fineCount pieces
	// they grow, so that a large set fits its manifest.
	fineSize  = 512 << 10
	fineCount = 4096
	// headerSize is what a file takes in an archive besides its content.
	headerSize = 512
)

// Put stores a piece unless the store has it, and returns its id. It must not keep data.
type Put func(ctx context.Context, digest Digest, data []byte) (ID, error)

// Write stores what pack writes, and returns the manifest's id. pack runs on the caller's goroutine.
func Write(ctx context.Context, put Put, pack func(io.Writer) error) (ID, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	c := &cutter{ctx: ctx, fail: fail, put: put, free: make(chan []byte, parallel+1)}
	for range parallel {
		c.free <- nil
	}
	if err := pack(c); err != nil {
		fail(err)
	}
	c.cut()
	c.sending.Wait()
	if err := context.Cause(ctx); err != nil {
		return ID{}, err
	}
	manifest := make(Manifest, len(c.pieces))
	for i, p := range c.pieces {
		manifest[i] = *p
	}
	data := manifest.Encode()
	return put(ctx, sha256.Sum256(data), data)
}

// cutter implements filetree.Cutter.
type cutter struct {
	ctx     context.Context
	fail    context.CancelCauseFunc
	put     Put
	current []byte
	written int64
	free    chan []byte
	pieces  []*Piece
	sending sync.WaitGroup
}

// BeginFile cuts by a file's name and size alone, so a change moves no cut at another file. A large file
// always begins a piece.
func (c *cutter) BeginFile(name string, size int64) {
	mean := int64(fineSize)
	if len(c.pieces) >= fineCount {
		mean = MaxSize
	}
	sum := sha256.Sum256([]byte(name))
	if int64(binary.BigEndian.Uint32(sum[:]))%mean < size+headerSize {
		c.cut()
	}
}

func (c *cutter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if err := context.Cause(c.ctx); err != nil {
			return 0, err
		}
		n := min(len(rest), MaxSize-len(c.current))
		if len(c.current)+n > fineSize && cap(c.current) < MaxSize { // Growing in steps would leave much garbage.
			c.current = append(make([]byte, 0, MaxSize), c.current...)
		}
		c.current, rest = append(c.current, rest[:n]...), rest[n:]
		if len(c.current) == MaxSize {
			c.cut()
		}
	}
	c.written += int64(len(p))
	return len(p), nil
}

// cut sends the current piece, and waits for a free buffer.
func (c *cutter) cut() {
	if len(c.current) == 0 || c.ctx.Err() != nil {
		return
	}
	data, piece := c.current, &Piece{Size: int64(len(c.current))}
	if !c.add(piece) {
		return
	}
	c.sending.Go(func() {
		var err error
		if piece.ID, err = c.put(c.ctx, sha256.Sum256(data), data); err != nil {
			c.fail(err)
		}
		c.free <- data[:0]
	})
	c.current = <-c.free
}

// add lists a piece, unless the manifest is full.
func (c *cutter) add(piece *Piece) bool {
	if len(c.pieces) == MaxCount {
		c.fail(workload.Errorf(workload.Invalid, "the files need more than %d pieces", MaxCount).Hint("split them into several data sets"))
		return false
	}
	c.pieces = append(c.pieces, piece)
	return true
}
