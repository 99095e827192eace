package lp

import (
	"math"
	"math/rand/v2"
	"testing"
)

// The sparse solves agree with the dense ones. Small whole coefficients make sums cancel exactly,
// as they do in a scheduling program.
func TestSparseSolvesAgreeWithDenseOnes(t *testing.T) {
	const rows, cols = 8, 24
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 1))
		m := &Model{}
		for range rows {
			m.AddRow(-Inf, 10)
		}
		for range cols {
			var at []int32
			var values []float64
			for i := range int32(rows) {
				if v := rng.IntN(5) - 2; v != 0 && v%2 != 0 {
					at, values = append(at, i), append(values, float64(v))
				}
			}
			m.AddCol(1, 0, 1, at, values)
		}
		var s simplex
		s.prepare(m)
		s.load(nil)
		agree := func(what string, sparse []float64, solve func(in, out []float64), in []float64) {
			t.Helper()
			dense := make([]float64, rows)
			solve(in, dense)
			for i := range dense {
				if math.Abs(sparse[i]-dense[i]) > 1e-9 {
					t.Fatalf("seed %d: the sparse %s is %v, the dense %v", seed, what, sparse, dense)
				}
			}
		}
		for q := range cols {
			slot, unit, column := rng.IntN(rows), make([]float64, rows), make([]float64, rows)
			unit[slot] = 1
			s.solveRow(slot)
			agree("row", s.rho.v, s.f.btran, unit)
			at, values := s.column(q)
			for k, i := range at {
				column[i] = values[k]
			}
			s.solveColumn(q)
			agree("column", s.alpha.v, s.f.ftran, column)
			if math.Abs(s.alpha.v[slot]) > 0.1 {
				s.enter(slot, q, AtLower, 0, false)
			}
			if q == cols/2 {
				s.refactor()
			}
		}
	}
}
