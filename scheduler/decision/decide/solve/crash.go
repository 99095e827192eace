package solve

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/lp"
)

// crash rests everything where plan s has it, so that the simplex method starts
// from that plan and not from an idle fleet: a full class has its largest use of
// mining basic in the place of its row, a zone at its cap one more.
func (x *relaxation) crash(s *state) {
	in, p := x.in, x.in.p
	for _, f := range s.offer {
		if f != decide.None && x.has[f] {
			x.offAt[f] = lp.AtUpper
		}
	}
	spare := make([]int, len(p.Classes)) // the second largest use, for a zone's row
	for c := range p.Classes {
		first, second := x.inner(s, c)
		spare[c] = second
		if first == decide.None {
			continue
		}
		if s.usedC[c] >= in.awake[c] {
			x.rowAt[c] = lp.AtUpper
			x.makeBasic(s, first)
		} else {
			spare[c] = first
		}
	}
	for z, cap := range in.capZ {
		if cap < 0 {
			continue
		}
		at, most := decide.None, int64(0)
		for c := range p.Classes {
			if k := spare[c]; k != decide.None && slices.Contains(in.above[c], z) && in.cellW[k] > cap-s.usedW[z] && s.count[k] > most {
				at, most = k, s.count[k]
			}
		}
		if at != decide.None {
			x.rowAt[in.first.zone+z] = lp.AtUpper
			x.makeBasic(s, at)
			spare[p.Mining[at].Class] = decide.None
		}
	}
	for r := range in.rows {
		if in.rows[r].soft && s.act[r] < 0 {
			x.rowAt[in.first.row+r], x.auxAt[r] = lp.AtLower, lp.Basic
		}
	}
	for a := 0; x.coinN > 0 && a <= x.coinN; a++ {
		x.rowAt[in.first.coin+a], x.auxAt[len(p.Rows)+a] = lp.AtLower, lp.Basic
	}
	for k := range p.Mining {
		if p.Mining[k].Current > 0 && x.keepAt[k] != lp.Basic && s.count[k] >= min(p.Mining[k].Current, in.limit[k]) {
			x.keepAt[k] = lp.AtUpper
		}
	}
}

// inner is the class's two largest cells between their bounds.
func (x *relaxation) inner(s *state, c int) (first, second int) {
	in := x.in
	first, second = decide.None, decide.None
	for k := in.cellLo[c]; k < in.cellLo[c+1]; k++ {
		n := s.count[k]
		if n <= in.lock[k] || n == x.in.p.Mining[k].Current {
			continue
		}
		switch {
		case first == decide.None || n > s.count[first]:
			first, second = k, first
		case second == decide.None || n > s.count[second]:
			second = k
		}
	}
	return first, second
}

// makeBasic picks the column of cell k that is between its bounds.
func (x *relaxation) makeBasic(s *state, k int) {
	if s.count[k] > x.in.p.Mining[k].Current {
		x.entAt[k] = lp.Basic
	} else {
		x.keepAt[k] = lp.Basic
	}
}
