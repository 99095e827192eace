package api

import (
	"slices"
	"testing"
)

func TestTailFindsTheLastLinesWhereverALogIsCut(t *testing.T) {
	for log, want := range map[string][]int64{"a\nbb\n\nccc\n": {5, 6}, "a\nbb\ncc": {2, 5}, "only": {0}} {
		for cut := range len(log) {
			tail := lineStarts{max: 2}
			tail.add([]byte(log[:cut]), 0)
			tail.add([]byte(log[cut:]), int64(cut))
			if !slices.Equal(tail.offsets, want) {
				t.Errorf("%q cut at %d: got the offsets %v, want %v", log, cut, tail.offsets, want)
			}
		}
	}
}
