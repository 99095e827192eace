package openei_test

import (
	"cmp"
	"encoding/json"
	"math/big"
	"slices"
	"time"
)

// This file computes bills from OpenEI's own form, in exact fractions. It imports nothing of Sluice.

type referenceTier struct {
	Rate, Adj, Max json.Number
	Unit           string
}

type referenceRate struct {
	EnergyRateStructure, DemandRateStructure, FlatDemandStructure [][]referenceTier

	EnergyWeekdaySchedule, EnergyWeekendSchedule [12][24]int
	DemandWeekdaySchedule, DemandWeekendSchedule [12][24]int
	FlatDemandMonths                             [12]int
	FlatDemandUnit, DemandRateUnit               string
	DemandWindow                                 int
	LookbackPercent                              json.Number
	LookbackMonths                               [12]bool
	FuelAdjustmentsMonthly                       [12]json.Number
	FixedMonthlyCharge, FixedChargeFirstMeter    json.Number
	FixedChargeUnits                             string
}

// sample is the draw in the quarter of an hour that begins at a local time.
type sample struct {
	at    time.Time
	watts int64
}

func exact(n json.Number) *big.Rat {
	r, _ := new(big.Rat).SetString(cmp.Or(string(n), "0"))
	return r
}

func plus(a, b *big.Rat) *big.Rat    { return new(big.Rat).Add(a, b) }
func minus(a, b *big.Rat) *big.Rat   { return new(big.Rat).Sub(a, b) }
func times(a, b *big.Rat) *big.Rat   { return new(big.Rat).Mul(a, b) }
func smaller(a, b *big.Rat) *big.Rat { return slices.MinFunc([]*big.Rat{a, b}, (*big.Rat).Cmp) }
func larger(a, b *big.Rat) *big.Rat  { return slices.MaxFunc([]*big.Rat{a, b}, (*big.Rat).Cmp) }

func periodAt(at time.Time, month int, weekday, weekend *[12][24]int) int {
	if day := at.Weekday(); day == time.Saturday || day == time.Sunday {
		return weekend[month][at.Hour()]
	}
	return weekday[month][at.Hour()]
}

// tieredCost prices a quantity from the top tier down. scales multiplies the bounds of some units.
func tieredCost(tiers []referenceTier, quantity *big.Rat, scales map[string]*big.Rat) *big.Rat {
	cost := new(big.Rat)
	for i, tier := range slices.Backward(tiers) {
		below := new(big.Rat)
		if i > 0 {
			scale := cmp.Or(scales[tiers[i-1].Unit], exact("1"))
			below = smaller(quantity, times(exact(tiers[i-1].Max), scale))
		}
		cost = plus(cost, times(minus(quantity, below), plus(exact(tier.Rate), exact(tier.Adj))))
		quantity = below
	}
	return cost
}

func always(time.Time) bool { return true }

// peak returns the highest mean, in kW, of the demand intervals that count.
func (r *referenceRate) peak(samples []sample, counts func(time.Time) bool) *big.Rat {
	length := max(r.DemandWindow/15, 1)
	var highest int64
	for interval := range slices.Chunk(samples, length) {
		var sum int64
		for _, s := range interval {
			sum += s.watts
		}
		if sum > highest && counts(interval[0].at) {
			highest = sum
		}
	}
	return big.NewRat(highest, int64(length)*1000)
}

// bill returns the amount of one month. The site drew nothing before the year.
func (r *referenceRate) bill(year [12][]sample, month int) *big.Rat {
	samples := year[month]
	days := big.NewRat(int64(samples[len(samples)-1].at.Day()), 1)
	fixed := plus(exact(r.FixedMonthlyCharge), exact(r.FixedChargeFirstMeter))
	if r.FixedChargeUnits == "$/day" {
		fixed = times(fixed, days)
	}
	return plus(fixed, plus(r.energyCost(samples, month, days), r.demandCost(year, month, days)))
}

func (r *referenceRate) energyCost(samples []sample, month int, days *big.Rat) *big.Rat {
	var total int64
	byPeriod := map[int]int64{}
	for _, s := range samples {
		total += s.watts
		byPeriod[periodAt(s.at, month, &r.EnergyWeekdaySchedule, &r.EnergyWeekendSchedule)] += s.watts
	}
	kWh := big.NewRat(total, 4000)
	scales := map[string]*big.Rat{"kWh daily": days, "kWh/kW": r.peak(samples, always)}
	cost := times(kWh, exact(r.FuelAdjustmentsMonthly[month]))
	for period, part := range byPeriod {
		cost = plus(cost, times(big.NewRat(part, total), tieredCost(r.EnergyRateStructure[period], kWh, scales)))
	}
	return cost
}

func (r *referenceRate) demandCost(year [12][]sample, month int, days *big.Rat) *big.Rat {
	charge := func(tiers []referenceTier, unit string, hasRatchet bool, counts func(time.Time) bool) *big.Rat {
		kW := r.peak(year[month], counts)
		for earlier := range month {
			if hasRatchet && r.LookbackMonths[earlier] {
				kW = larger(kW, times(exact(r.LookbackPercent), r.peak(year[earlier], counts)))
			}
		}
		if unit == "kW daily" || unit == "kVA daily" {
			return times(days, tieredCost(tiers, kW, nil))
		}
		return tieredCost(tiers, kW, nil)
	}
	cost := new(big.Rat)
	hasFlat := len(r.FlatDemandStructure) > 0
	if hasFlat {
		cost = charge(r.FlatDemandStructure[r.FlatDemandMonths[month]], r.FlatDemandUnit, true, always)
	}
	for period, tiers := range r.DemandRateStructure {
		cost = plus(cost, charge(tiers, r.DemandRateUnit, !hasFlat, func(at time.Time) bool {
			return periodAt(at, month, &r.DemandWeekdaySchedule, &r.DemandWeekendSchedule) == period
		}))
	}
	return cost
}
