package raftlog

import (
	"slices"

	"github.com/hashicorp/raft"
)

// The cache holds at most 16 MiB.
const (
	cachedEntries  = 256
	maxCachedEntry = 64 << 10
)

// logCache serves reads of entries that were just written. Raft's own cache counts only entries, and one job's
// entry may have megabytes. Large entries therefore pass it by.
type logCache struct {
	*raft.LogCache
	below raft.LogStore
}

var _ raft.MonotonicLogStore = logCache{}

func newLogCache(below raft.LogStore) (logCache, error) {
	cache, err := raft.NewLogCache(cachedEntries, below)
	return logCache{LogCache: cache, below: below}, err
}

func (c logCache) StoreLog(l *raft.Log) error { return c.StoreLogs([]*raft.Log{l}) }

// StoreLogs leaves no stale entry in the cache: raft deletes an index before it writes it again, and any deletion
// empties the cache.
func (c logCache) StoreLogs(logs []*raft.Log) error {
	if slices.ContainsFunc(logs, func(l *raft.Log) bool { return len(l.Data) > maxCachedEntry }) {
		return c.below.StoreLogs(logs)
	}
	return c.LogCache.StoreLogs(logs)
}
