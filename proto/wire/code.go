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

// UploadCode sends an archive to a server, and returns its digest.
func UploadCode(ctx context.Context, conn grpc.ClientConnInterface, tenant string, archive io.Reader) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := sluicev1.NewCodeClient(conn).UploadCode(ctx)
	if err != nil {
		return "", err
	}
	if err = stream.Send(&sluicev1.CodeChunk{Tenant: tenant}); err == nil {
		err = code.Send(archive, func(chunk []byte) error { return stream.Send(&sluicev1.CodeChunk{Data: chunk}) })
	}
	if err != nil && !errors.Is(err, io.EOF) { // After io.EOF the answer holds the server's reason.
		return "", err
	}
	answer, err := stream.CloseAndRecv()
	return answer.GetDigest(), err
}

// DownloadCode stores a server's archive in a folder, and verifies its digest.
func DownloadCode(ctx context.Context, conn grpc.ClientConnInterface, req *sluicev1.DownloadCodeRequest, folder code.Saver) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := sluicev1.NewCodeClient(conn).DownloadCode(ctx, req)
	if err != nil {
		return FromStatus(err)
	}
	_, err = folder.Save(CodeChunks(stream), req.GetDigest())
	return err
}
