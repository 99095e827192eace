package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A device that disobeys draws power whatever the plan says. Caps count that power, so that other devices make
// room. excluded.draw counts it for an excluded device. For any other, excessWatts adds it to what the decision
// itself counts.

// disobedientWatts returns what a device draws or may draw against orders, at the meter.
func (b *base) disobedientWatts(d state.Device) int64 {
	obeys := d.Defies.Cause == "" && !d.Unstopped()
	if obeys || (d.Use.Kind == workload.Offline && b.Now-d.Since > unlistedFor) {
		return 0
	}
	return b.rate(d).Disobedient()
}

// unlistedFor is how long a disobedient device's draw still counts after its node stops listing it. A restarted
// agent finds its miners one by one, but a removed miner must not use up part of a cap forever.
const unlistedFor = workload.HourMillis / 4

// excessWatts returns what a disobedient device draws beyond its expected draw at rest. An order to mine counts
// its power on top of that: the new draw may not replace the old, so the cap is kept with a margin.
func (s *sites) excessWatts(d state.Device) int64 {
	w := s.disobedientWatts(d)
	if w == 0 {
		return 0
	}
	return max(w-s.atRest(d).Watts, 0)
}

// refusesSleep reports whether a device accepts orders but keeps running when told to sleep, or did so last time.
// Stopping it frees no power, so other devices have to make room.
func refusesSleep(d state.Device) bool { return d.Defies.Cause == workload.SleepRefused }

// atRest returns the draw and cost of a device that is ordered to rest.
func (s *sites) atRest(d state.Device) market.Money {
	rating := s.rate(d)
	watts := rating.Rest()
	if refusesSleep(d) {
		watts = rating.Working()
	}
	return market.Money{Watts: watts, PerHour: market.PerHour{Energy: market.EnergyRate(watts, s.byName[d.Site].micro)}}
}

// failingOption returns the assigned option that a device fails to run, because its miner keeps exiting or it
// refuses control. The device earns nothing until the option runs.
func (b *base) failingOption(d state.Device) workload.OptionID {
	if d.Assigned.Kind != workload.Mining || !d.NeedsAttention(b.Wall) || d.Failed.Again != 0 {
		return ""
	}
	return d.Assigned.Option
}

// failedMoney values an option that a class fails at: no revenue, and the energy cost of rest. It keeps the watts,
// as the next attempt may succeed.
func (c *class) failedMoney(money market.Money) market.Money {
	return market.Money{Watts: money.Watts, Node: money.Node, PerHour: market.PerHour{Energy: c.idle.Energy}}
}

// withoutFailing removes the classes whose mining fails from a target's list, in which nil means all. Their
// planned mining says nothing about whether the target is met.
func (s *inventory) withoutFailing(classes []int) (kept []int, ok bool) {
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
