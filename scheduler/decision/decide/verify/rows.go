package verify

import (
	"math/big"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// This is the checker's own reading of soft rows. Each has the form "constant + what the columns add >= 0", in ppm
// of its unit. A ceiling is negated.

func (a *audit) counted(kind decide.RowKind) bool { // These kinds are summed column by column.
	return kind == decide.RowShare || kind == decide.RowAmount || kind == decide.RowPower || kind == decide.RowCash || kind == decide.RowPreempt
}

// covers tells whether a class stands in a row's scope.
func (a *audit) covers(r, class int) bool {
	p, row := a.p, a.p.Rows[r]
	in := len(row.Zones) == 0
	for z := p.Classes[class].Zone; z != decide.None && !in; z = p.Zones[z].Parent {
		in = slices.Contains(row.Zones, z)
	}
	if !in || (len(row.Classes) > 0 && !slices.Contains(row.Classes, class)) {
		return false
	}
	byCount := row.Measure == decide.MeasureOwned || row.Measure == decide.MeasureActive
	machines := row.Kind == decide.RowShare && len(row.Classes) > 0 && !slices.ContainsFunc(row.Classes, func(c int) bool { return p.Classes[c].Trainable })
	return p.Classes[class].Trainable || !byCount || machines
}

// wattCoefficient is what one watt adds to a row of power.
func wattCoefficient(row decide.Row) int64 {
	if row.Sense == decide.AtLeast {
		return decide.PPM
	}
	return -decide.PPM
}

func (a *audit) price(class int) int64 { return a.p.Zones[a.p.Classes[class].Zone].EnergyMicroPerKWh }

// constant is a row's left side with everything parked and every job stopped.
func (a *audit) constant(r int) *big.Int {
	p, row := a.p, a.p.Rows[r]
	c := new(big.Int)
	switch row.Kind {
	case decide.RowPower, decide.RowAmount:
		c = mul(row.Limit, -wattCoefficient(row))
	case decide.RowPreempt:
		c = mul(row.Limit, decide.PPM)
	case decide.RowCash:
		c = mul(row.Limit, -decide.PPM)
	}
	if row.Kind == decide.RowPreempt {
		for _, j := range p.Jobs {
			if j.Current != decide.None {
				c.Sub(c, bi(decide.PPM))
			}
		}
	}
	for i, cl := range p.Classes {
		switch {
		case !a.covers(r, i) || row.Kind == decide.RowCoin:
		case row.Measure == decide.MeasureOwned && row.Sense == decide.AtMost:
			c.Add(c, mul(cl.Devices, row.SharePPM))
		case row.Measure == decide.MeasureOwned:
			c.Sub(c, mul(cl.Devices, row.SharePPM))
		case row.Kind == decide.RowPower:
			c.Add(c, mul(cl.Devices, cl.IdleWatts, wattCoefficient(row)))
		case row.Kind == decide.RowCash:
			c.Sub(c, mul(cl.Devices, cl.IdleWatts, a.price(i), 1000))
		}
	}
	return c
}

// cellAdds is what one device on cell k adds to row r.
func (a *audit) cellAdds(r, k int) *big.Int {
	row, m := a.p.Rows[r], a.p.Mining[k]
	if !a.covers(r, m.Class) {
		return new(big.Int)
	}
	above := m.WattsMeter - a.p.Classes[m.Class].IdleWatts
	var counts bool
	unit := int64(1)
	switch row.Kind {
	case decide.RowPower:
		return mul(wattCoefficient(row), above)
	case decide.RowPreempt:
		return new(big.Int)
	case decide.RowCash:
		x := mul(-1000, above, a.price(m.Class))
		if slices.Contains(row.Coins, m.Coin) {
			x.Add(x, mul(m.GrossMicroPerHour, decide.PPM-m.HaircutPPM))
		}
		return x
	case decide.RowCoin:
		counts, unit = m.Coin == row.Coin, m.GrossMicroPerHour
	case decide.RowShare, decide.RowAmount:
		counts = row.Part == decide.PartMining || (row.Part == decide.PartCoin && m.Coin == row.Coin)
	}
	return a.adds(row, counts, unit, m.WattsMeter, m.GrossMicroPerHour)
}

// segmentAdds is what a segment adds to row r.
func (a *audit) segmentAdds(r int, o segment) *big.Int {
	row := a.p.Rows[r]
	job := a.p.Jobs[o.Job]
	if !a.covers(r, o.Class) || row.Kind == decide.RowCoin {
		return new(big.Int)
	}
	above := a.aboveIdle(o)
	switch row.Kind {
	case decide.RowPower:
		return mul(wattCoefficient(row), above-row.UncountedWatts(o.Offer))
	case decide.RowPreempt:
		if job.Current == decide.None || o.Class != a.p.Offers[o.offer].Class { // A job counts once, with its first segment.
			return new(big.Int)
		}
		return bi(decide.PPM)
	case decide.RowCash:
		x := mul(-1000, above, a.price(o.Class))
		return x.Add(x, mul(o.Revenue(), decide.PPM))
	}
	if row.NoJobs || row.Part == decide.PartCoin && row.Kind != decide.RowAmount {
		return new(big.Int) // A coin's share refers to mining alone.
	}
	counts := row.Kind == decide.RowAIShare || row.Part == decide.PartJobs || (row.Part == decide.PartTenant && row.Tenant == job.Tenant)
	return a.adds(row, counts, o.Width, o.WattsMeter, o.Revenue())
}

// adds returns unit x (1e6 if it counts, less the share if the unit is part of the total), negated for a ceiling.
func (a *audit) adds(row decide.Row, counts bool, unit, watts, money int64) *big.Int {
	switch row.Measure {
	case decide.MeasurePower:
		unit = watts
	case decide.MeasureRevenue:
		unit = money
	}
	if row.Kind == decide.RowAmount {
		counts, row.SharePPM = counts != row.Others, 0
	}
	rate := int64(0)
	if counts {
		rate = decide.PPM
	}
	if row.Measure != decide.MeasureOwned {
		rate -= row.SharePPM
	}
	if row.Sense == decide.AtMost {
		rate = -rate
	}
	return mul(rate, unit)
}

// countRow sums a row of a counted kind column by column.
func (a *audit) countRow(r int) {
	p, row := a.p, a.p.Rows[r]
	left := a.constant(r)
	sign := bi(1)
	if row.Sense == decide.AtMost {
		sign = bi(-1)
	}
	share := row // As a floor with share 0, the row yields the plain part and total.
	share.SharePPM, share.Sense, share.Measure = 0, decide.AtLeast, row.Measure
	part, base := new(big.Int), new(big.Int)
	whole := func(class int, counts bool, n, unit, watts, money int64) {
		if row.Kind != decide.RowShare || !a.covers(r, class) {
			return
		}
		x := a.adds(share, true, unit, watts, money)
		x.Mul(x, bi(n))
		if row.Measure != decide.MeasureOwned {
			base.Add(base, x)
		}
		if counts {
			part.Add(part, x)
		}
	}
	for k, x := range a.plan.Cells {
		m, n := p.Mining[k], x.Keep+x.Enter
		left.Add(left, new(big.Int).Mul(a.cellAdds(r, k), bi(n)))
		whole(m.Class, row.Part == decide.PartMining || (row.Part == decide.PartCoin && row.Coin == m.Coin), n, 1, m.WattsMeter, m.GrossMicroPerHour)
	}
	for j, f := range a.plan.Jobs {
		if f == decide.None {
			continue
		}
		left.Add(left, a.offerAdds(r, f))
		if row.Part == decide.PartCoin {
			continue
		}
		counts := row.Part == decide.PartJobs || (row.Part == decide.PartTenant && row.Tenant == p.Jobs[j].Tenant)
		for s := range a.segments(f) {
			whole(s.Class, counts, 1, s.Width, s.WattsMeter, s.Revenue())
		}
	}
	a.rowSum[r] = left.Int64()
	switch {
	case row.Kind != decide.RowShare:
		a.base[r] = row.Limit
		a.part[r] = row.Limit + new(big.Int).Div(left.Mul(left, sign), bi(decide.PPM)).Int64()
	default:
		for c, cl := range p.Classes {
			if row.Measure == decide.MeasureOwned && a.covers(r, c) {
				base.Add(base, mul(cl.Devices, decide.PPM))
			}
		}
		a.part[r], a.base[r] = part.Div(part, bi(decide.PPM)).Int64(), base.Div(base, bi(decide.PPM)).Int64()
	}
}
