package feed

import (
	"cmp"
	"math"
	"math/big"
	"slices"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// gate refuses an implausible value: one beyond the feed's limits or, without limits, one that differs
// from the previous value by tabular.JumpFactor or more.
func (p *Poller) gate(d config.Document, point tabular.Point, o market.Observation) error {
	value, _ := new(big.Rat).SetString(point.Value)
	for _, limit := range []struct {
		text, word string
		beyond     int
	}{{d.Feed.Gate.Min, "below gate.min", -1}, {d.Feed.Gate.Max, "above gate.max", 1}} {
		bound, ok := new(big.Rat).SetString(limit.text)
		if limit.text != "" && ok && value != nil && value.Cmp(bound) == limit.beyond {
			return workload.Errorf(workload.Invalid, "%s is %s %s: the value is rejected as implausible", point.Value, limit.word, limit.text).
				Hint("check the source; if the value is right, change gate.min or gate.max")
		}
	}
	if d.Feed.Gate.Min != "" || d.Feed.Gate.Max != "" {
		return nil
	}
	last, known := p.before(d)
	now := o.Float()
	if !known || now == 0 || last == 0 {
		return nil
	}
	if o.Unit == market.UnitEnergy { // Energy is often nearly free, so prices below 10 per MWh count as 10.
		last = max(math.Abs(last), 10_000)
		now = max(math.Abs(now), 10_000)
	}
	if ratio := now / last; ratio >= tabular.JumpFactor || ratio <= 1.0/tabular.JumpFactor {
		return workload.Errorf(workload.Invalid, "%s is hundreds of times larger or smaller than the previous value: the unit, column or decimal mark is probably wrong", point.Value).
			Hint("check the source; if the value is right, raise the limit: gate: {max: %s}", point.Value)
	}
	return nil
}

// agreeTolerance is how far agreeing sources may differ, as a fraction of the larger value.
const agreeTolerance = 0.05

// agreedValue finds the required number of values that agree, and returns their median.
func agreedValue(said []market.Observation, agree int) (market.Observation, error) {
	slices.SortStableFunc(said, func(a, b market.Observation) int { return cmp.Compare(a.Float(), b.Float()) })
	for i := 0; i+agree <= len(said); i++ {
		low, high := said[i].Float(), said[i+agree-1].Float()
		if high-low <= agreeTolerance*max(math.Abs(low), math.Abs(high)) {
			return said[i+agree/2], nil
		}
	}
	return market.Observation{}, workload.Errorf(workload.Unavailable, "fewer than %d sources agree within 5 %%: %d have a value", agree, len(said)).
		Hint("check the sources, or lower gate.agree")
}
