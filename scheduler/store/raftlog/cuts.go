package raftlog

import (
	"context"
	"errors"
	"time"
)

// A deposed leader cuts entries off its log's end. raft-wal then begins a new file of full size, and
// keeps the old file open until a snapshot drops all its entries. A quiet cluster with a bad link
// would gather hundreds of such files, so a few cuts cause a snapshot that keeps few entries.
const (
	maxCuts            = 3
	cutsTrailing       = 64
	cutSnapshotTimeout = 30 * time.Second
)

// dropCutFiles removes the files that cuts have left. Only keepRoom calls it, as both reload raft's settings.
func (r *Replica) dropCutFiles() error {
	if r.disk == nil || r.disk.cuts.Load() < maxCuts {
		return nil
	}
	r.disk.cuts.Store(0)
	usual := r.raft.ReloadableConfig()
	brief := usual
	brief.TrailingLogs = min(usual.TrailingLogs, cutsTrailing)
	if err := r.raft.ReloadConfig(brief); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), cutSnapshotTimeout)
	defer cancel()
	return errors.Join(r.Snapshot(ctx), r.raft.ReloadConfig(usual))
}
