package workload

import (
	"math"
	"testing"
)

func TestUsageAddsUpOverNodes(t *testing.T) {
	a := Usage{User: 10, System: 1, Memory: 5, Peak: 7, Peaks: 7, Nodes: 1, Busy: 50, Watched: 100, GPUMemory: 3}
	b := Usage{User: 20, System: 2, Memory: 6, Peak: 9, Peaks: 9, Nodes: 1, Busy: 100, Watched: 100, GPUMemory: 2}
	want := Usage{User: 30, System: 3, Memory: 11, Peak: 9, Peaks: 16, Nodes: 2, Busy: 150, Watched: 200, GPUMemory: 3}
	if got := a.Plus(b); got != want || b.Plus(a) != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if busy, known := want.Utilisation(); busy != 750_000 || !known {
		t.Errorf("busy for %d, %v", busy, known)
	}
	if _, known := (Usage{}).Utilisation(); known {
		t.Error("what nobody measured is known")
	}
}

// A node that reports impossible figures must not overflow the sums.
func TestUsageOfANodeIsBounded(t *testing.T) {
	wild := Usage{User: math.MaxInt64, System: math.MinInt64, Peak: math.MaxInt64, Peaks: math.MaxInt64, Nodes: -3, Busy: math.MaxInt64, Watched: 1}.Clamped()
	sum := Usage{}
	for range 100 {
		sum = sum.Plus(wild)
	}
	if sum.User <= 0 || sum.System != 0 || sum.Peaks <= 0 || sum.Nodes != 0 {
		t.Errorf("%+v", sum)
	}
	if busy, _ := sum.Utilisation(); busy != One {
		t.Errorf("busy for %d", busy)
	}
}
