package lp

import (
	"math"
	"slices"
)

// dualReady tells whether the basis is dual feasible once the columns that are not basic rest on the
// bounds that their reduced costs ask for. Only then does it move them: a start that is almost
// feasible is the best one for the primal method.
func (s *simplex) dualReady() bool {
	s.truePrices()
	s.flips = s.flips[:0]
	for k, p := range s.place {
		d := s.d[k]
		if p == Basic || s.lo[k] == s.up[k] || math.Abs(d) <= costTol || p == AtLower && d > 0 || p == AtUpper && d < 0 {
			continue
		}
		if math.IsInf(s.up[k]-s.lo[k], 1) {
			return false
		}
		s.flips = append(s.flips, k)
	}
	for _, k := range s.flips {
		s.flip(k)
	}
	if len(s.flips) > 0 {
		s.values()
	}
	return true
}

// flip moves a column that is not basic to its other bound.
func (s *simplex) flip(k int) {
	if s.place[k] == AtLower {
		s.place[k] = AtUpper
	} else {
		s.place[k] = AtLower
	}
	s.rest(k)
}

// dual walks from a dual feasible basis to a primal feasible one. Optimal
// means that nothing is outside its bounds any more; the caller cleans up with
// primal. Anything else is for primal to judge.
func (s *simplex) dual() Status {
	s.rows()
	s.tilt()
	defer func() { copy(s.cost, s.trueCost) }()
	for i := range s.weight {
		s.weight[i] = 1
	}
	idle, sum, rejected := 0, math.Inf(1), 0
	for {
		if s.pivots >= s.limit {
			return Limited
		}
		slot, miss, total := s.worst()
		if slot < 0 {
			return Optimal
		}
		if total < sum-float64(1e-9*(1+sum)) || math.IsInf(sum, 1) {
			sum, idle = total, 0
		} else if idle++; idle > 500+s.m {
			return Limited
		}
		s.solveRow(slot)
		s.rowOf()
		s.rho.clear()
		q := s.enteringDual(miss)
		if q < 0 {
			return Infeasible
		}
		s.solveColumn(q)
		a := s.alpha.v[slot]
		if math.Abs(a-s.acc[q]) > 1e-7*(1+math.Abs(a)) || math.Abs(a) < alphaTol {
			if rejected++; rejected > 3 {
				return Limited
			}
			s.refactor()
			if !s.dualReady() {
				return Limited
			}
			continue
		}
		k := s.head[slot]
		theta := s.d[q] / a
		for _, j := range s.hit {
			s.d[j] -= float64(theta * s.acc[j])
		}
		s.d[q], s.d[k] = 0, -theta
		target, rest := s.up[k], AtUpper
		if miss < 0 {
			target, rest = s.lo[k], AtLower
		}
		step := (s.x[k] - target) / a
		w := math.Max(1, s.weight[slot]/float64(a*a))
		for _, i := range s.alpha.at {
			if int(i) != slot {
				r := s.alpha.v[i] / a
				s.weight[i] = math.Max(s.weight[i], float64(float64(r*r)*s.weight[slot]))
			}
		}
		s.weight[slot] = w
		s.x[q] += step
		s.enter(slot, q, rest, step, false)
		if len(s.f.etaSlot) == 0 && !s.dualReady() {
			return Limited
		}
	}
}

// tilt makes every column that is not basic a little dearer to move. Thousands of offers tie at
// an optimum, and the dual method would pass from one to the next without progress.
func (s *simplex) tilt() {
	s.trueCost = append(s.trueCost[:0], s.cost...)
	for k, p := range s.place {
		if p != AtLower && p != AtUpper {
			continue
		}
		by := float64(costTilt * s.noise() * max(1, math.Abs(s.cost[k])))
		if p == AtUpper {
			by = -by
		}
		s.cost[k] += by
		s.d[k] += by
	}
}

// worst is the slot furthest outside its bounds by its weight, with the sum over
// all slots.
func (s *simplex) worst() (int, float64, float64) {
	at, miss, score, total := -1, 0.0, 0.0, 0.0
	for slot, v := range s.miss {
		if v == 0 {
			continue
		}
		total += math.Abs(v)
		if t := float64(v*v) / s.weight[slot]; t > score {
			at, miss, score = slot, v, t
		}
	}
	return at, miss, total
}

// rowOf multiplies rho into every column that is not basic: acc, with the
// columns touched in hit.
func (s *simplex) rowOf() {
	for _, k := range s.hit {
		s.acc[k], s.isHit[k] = 0, false
	}
	s.hit = s.hit[:0]
	note := func(k int32, v float64) {
		if s.place[k] == Basic {
			return
		}
		if !s.isHit[k] {
			s.hit, s.isHit[k] = append(s.hit, k), true
		}
		s.acc[k] += v
	}
	for _, i := range s.rho.at {
		r := s.rho.v[i]
		if math.Abs(r) < dropTol {
			continue
		}
		note(int32(s.n)+i, -r)
		for q := s.rowStart[i]; q < s.rowStart[i+1]; q++ {
			note(s.rowCol[q], float64(r*s.rowVal[q]))
		}
	}
}

// enteringDual picks the column that keeps the reduced costs right, passing
// over columns that can go to their other bound instead.
func (s *simplex) enteringDual(miss float64) int {
	sign := 1.0
	if miss < 0 {
		sign = -1
	}
	b := s.breaks[:0]
	far := math.Inf(1) // the step passes no column that mends the whole miss by itself
	for _, k := range s.hit {
		a := float64(sign * s.acc[k])
		if math.Abs(a) <= alphaTol || s.lo[k] == s.up[k] {
			continue
		}
		p := s.place[k]
		if (p == AtLower && a < 0) || (p == AtUpper && a > 0) {
			continue
		}
		x := breakpoint{math.Abs(s.d[k] / a), math.Abs(a), k, false}
		if x.t > far {
			continue
		}
		if b = append(b, x); float64(x.slope*(s.up[k]-s.lo[k])) >= math.Abs(miss) {
			far = min(far, x.t+costTol/x.slope)
		}
	}
	b = slices.DeleteFunc(b, func(x breakpoint) bool { return x.t > far })
	s.breaks = b
	if len(b) == 0 {
		return -1
	}
	slices.SortFunc(b, breakpoint.compare)
	slope, last := math.Abs(miss), len(b)-1
	for i, x := range b {
		slope -= float64(x.slope * (s.up[x.at] - s.lo[x.at]))
		if !(slope > 0) {
			last = i
			break
		}
	}
	if slope > 0 {
		return -1 // even with all of them at the other bound
	}
	// Harris: of those whose reduced cost may miss by the tolerance, the largest.
	limit := math.Inf(1)
	for _, x := range b[last:] {
		limit = math.Min(limit, x.t+costTol/x.slope)
	}
	best := last
	for i := last; i < len(b) && b[i].t <= limit; i++ {
		if b[i].slope > b[best].slope {
			best = i
		}
	}
	for best > 0 && b[best].slope < 1e-5 && b[best-1].slope > 10*b[best].slope {
		best--
	}
	flipped := false
	for i := 0; i < best; i++ {
		k := int(b[i].at)
		if math.IsInf(s.up[k]-s.lo[k], 1) || b[i].t >= b[best].t {
			continue
		}
		was := s.x[k]
		s.flip(k)
		idx, val := s.column(k)
		for t, r := range idx {
			s.col.note(r)
			s.col.v[r] += float64(val[t] * (s.x[k] - was))
		}
		flipped = true
	}
	if flipped {
		s.f.ftranSparse(&s.col, &s.alpha)
		s.advance(1, -1, false)
	}
	return int(b[best].at)
}
