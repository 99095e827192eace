package client

import (
	"bytes"
	"context"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/wire"
)

// UploadCode stores a tar.gz archive of a folder in the cluster, and returns the digest that a
// job names in run.code. The caller may run it, and so may the caller's tenant if there is only one.
func (c *Client) UploadCode(ctx context.Context, archive []byte) (digest string, err error) {
	return c.UploadCodeFor(ctx, "", archive)
}

// UploadCodeFor is UploadCode for the jobs of a named tenant.
func (c *Client) UploadCodeFor(ctx context.Context, tenant string, archive []byte) (digest string, err error) {
	err = c.servers.each(ctx, func(conn grpc.ClientConnInterface) error {
		digest, err = wire.UploadCode(ctx, conn, tenant, bytes.NewReader(archive))
		return err
	})
	return digest, c.servers.convertError(err)
}
