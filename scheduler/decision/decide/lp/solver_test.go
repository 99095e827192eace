package lp

import (
	"math/rand"
	"reflect"
	"testing"
)

// A Solver that has seen other programs answers as a fresh one does, to the last
// bit, and a program like the last one costs it no memory.
func TestSolverForgets(t *testing.T) {
	rng := rand.New(rand.NewSource(1))
	draw := func(rows, cols int) *Model {
		m := &Model{Maximize: rng.Intn(2) == 0}
		for range rows {
			m.AddRow(-Inf, 1+10*rng.Float64())
		}
		for range cols {
			var at []int32
			var v []float64
			for i := range rows {
				if rng.Intn(3) == 0 {
					at, v = append(at, int32(i)), append(v, 0.1+rng.Float64())
				}
			}
			m.AddCol(rng.Float64()-0.3, 0, 1+rng.Float64(), at, v)
		}
		return m
	}
	var kept Solver
	for i := range 200 {
		m := draw(2+rng.Intn(12), 3+rng.Intn(30))
		want := Solve(m, nil, 0)
		if got := kept.Solve(m, nil, 0); !reflect.DeepEqual(got, want) {
			t.Fatalf("program %d: %v and %g, fresh %v and %g", i, got.Status, got.Objective, want.Status, want.Objective)
		}
	}
	m := draw(12, 30)
	if n := testing.AllocsPerRun(10, func() { kept.Solve(m, nil, 0) }); n > 20 {
		t.Errorf("%g allocations for a program like the last", n)
	}
}
