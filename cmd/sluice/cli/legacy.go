package cli

import (
	"context"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload/legacy"
)

// UseLegacy reports whether the cluster keeps an earlier release's behaviour. Call it only where the
// answer changes what the command does, because the server then warns the user and tells the admin.
func UseLegacy(ctx context.Context, c *client.Client, b legacy.Behaviour) (bool, error) {
	m, err := c.ListLegacy(ctx, &sluicev1.ListLegacyRequest{Use: string(b)})
	if wire.IsUnknownMethod(err) { // The server is that release itself.
		return true, nil
	}
	return len(m.GetKept()) > 0, err
}
