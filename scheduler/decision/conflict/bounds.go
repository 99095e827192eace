package conflict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/workload"
)

// bounded returns a target's constraint with a bound.
func (c constraint) bounded(b config.Bound) constraint {
	c.bound = b
	switch {
	case b.Unit == config.UnitWatt:
		c.amount = float64(b.Value) / 1000
	case b.Unit != config.UnitPPM:
		c.amount = float64(b.Value)
	case c.capKW > 0:
		c.amount = c.capKW * float64(b.Value) / float64(workload.One)
	default:
		c.share = workload.PPM(b.Value)
	}
	return c
}

func showBound(b config.Bound) string {
	if b.Unit == config.UnitPPM {
		return showShare(workload.PPM(b.Value))
	}
	return b.InWords()
}

func (c constraint) countsGroup(g deviceGroup) bool {
	if c.counts == nil {
		return g.trains
	}
	return c.counts(g)
}

// countedGroups selects the groups in a target's total of devices. It returns nil for the GPUs.
func countedGroups(policy *config.Set, t *config.Target) func(deviceGroup) bool {
	name, mined := strings.CutPrefix(t.Use, targetspec.CoinPrefix)
	coin := policy.Coin(workload.CoinName(name))
	switch total := t.ChosenTotal(); {
	case total == config.TotalDevices:
		return func(deviceGroup) bool { return true }
	case total == config.TotalASICs:
		return func(g deviceGroup) bool { return !g.trains }
	case total == "" && mined && coin != nil:
		return func(g deviceGroup) bool {
			p := policy.Profile(g.model)
			if p == nil || len(p.Modes) == 0 {
				return g.trains
			}
			return slices.ContainsFunc(p.Modes, func(m config.Mode) bool { return m.Algorithm == coin.Algorithm })
		}
	}
	return nil
}

// capacity returns the kW that a share of the cap refers to, like the planner's rowBuilder.capacity.
func (p *feasibility) capacity(policy *config.Set, in *config.Scope) (kW float64) {
	for d := range policy.OfKind(config.KindSite) {
		full, inScope := int64(0), false
		for _, g := range p.groups {
			if g.in(in) && string(g.site) == d.Name {
				full, inScope = full+g.full, true
			}
		}
		if inScope {
			kW += kilowatts(cmp.Or(targetspec.WrittenCap(d.Site, in), full))
		}
	}
	return kW
}

// maxAmount is the highest amount that the planner counts.
const maxAmount = 3_000_000_000_000

// nearestBound returns the bound closest to a target's that can hold with the other constraints.
func (p *feasibility) nearestBound(x constraint, others []constraint) config.Bound {
	step, most := int64(1), int64(maxAmount)
	if x.bound.Unit == config.UnitPPM {
		step, most = 100, int64(workload.One) // Shares are shown with two decimals of a percent.
	}
	at := func(steps int64) config.Bound { return config.Bound{Value: steps * step, Unit: x.bound.Unit} }
	good, bad := int64(0), x.bound.Value/step
	if !x.isMin {
		good = most / step
	}
	for good-bad > 1 || bad-good > 1 {
		if mid := (good + bad) / 2; p.feasible(append(slices.Clone(others), x.bounded(at(mid)))) {
			good = mid
		} else {
			bad = mid
		}
	}
	return at(good)
}
