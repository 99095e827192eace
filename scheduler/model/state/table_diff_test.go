package state

import (
	"maps"
	"testing"

	"pgregory.net/rapid"
)

// The earlier copy and its differences give the present table.
func TestSinceListsEveryChange(t *testing.T) {
	type value struct {
		key uint64
		n   int
	}
	rapid.Check(t, func(t *rapid.T) {
		table := &Table[uint64, value]{}
		change := func() (steps int) {
			for _, key := range rapid.SliceOf(rapid.Uint64Max(40)).Draw(t, "keys") {
				if n := rapid.IntRange(0, 2).Draw(t, "n"); n == 0 {
					table.Delete(key)
				} else {
					table.Put(key, value{key, n})
				}
				steps++
			}
			return steps
		}
		change()
		earlier := table.Clone()
		steps := change()
		got := maps.Collect(earlier.All())
		for before, now := range table.Clone().Since(earlier) {
			steps--
			if now == nil {
				delete(got, before.key)
			} else {
				got[now.key] = *now
			}
		}
		if want := maps.Collect(table.All()); !maps.Equal(got, want) || steps < 0 {
			t.Fatalf("%v, want %v; %d entries more than were changed", got, want, -steps)
		}
	})
}
