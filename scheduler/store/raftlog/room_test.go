package raftlog

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// shareRoom gives the servers s1 to s3 large disks, of which each knows the others' too.
func shareRoom(c *Config, freeMiB func(i byte) int64) {
	of := func(id string) Room { return Room{freeMiB(id[1]-'1') << 20, 1 << 40} }
	c.room = func(string) Room { return of(c.ID) }
	c.RoomOf = func(s Server) (Room, bool) { return of(s.ID), false }
}

func TestLeadershipMovesOnlyToMoreRoom(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		freeMiB      [3]int64
		moves, takes bool
	}{
		{[3]int64{150, 150, 150}, false, true},
		{[3]int64{70, 250, 10}, false, true},
		{[3]int64{10, 20, 30}, false, false},
		{[3]int64{150, 150, 300}, true, true},
		{[3]int64{10, 150, 150}, true, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := newVirtualGroup(t)
			var filled atomic.Bool
			free := func(i byte) int64 {
				if filled.Load() {
					return tt.freeMiB[i]
				}
				return 1 << 20
			}
			ms := g.three(func(c *Config) { shareRoom(c, free) })
			term := ms[0].Stats().Term
			filled.Store(true)
			if tt.moves {
				time.Sleep(time.Minute)
				term = ms[1].Stats().Term
			}
			var err error
			for i := range uint64(14) {
				time.Sleep(5 * time.Second)
				_ = ms[1].CatchUp(t.Context()) // Its barrier must depose nobody.
				_, _, err = ms[1].Propose(t.Context(), command(i))
			}
			got := [...]any{ms[1].Stats().Term - term, !ms[0].IsLeader(), err == nil}
			if want := [...]any{uint64(0), tt.moves, tt.takes}; got != want {
				t.Errorf("further elections, a handover and a write with %v MiB: got %v (%v), want %v", tt.freeMiB, got, err, want)
			}
		})
	}
}
