package client

import (
	"bytes"
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/code"
)

// UploadCode stores a tar.gz archive of a folder in the cluster, and returns the digest that a
// job names in run.code.
func (c *Client) UploadCode(ctx context.Context, archive []byte) (digest string, err error) {
	err = c.servers.each(ctx, func(conn grpc.ClientConnInterface) error {
		stream, err := sluicev1.NewCodeClient(conn).UploadCode(ctx)
		if err != nil {
			return err
		}
		err = code.Send(bytes.NewReader(archive), func(chunk []byte) error { return stream.Send(&sluicev1.CodeChunk{Data: chunk}) })
		if err != nil && !errors.Is(err, io.EOF) { // After io.EOF the answer holds the server's reason.
			return err
		}
		answer, err := stream.CloseAndRecv()
		digest = answer.GetDigest()
		return err
	})
	return digest, c.servers.convertError(err)
}
