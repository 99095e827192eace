package transfer

import (
	"context"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// Source reads one part of a job's copy.
func (s Store) Source(ctx context.Context, part workload.NodeTree) filetree.Source {
	return pieces.Source(ctx, s.Getter(part.Tree), part)
}

// Stored finds a piece that the upload may list without sending it.
func (u *Upload) Stored(digest pieces.Digest) (pieces.ID, bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	id, stored := u.stored[digest]
	return id, stored
}
