package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A device that does not obey draws whatever is decided for it. Caps count that, so that
// the others make room: of one that stands aside in draw, of one that is decided on by
// surplus, beside what the decision itself counts for it.

// defied is what a device draws at the meter against orders, or may draw.
func (b *base) defied(d state.Device) int64 {
	obeys := d.Defies.Cause == "" && !d.Unstopped()
	if obeys || (d.Use.Kind == workload.Offline && b.Now-d.Since > unlistedFor) {
		return 0
	}
	return b.rate(d).Disobedient()
}

// unlistedFor is how long what a device drew against orders counts on after its node
// has listed it no more: an agent that was started anew finds its miners one by one,
// and one that was carried away must not take part of a cap for ever.
const unlistedFor = workload.HourMillis / 4

// surplus is what a device that is decided on draws beyond what its rest is reckoned at.
// To have it mine needs that power once more: nobody can tell whether it then draws it
// instead, so the cap is kept and not used to the last watt.
func (s *sites) surplus(d state.Device) int64 {
	w := s.defied(d)
	if w == 0 {
		return 0
	}
	return max(w-s.atRest(d).Watts, 0)
}

// sleepless reports whether a device takes its orders and goes on when it is told to
// sleep, or did the last time. It draws the same whether it mines for us or is told to
// rest, so that to stop it makes no room, and others have to.
func sleepless(d state.Device) bool { return d.Defies.Cause == workload.SleepRefused }

// atRest is what a device comes to that is told to rest.
func (s *sites) atRest(d state.Device) market.Money {
	rating := s.rate(d)
	watts := rating.Rest()
	if sleepless(d) {
		watts = rating.Working()
	}
	return market.Money{Watts: watts, PerHour: market.PerHour{Energy: market.EnergyRate(watts, s.byName[d.Site].micro)}}
}

// failing is the way to mine that a device is ordered to and does not get to: its miner
// ends again and again, or it refuses to be steered. Until it runs it earns nothing.
func (b *base) failing(d state.Device) workload.OptionID {
	if d.Assigned.Kind != workload.Mining || !d.Looping(b.Wall) || d.Failed.Again != 0 {
		return ""
	}
	return d.Assigned.Option
}

// fruitless is what an option comes to that a class fails at: no revenue, and no more
// energy than at rest. Its watts stand, as the next try may succeed.
func (c *class) fruitless(money market.Money) market.Money {
	return market.Money{Watts: money.Watts, PerHour: market.PerHour{Energy: c.idle.Energy}}
}

// fruitful leaves out of a target's classes, where none means all, those whose mining
// fails: what they were to earn or to mine says nothing of how the target is met.
func (s *stock) fruitful(classes []int) (kept []int, ok bool) {
	if !slices.ContainsFunc(s.classes, func(c class) bool { return c.key.fails != "" }) {
		return classes, true
	}
	for i, c := range s.classes {
		if c.key.fails == "" && (classes == nil || slices.Contains(classes, i)) {
			kept = append(kept, i)
		}
	}
	return kept, len(kept) > 0
}
