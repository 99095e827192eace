package replica

import (
	"context"
	"errors"
	"time"
)

// A deposed leader cuts entries off its log's end. raft-wal then begins a new file of full size, and
// keeps the old file open until a snapshot drops all its entries. A quiet cluster with a bad link
// would gather hundreds of such files, so a few cuts cause a snapshot that keeps few entries.
const (
	cutsMost     = 3
	cutsTrailing = 64
	foldTime     = 30 * time.Second
)

// foldCuts drops the files that cuts have left. Only keepRoom calls it, as both reload raft's settings.
func (r *Replica) foldCuts() error {
	if r.disk == nil || r.disk.cuts.Load() < cutsMost {
		return nil
	}
	r.disk.cuts.Store(0)
	usual := r.raft.ReloadableConfig()
	brief := usual
	brief.TrailingLogs = min(usual.TrailingLogs, cutsTrailing)
	if err := r.raft.ReloadConfig(brief); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), foldTime)
	defer cancel()
	return errors.Join(r.Snapshot(ctx), r.raft.ReloadConfig(usual))
}
