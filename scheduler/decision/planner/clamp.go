package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// The solver's figures have limits (decide.Validate). Larger ones are clamped, so that one absurd bid or price
// cannot stop all decisions.
const (
	maxBidMicro    = 1_000_000_000_000   // This limits one device for one hour.
	maxOffersMicro = 100_000_000_000_000 // This limits all jobs together.
	maxMiningMicro = 3_000_000_000_000   // This limits the fleet's gross per hour.
)

// clamp lowers the ceiling on single figures until their sums are within the limits.
func clamp(p *decide.Problem) {
	for ceiling := int64(maxBidMicro); maxJobValue(p) > maxOffersMicro && ceiling > 1; ceiling /= 10 {
		for i := range p.Offers {
			o := &p.Offers[i]
			o.NetMicroPerHour = min(o.NetMicroPerHour, ceiling*o.Width)
			if j := &p.Jobs[o.Job]; j.Current == i {
				j.KillMicro = min(j.KillMicro, ceiling*o.Width)
			}
		}
	}
	for ceiling := int64(maxMiningMicro); maxMiningValue(p) > maxMiningMicro && ceiling > 1; ceiling /= 10 {
		for i := range p.Mining {
			m := &p.Mining[i]
			m.GrossMicroPerHour, m.EnterMicro = min(m.GrossMicroPerHour, ceiling), min(m.EnterMicro, ceiling)
		}
	}
}

// maxJobValue returns the most that all jobs together could earn or cost.
func maxJobValue(p *decide.Problem) int64 {
	sum, best := int64(0), int64(0)
	for i, o := range p.Offers {
		kill := p.Jobs[o.Job].KillMicro * 60 / p.Policy.HorizonMinutes
		best = max(best, o.NetMicroPerHour, kill)
		if i+1 == len(p.Offers) || p.Offers[i+1].Job != o.Job {
			sum, best = sum+best, 0
			if sum > maxOffersMicro {
				return sum
			}
		}
	}
	return sum
}

func maxMiningValue(p *decide.Problem) int64 {
	sum, best := int64(0), int64(0)
	for i, m := range p.Mining {
		best = max(best, m.GrossMicroPerHour, m.EnterMicro)
		if i+1 == len(p.Mining) || p.Mining[i+1].Class != m.Class {
			n := max(p.Classes[m.Class].Devices, 1)
			if best > (maxMiningMicro-sum)/n {
				return maxMiningMicro + 1
			}
			sum, best = sum+best*n, 0
		}
	}
	return sum
}

// countableRows returns a problem's rows and their names. It leaves out the rows about money if the sums are too
// large to count in parts per million, so that one absurd figure cannot stop all decisions.
func countableRows(names []rowName, p *decide.Problem) ([]rowName, []decide.Row) {
	money := func(r decide.Row) bool { return r.Kind == decide.RowCash || r.Measure == decide.MeasureRevenue }
	if !slices.ContainsFunc(p.Rows, money) || len(decide.Validate(p)) == 0 {
		return names, p.Rows
	}
	var named []rowName
	var kept []decide.Row
	for i, r := range p.Rows {
		if !money(r) {
			named, kept = append(named, names[i]), append(kept, r)
		}
	}
	return named, kept
}
