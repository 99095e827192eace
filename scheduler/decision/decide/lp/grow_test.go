package lp

import (
	"math"
	"testing"
)

// A solver that is given the same model again, with more rows and columns and
// other bounds, finds what one finds that never saw it before.
func TestSolverFollowsAGrowingModel(t *testing.T) {
	rng := uint64(5)
	draw := func(n int) int {
		rng = rng*6364136223846793005 + 1442695040888963407
		return int(rng >> 33 % uint64(n))
	}
	optimal := 0
	for range 300 {
		m := &Model{Maximize: draw(2) == 0}
		rows := 2 + draw(5)
		for range rows {
			m.AddRow(-Inf, float64(10+draw(1000)))
		}
		column := func() int {
			var at []int32
			var by []float64
			for i := range m.Rows() {
				if draw(3) > 0 {
					at, by = append(at, int32(i)), append(by, float64(1+draw(5000))/100)
				}
			}
			c := m.AddCol(float64(draw(2000)-1000), 0, float64(1+draw(50)), at, by)
			m.Leave()
			return c
		}
		var old []int
		for range 3 + draw(8) {
			old = append(old, column())
		}
		var v Solver
		var from *Basis
		for round := range 4 {
			got := v.Solve(m, from, 0)
			fresh := *m // another address: nothing is known of it
			want := Solve(&fresh, nil, 0)
			if got.Status != want.Status || got.Status == Optimal && math.Abs(got.Objective-want.Objective) > 1e-9*(1+math.Abs(want.Objective)) {
				t.Fatalf("round %d: %v %.12g, from scratch %v %.12g", round, got.Status, got.Objective, want.Status, want.Objective)
			}
			if got.Status == Optimal {
				optimal++
			}
			from = &Basis{Cols: append([]Place(nil), got.Basis.Cols...), Rows: append([]Place(nil), got.Basis.Rows...)}
			row := m.AddRow(-Inf, float64(1+draw(40)))
			from.Rows = append(from.Rows, Basic)
			for _, c := range old {
				if draw(2) == 0 {
					m.Put(c, row, 1)
				}
			}
			old = old[:0]
			for range 1 + draw(4) {
				old = append(old, column())
				from.Cols = append(from.Cols, AtLower)
			}
			m.SetCol(draw(m.Cols()), 0, float64(draw(30)))
			m.SetRow(draw(rows), -Inf, float64(5+draw(900)))
			if draw(8) == 0 { // emptied, it is another model
				again := Model{Maximize: m.Maximize, laid: m.laid + 1}
				for i := range m.rowUp {
					again.AddRow(m.rowLo[i], m.rowUp[i]*2)
				}
				for c := range m.cost {
					rows, by := m.Col(c)
					again.AddCol(m.cost[c], m.lo[c], m.up[c], rows, by)
					again.Leave()
				}
				*m = again // as Reset leaves it
			}
		}
	}
	if optimal < 1000 {
		t.Fatalf("only %d of 1200 programs had an optimum", optimal)
	}
}

// A coefficient needs room that was left for it, and a row of its own.
func TestPutRefuses(t *testing.T) {
	var m Model
	m.AddRow(0, 1)
	m.AddRow(0, 1)
	m.AddCol(1, 0, 1, []int32{0}, []float64{1})
	m.AddCol(1, 0, 1, []int32{0}, []float64{1})
	m.Leave()
	for _, at := range [][2]int{{0, 1}, {1, 0}} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("column %d took row %d", at[0], at[1])
				}
			}()
			m.Put(at[0], at[1], 1)
		}()
	}
	m.Put(1, 1, 2)
	if rows, by := m.Col(1); len(rows) != 2 || rows[1] != 1 || by[1] != 2 {
		t.Errorf("column 1 is %v %v", rows, by)
	}
}
