package solve

import (
	"math/bits"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// leastShort is a proven lower bound on row r's shortfall: the row alone
// against the devices, jobs and tenants that could serve it. Only floors have
// one above zero; what could serve a ceiling (stopping everything) is always
// allowed except for promises.
func (in *instance) leastShort(r int) int64 {
	cr := &in.rows[r]
	if in.p.Rows[r].Kind != decide.RowAIShare || in.p.Rows[r].Sense != decide.AtLeast {
		return 0
	}
	return max(0, -(cr.c + in.maxForFloor(r)))
}

// mulStick is a*b for non-negative values, limited to 1<<62.
func mulStick(a, b int64) int64 {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	if hi > 0 || lo > 1<<62 {
		return 1 << 62
	}
	return int64(lo)
}

// targets reports every soft row.
func (in *instance) targets(s *state, d *decide.Duals, complete bool, tiers []decide.TierProof) []decide.TargetReport {
	out := []decide.TargetReport{}
	for r := range in.p.Rows {
		if !in.rows[r].soft {
			continue
		}
		pr, proof := &in.p.Rows[r], &tiers[in.rows[r].tier]
		t := decide.TargetReport{Row: r, WantedPPM: wanted(pr), Short: max(0, -s.act[r]), With: decide.None}
		base := in.rowBase(s, r)
		t.AchievedPPM = ratio(in.rowPart(s, r), base)
		t.BestPossiblePPM = in.bestShare(r)
		if in.alone(r) && constantBase(pr) {
			t.BestPossiblePPM = nearest(pr, t.BestPossiblePPM, base, proof.ShortBound)
		}
		switch {
		case t.Short == 0 && d.Row[r] == 0:
			t.Code = decide.TargetNotBinding
		case t.Short == 0:
			t.Code = decide.TargetMet
		case in.leastShort(r) > 0:
			t.Code = decide.TargetUnattainable
		case proof.Duals != nil && proof.Duals.Row[r] > 0:
			t.Code = decide.TargetUnattainable
			if t.With = in.inTheWay(s, proof.Duals, r); t.With != decide.None {
				t.Code = decide.TargetConflict
			}
		default:
			t.Code = decide.TargetMissed
			if t.With = in.stronger(s, d, r); t.With != decide.None {
				t.Code = decide.TargetConflict
			} else if complete {
				t.Code = decide.TargetUnattainable // every plan was looked at
			}
		}
		out = append(out, t)
	}
	return out
}

// alone tells whether a soft row is the only one of its tier: the tier's proof
// then speaks of it.
func (in *instance) alone(r int) bool {
	for q := range in.rows {
		if q != r && in.rows[q].soft && in.rows[q].tier == in.rows[r].tier {
			return false
		}
	}
	return true
}

// inTheWay is the first row, not missed itself, to which the proof of r's
// tier gives a price, or None.
func (in *instance) inTheWay(s *state, d *decide.Duals, r int) int {
	for q := range in.rows {
		if q != r && in.rows[q].soft && d.Row[q] > 0 && (s.act[q] >= 0 || in.rows[q].tier < in.rows[r].tier) {
			return q
		}
	}
	return decide.None
}

// stronger is the first row of a stronger tier that sees the same devices and
// is tight, or None.
func (in *instance) stronger(s *state, d *decide.Duals, r int) int {
	for q := range in.rows {
		if !in.rows[q].soft || in.rows[q].tier >= in.rows[r].tier || (s.act[q] > 0 && d.Row[q] == 0) {
			continue
		}
		for c := range in.scope {
			if (slices.Contains(in.scope[c], q) || in.rows[q].coin != decide.None) && (slices.Contains(in.scope[c], r) || in.rows[r].coin != decide.None) {
				return q
			}
		}
	}
	return decide.None
}

// rowBase is what the row's share is a share of, rowPart what counts. Of a row
// with a limit the limit is the base.
func (in *instance) rowBase(s *state, r int) int64 {
	p, pr := in.p, in.p.Rows[r]
	var sum int64
	if absolute(&pr) {
		return pr.Limit
	}
	if pr.Kind == decide.RowShare {
		return in.shareOf(s, r, true)
	}
	if pr.Kind == decide.RowCoin {
		for _, gross := range s.gross {
			sum += gross
		}
		return sum
	}
	for c := range p.Classes {
		if pr.Measure == decide.MeasureOwned || !slices.Contains(in.scope[c], r) {
			continue
		}
		for k := in.cellLo[c]; k < in.cellLo[c+1]; k++ {
			if pr.Measure == decide.MeasurePower {
				sum += s.count[k] * p.Mining[k].WattsMeter
			} else {
				sum += s.count[k]
			}
		}
	}
	if pr.Kind == decide.RowAIShare && pr.Measure == decide.MeasureOwned {
		for c := range p.Classes {
			if slices.Contains(in.scope[c], r) {
				sum += p.Classes[c].Devices
			}
		}
		return sum
	}
	if pr.Kind == decide.RowAIShare {
		sum += in.rowPart(s, r)
	}
	return sum
}

func (in *instance) rowPart(s *state, r int) int64 {
	pr := in.p.Rows[r]
	var sum int64
	switch {
	case absolute(&pr) && pr.Sense == decide.AtLeast:
		return pr.Limit + floorDiv(s.act[r], decide.PPM)
	case absolute(&pr):
		return pr.Limit - s.act[r]/decide.PPM
	case pr.Kind == decide.RowShare:
		return in.shareOf(s, r, false)
	}
	if pr.Kind == decide.RowCoin {
		return s.gross[pr.Coin]
	}
	for c, runs := range s.runs {
		if !slices.Contains(in.scope[c], r) {
			continue
		}
		for _, f := range runs {
			if pr.Measure == decide.MeasurePower {
				sum += in.segment(f).WattsMeter
			} else {
				sum += in.segment(f).Width
			}
		}
	}
	return sum
}

// ratio is part/base in ppm, rounded down; 0 of 0 is 0.
func ratio(part, base int64) int64 {
	if part <= 0 || base <= 0 {
		return 0
	}
	hi, lo := bits.Mul64(uint64(part), decide.PPM)
	q, _ := bits.Div64(hi, lo, uint64(base))
	return int64(q)
}

// bestShare is the row's proven limit: for owned floors from maxForFloor, for
// active and power floors everything unless nothing can run; ceilings can
// always go to zero but for promises.
func (in *instance) bestShare(r int) int64 {
	p, pr := in.p, in.p.Rows[r]
	if pr.Sense == decide.AtMost {
		return 0
	}
	if in.rows[r].special {
		return decide.PPM
	}
	if pr.Measure != decide.MeasureOwned {
		for f := range p.Offers {
			if in.usable[f] && slices.Contains(in.rowsOf(f), r) {
				return decide.PPM
			}
		}
		return 0
	}
	var owned int64
	for c := range p.Classes {
		if slices.Contains(in.scope[c], r) {
			owned += p.Classes[c].Devices
		}
	}
	return min(decide.PPM, ratio(in.maxForFloor(r)/decide.PPM, owned))
}
