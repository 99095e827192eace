package raftlog

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestTheCacheKeepsNoLargeEntry(t *testing.T) {
	for size, want := range map[int]bool{maxCachedEntry: true, maxCachedEntry + 1: false} {
		below := raft.NewInmemStore()
		cache, err := newLogCache(below)
		if err != nil {
			t.Fatal(err)
		}
		if err := cache.StoreLog(&raft.Log{Index: 1, Data: make([]byte, size)}); err != nil {
			t.Fatal(err)
		}
		var entry raft.Log
		if err := cache.GetLog(1, &entry); err != nil || len(entry.Data) != size {
			t.Fatalf("got %d bytes (%v), want %d", len(entry.Data), err, size)
		}
		if err := below.DeleteRange(1, 1); err != nil {
			t.Fatal(err)
		}
		if got := cache.GetLog(1, &entry) == nil; got != want {
			t.Errorf("an entry of %d bytes is cached: got %v, want %v", size, got, want)
		}
	}
}
