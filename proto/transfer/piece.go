package transfer

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// PutPiece sends a piece to a server.
func PutPiece(ctx context.Context, c sluicev1.DataClient, req *sluicev1.PieceRequest, content io.Reader) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.PutPiece(ctx)
	if err != nil {
		return err
	}
	if err = stream.Send(&sluicev1.PieceChunk{Piece: req}); err == nil {
		_, err = io.Copy(Chunks(stream.Send), content)
	}
	if err != nil && !errors.Is(err, io.EOF) { // After io.EOF the answer holds the server's reason.
		return err
	}
	_, err = stream.CloseAndRecv()
	return err
}

// Chunks is a writer that sends messages.
type Chunks func(*sluicev1.PieceChunk) error

func (send Chunks) Write(p []byte) (int, error) {
	for chunk := range slices.Chunk(p, filetree.Chunk) {
		if err := send(&sluicev1.PieceChunk{Data: chunk}); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// GetPiece replaces a buffer's content by a piece, from a server or from the address that it names.
func GetPiece(ctx context.Context, c sluicev1.DataClient, req *sluicev1.PieceRequest, to *bytes.Buffer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	to.Reset()
	stream, err := c.GetPiece(ctx, req)
	for err == nil && to.Len() <= pieces.MaxSize {
		var chunk *sluicev1.PieceChunk
		if chunk, err = stream.Recv(); chunk.GetUrl() != "" {
			return Link{URL: chunk.GetUrl()}.Get(ctx, to)
		}
		to.Write(chunk.GetData())
	}
	if err == io.EOF {
		return nil
	}
	return wire.FromStatus(err)
}
