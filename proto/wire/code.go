package wire

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/code"
)

// CodeChunks adapts a stream to code.Folder.Save.
func CodeChunks(stream interface {
	Recv() (*sluicev1.CodeChunk, error)
}) func() ([]byte, error) {
	return func() ([]byte, error) {
		chunk, err := stream.Recv()
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, FromStatus(err)
		}
		return chunk.GetData(), err
	}
}

// DownloadCode stores a server's archive in a folder, and verifies its digest.
func DownloadCode(ctx context.Context, conn grpc.ClientConnInterface, req *sluicev1.DownloadCodeRequest, folder code.Folder) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := sluicev1.NewCodeClient(conn).DownloadCode(ctx, req)
	if err != nil {
		return FromStatus(err)
	}
	_, err = folder.Save(CodeChunks(stream), req.GetDigest())
	return err
}
