package lp

import "math"

// power rounds a positive factor to a power of two, so that scaling loses no
// bits.
func power(v float64) float64 {
	if !(v > 0) || math.IsInf(v, 0) {
		return 1
	}
	_, e := math.Frexp(v)
	return math.Ldexp(1, max(-500, min(500, e-1)))
}

// scale copies the program with rows and columns brought to entries around
// one: two rounds of geometric means.
func (s *simplex) scale(mo *Model) {
	n, m := s.n, s.m
	s.start, s.end, s.index = append(s.start[:0], mo.start...), append(s.end[:0], mo.end...), append(s.index[:0], mo.index...)
	s.rowScale, s.colScale = room(s.rowScale, m), room(s.colScale, n)
	for i := range s.rowScale {
		s.rowScale[i] = 1
	}
	for j := range s.colScale {
		s.colScale[j] = 1
	}
	s.span = room(s.span, 2*m)
	least, most := s.span[:m], s.span[m:]
	for round := 0; round < 2; round++ {
		for i := range least {
			least[i], most[i] = math.Inf(1), 0
		}
		for j := 0; j < n; j++ {
			for q := s.start[j]; q < s.end[j]; q++ {
				if v := math.Abs(mo.value[q]) * s.colScale[j]; v > 0 {
					i := s.index[q]
					if v < least[i] {
						least[i] = v
					}
					if v > most[i] {
						most[i] = v
					}
				}
			}
		}
		for i := range least {
			if most[i] > 0 {
				s.rowScale[i] = power(1 / (math.Sqrt(least[i]) * math.Sqrt(most[i])))
			}
		}
		for j := 0; j < n; j++ {
			lo, hi := math.Inf(1), 0.0
			for q := s.start[j]; q < s.end[j]; q++ {
				if v := math.Abs(mo.value[q]) * s.rowScale[s.index[q]]; v > 0 {
					if v < lo { // quicker than math.Min, which asks for NaN
						lo = v
					}
					if v > hi {
						hi = v
					}
				}
			}
			if hi > 0 {
				s.colScale[j] = power(1 / (math.Sqrt(lo) * math.Sqrt(hi)))
			}
		}
	}
	s.value = room(s.value, len(mo.value))
	k := n + m
	s.cost = resize(s.cost, k)
	largest, smallest := 0.0, math.Inf(1) // of the costs of columns with coefficients
	for j := 0; j < n; j++ {
		for q := s.start[j]; q < s.end[j]; q++ {
			s.value[q] = mo.value[q] * s.rowScale[s.index[q]] * s.colScale[j]
		}
		s.cost[j] = mo.cost[j] * s.colScale[j]
		if mo.Maximize {
			s.cost[j] = -s.cost[j]
		}
		if v := math.Abs(s.cost[j]); v > 0 && s.start[j] < s.end[j] {
			largest, smallest = math.Max(largest, v), math.Min(smallest, v)
		}
	}
	// Costs go around one as well, but not so far that rounding of the largest
	// would pass for a reduced cost.
	s.costScale = 1
	if largest > 0 {
		s.costScale = power(math.Min(1/(math.Sqrt(largest)*math.Sqrt(smallest)), 1e5/largest))
	}
	for j := 0; j < n; j++ {
		s.cost[j] *= s.costScale
	}
	s.bounds(mo)
}

// bounds takes over the bounds of rows and columns.
func (s *simplex) bounds(mo *Model) {
	n, m := s.n, s.m
	s.lo, s.up = room(s.lo, n+m), room(s.up, n+m)
	for j := 0; j < n; j++ {
		s.lo[j], s.up[j] = mo.lo[j]/s.colScale[j], mo.up[j]/s.colScale[j]
	}
	for i := 0; i < m; i++ {
		s.lo[n+i], s.up[n+i] = mo.rowLo[i]*s.rowScale[i], mo.rowUp[i]*s.rowScale[i]
	}
	s.trueLo, s.trueUp = append(s.trueLo[:0], s.lo...), append(s.trueUp[:0], s.up...)
}

// extend scales what a program has grown by since it was taken in. What was there
// keeps its scale: columns go by the rows that were there, new rows by the columns.
func (s *simplex) extend(mo *Model, n0, m0 int) {
	n, m := s.n, s.m
	old := len(s.index)
	s.index, s.value = append(s.index, mo.index[old:]...), grown(s.value, len(mo.value))
	s.rowScale, s.colScale = grown(s.rowScale, m), grown(s.colScale, n)
	for j := n0; j < n; j++ {
		lo, hi := math.Inf(1), 0.0
		for q := mo.start[j]; q < mo.end[j]; q++ {
			if i := mo.index[q]; int(i) < m0 && mo.value[q] != 0 {
				v := math.Abs(mo.value[q]) * s.rowScale[i]
				if v < lo { // quicker than math.Min, which asks for NaN
					lo = v
				}
				if v > hi {
					hi = v
				}
			}
		}
		s.colScale[j] = 1
		if hi > 0 {
			s.colScale[j] = power(1 / (math.Sqrt(lo) * math.Sqrt(hi)))
		}
	}
	s.span = room(s.span, 2*(m-m0))
	least, most := s.span[:m-m0], s.span[m-m0:]
	for i := range least {
		least[i], most[i] = math.Inf(1), 0
	}
	// The coefficients that are new: all of new columns, the last of those that got one.
	fresh := func(j int) int32 {
		if j < n0 {
			return s.end[j]
		}
		return mo.start[j]
	}
	for j := range n {
		for q := fresh(j); q < mo.end[j]; q++ {
			if i := int(mo.index[q]) - m0; i >= 0 && mo.value[q] != 0 {
				v := math.Abs(mo.value[q]) * s.colScale[j]
				if v < least[i] {
					least[i] = v
				}
				if v > most[i] {
					most[i] = v
				}
			}
		}
	}
	for i := range least {
		s.rowScale[m0+i] = 1
		if most[i] > 0 {
			s.rowScale[m0+i] = power(1 / (math.Sqrt(least[i]) * math.Sqrt(most[i])))
		}
	}
	for j := range n {
		for q := fresh(j); q < mo.end[j]; q++ {
			i := mo.index[q]
			s.index[q], s.value[q] = i, mo.value[q]*s.rowScale[i]*s.colScale[j]
		}
	}
	s.cost = grown(s.cost, n+m)
	clear(s.cost[n0:])
	for j := n0; j < n; j++ {
		s.cost[j] = mo.cost[j] * s.colScale[j] * s.costScale
		if mo.Maximize {
			s.cost[j] = -s.cost[j]
		}
	}
	s.start, s.end = append(s.start[:0], mo.start...), append(s.end[:0], mo.end...)
	s.bounds(mo)
}
