package solve

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// Rows of the kinds share, amount, power, cash and preemptions have coefficients of
// their own per cell and offer. They stand in the scope of their classes like
// the AI shares, so that whatever goes through cellRow and offerRow serves them
// without knowing them; only the price walk, which adds up AI shares by class,
// visits them one by one (instance.wide).

// special tells the kinds that are counted column by column.
func special(k decide.RowKind) bool {
	return k == decide.RowShare || k == decide.RowAmount || k == decide.RowPower || k == decide.RowCash || k == decide.RowPreempt
}

// energyUnit turns a nano of energy cost into units of a money row: one micro is
// a thousand nano and a million units.
const energyUnit = 1000

// compileSpecial adds row r to the scope of the classes that it sees and returns
// its constant.
func (in *instance) compileSpecial(r int) int64 {
	p, pr := in.p, in.p.Rows[r]
	var c int64
	switch pr.Kind {
	case decide.RowPower, decide.RowAmount:
		c = -sign(&pr) * decide.PPM * pr.Limit
	case decide.RowCash:
		c = -decide.PPM * pr.Limit
	case decide.RowPreempt:
		c = decide.PPM * pr.Limit
		for _, j := range p.Jobs {
			if j.Current != decide.None {
				c -= decide.PPM
			}
		}
	}
	if in.wide == nil {
		in.wide = make([][]int, len(p.Classes))
	}
	for i, cl := range p.Classes {
		if !inScope(p, pr, i) {
			continue
		}
		in.scope[i] = append(in.scope[i], r)
		in.wide[i] = append(in.wide[i], r)
		switch {
		case pr.Kind == decide.RowShare && pr.Measure == decide.MeasureOwned:
			c -= sign(&pr) * pr.SharePPM * cl.Devices
		case pr.Kind == decide.RowPower:
			c += sign(&pr) * decide.PPM * cl.Devices * cl.IdleWatts
		case pr.Kind == decide.RowCash:
			c -= energyUnit * cl.Devices * cl.IdleWatts * p.Zones[cl.Zone].EnergyMicroPerKWh
		}
	}
	return c
}

// sign is -1 for a ceiling, so that every row reads "at least nothing".
func sign(r *decide.Row) int64 {
	if r.Sense == decide.AtMost {
		return -1
	}
	return 1
}

// weight is the coefficient of a column of which u units count in a share.
func weight(r *decide.Row, counts bool, u int64) int64 {
	var w int64
	if counts {
		w = decide.PPM
	}
	if r.Measure != decide.MeasureOwned {
		w -= r.SharePPM
	}
	return sign(r) * w * u
}

// specialCell is the coefficient of one device on cell k in row r.
func (in *instance) specialCell(r, k int) int64 {
	pr, m := &in.p.Rows[r], &in.p.Mining[k]
	switch pr.Kind {
	case decide.RowPower:
		return sign(pr) * decide.PPM * in.cellW[k]
	case decide.RowAmount:
		if pr.CountsCoin(m.Coin) {
			return sign(pr) * decide.PPM * pr.Measure.Pick(1, m.WattsMeter, m.GrossMicroPerHour)
		}
	case decide.RowCash:
		var got int64
		if slices.Contains(pr.Coins, m.Coin) {
			got = m.GrossMicroPerHour * (decide.PPM - m.HaircutPPM)
		}
		return got - energyUnit*in.cellW[k]*in.tariff(m.Class)
	case decide.RowShare:
		u := pr.Measure.Pick(1, m.WattsMeter, m.GrossMicroPerHour)
		return weight(pr, pr.Part == decide.PartMining || pr.Part == decide.PartCoin && pr.Coin == m.Coin, u)
	}
	return 0
}

// specialOffer is the coefficient of segment f in row r.
func (in *instance) specialOffer(r, f int) int64 {
	p := in.p
	pr, o := &p.Rows[r], in.segment(f)
	switch pr.Kind {
	case decide.RowPower:
		return sign(pr) * decide.PPM * (in.offW[f] - pr.UncountedWatts(o))
	case decide.RowAmount:
		if pr.CountsTenant(p.Jobs[o.Job].Tenant) {
			return sign(pr) * decide.PPM * pr.Measure.Pick(o.Width, o.WattsMeter, o.Revenue())
		}
		return 0
	case decide.RowCash:
		return decide.PPM*o.Revenue() - energyUnit*in.offW[f]*in.tariff(o.Class)
	case decide.RowPreempt:
		if p.Jobs[o.Job].Current != decide.None && (f < len(p.Offers) || in.segments[f-len(p.Offers)].first) {
			return decide.PPM
		}
		return 0
	}
	if pr.Part == decide.PartCoin {
		return 0
	}
	u := pr.Measure.Pick(o.Width, o.WattsMeter, o.Revenue())
	return weight(pr, pr.Part == decide.PartJobs || pr.Part == decide.PartTenant && pr.Tenant == p.Jobs[o.Job].Tenant, u)
}

func (in *instance) tariff(class int) int64 {
	return in.p.Zones[in.p.Classes[class].Zone].EnergyMicroPerKWh
}

// absolute tells the kinds that hold a quantity against Limit.
func absolute(r *decide.Row) bool {
	return r.Kind == decide.RowAmount || r.Kind == decide.RowPower || r.Kind == decide.RowCash || r.Kind == decide.RowPreempt
}

// wanted is what the report of a row calls its target, in ppm of its base.
func wanted(r *decide.Row) int64 {
	if absolute(r) {
		return decide.PPM
	}
	return r.SharePPM
}

// constantBase tells the rows whose share is of the same whole in every plan.
func constantBase(r *decide.Row) bool {
	return absolute(r) || r.Measure == decide.MeasureOwned && r.Kind != decide.RowCoin
}

// nearest is the share of a row alone in its tier that no plan can better, given
// what the tier must miss.
func nearest(r *decide.Row, best, base, must int64) int64 {
	if must <= 0 {
		return best
	}
	line := base * wanted(r) // a count, watts or money, each times PPM: Validate keeps them in int64
	if r.Sense == decide.AtMost {
		return max(best, ratio(ceilDiv(line+must, decide.PPM), base))
	}
	return min(best, ratio(floorDiv(line-must, decide.PPM), base))
}

// shareOf adds up what counts towards share r or, with all, what it is a share
// of.
func (in *instance) shareOf(s *state, r int, all bool) int64 {
	p, pr := in.p, &in.p.Rows[r]
	var sum int64
	if all && pr.Measure == decide.MeasureOwned {
		for c := range p.Classes {
			if slices.Contains(in.scope[c], r) {
				sum += p.Classes[c].Devices
			}
		}
		return sum
	}
	for k, n := range s.count {
		m := &p.Mining[k]
		if n == 0 || !slices.Contains(in.scope[m.Class], r) || !all && pr.Part != decide.PartMining && (pr.Part != decide.PartCoin || pr.Coin != m.Coin) {
			continue
		}
		switch pr.Measure {
		case decide.MeasurePower:
			sum += n * m.WattsMeter
		case decide.MeasureRevenue:
			sum += n * m.GrossMicroPerHour
		default:
			sum += n
		}
	}
	for j, f := range s.offer {
		if f == decide.None || pr.Part == decide.PartCoin || !all && pr.Part != decide.PartJobs && (pr.Part != decide.PartTenant || pr.Tenant != p.Jobs[j].Tenant) {
			continue
		}
		for seg := range in.segmentsOf(f) {
			if o := in.segment(seg); slices.Contains(in.scope[o.Class], r) {
				sum += pr.Measure.Pick(o.Width, o.WattsMeter, o.Revenue())
			}
		}
	}
	return sum
}
