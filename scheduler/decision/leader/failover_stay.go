package leader

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A move, a sleep and a return for a pool each cost a start, and most outages are short. A device therefore keeps
// its order for minOutage. Without a backup pool, it then stays until that has cost as much as leaving and returning would.

const (
	// minOutage is the least time without work after which a device leaves its pool for other work.
	minOutage = 2 * time.Minute
	// minOutageToSleep is the same for an ASIC that would only rest. Awake, it resumes the moment that the pool does.
	minOutageToSleep = 30 * time.Minute
	// returnHorizon is the time in which a return to the first pool must repay its start.
	returnHorizon = 24 * time.Hour
)

// paysForStarts reports whether a device mines, and would lose a warm-up by another order.
func (c *nodeCheck) paysForStarts(d *state.Device) bool {
	return c.view.Has(state.FeatureSparePools) && !d.Sim && d.Assigned.Kind == workload.Mining
}

// withPhase returns a new failure as a device records it.
func (c *nodeCheck) withPhase(d *state.Device, a market.Avoid) market.Avoid {
	_, scouts := avoidOf(d, a.Choice())
	if a.Pool != "" && a.Pool == d.Work.Pool && c.paysForStarts(d) && (!scouts || remote(d)) {
		a.Phase = market.Staying
	}
	return a
}

// checkStays ends the phases in which devices stay with a failing pool, or with its replacement.
func (c *nodeCheck) checkStays() {
	var works map[workload.PoolName]bool
	for i, d := range c.devices {
		for _, a := range d.Avoids {
			if a.Phase == "" {
				continue
			}
			if _, known := works[a.Pool]; !known {
				if works == nil {
					works = map[workload.PoolName]bool{}
				}
				edited := a.Digest != digest(c.view.Policy, a.Choice())
				works[a.Pool] = edited || (a.Phase == market.Staying && c.worksAgain(a))
			}
			switch {
			case a.Phase == market.Staying && (works[a.Pool] || a.Retry != 0):
				c.awaitRecovery(i, a)
			case works[a.Pool], a.Phase == market.Recovered && (d.Use.Kind == workload.Parked || d.Work.Coin != a.Coin || c.prioritiesDiffer(a.Pool, d.Work.Pool)):
				c.lift(i, a.Choice())
			case a.Phase == market.Staying:
				c.checkStay(i, a)
			}
		}
	}
}

// awaitRecovery ends the outage for a device that has stayed, once its node no longer reports missing shares. Machines
// find their pool again at different times, and the slow ones must not seem to have a fault of their own.
func (c *nodeCheck) awaitRecovery(i int, a market.Avoid) {
	d := c.devices[i]
	lacksShares := slices.ContainsFunc(d.OpenConditions(), func(cond workload.DeviceCondition) bool {
		return cond.Health != workload.Healthy && slices.Contains(cond.Rule().Causes, workload.EarlierPoolOutage)
	})
	unchanged := d.Assigned.Kind == workload.Mining && d.Work.Pool == a.Pool && a.Digest == digest(c.view.Policy, a.Choice())
	switch {
	case !lacksShares, !unchanged, c.lasted(a.Retry, startTimeout(c.view, d)):
		c.lift(i, a.Choice())
	case a.Retry == 0:
		a.Retry = c.now
		c.set(i, a)
	}
}

// worksAgain reports whether a device that stayed with a failing pool gets work from it again.
func (c *nodeCheck) worksAgain(a market.Avoid) bool {
	down := c.probes[a.Choice()].down()
	return slices.ContainsFunc(c.devices, func(d *state.Device) bool {
		r := c.runs[d.ID]
		if r == nil || r.pool != a.Pool || r.onSpare || r.working == 0 || !c.paysForStarts(d) {
			return false
		}
		return r.shared > max(a.At, r.moved) || (!down && r.rejects == 0)
	})
}

func (c *nodeCheck) anyStays(choice market.Choice) bool {
	return slices.ContainsFunc(c.devices, func(d *state.Device) bool {
		a, _ := avoidOf(d, choice)
		return a.Phase == market.Staying && !d.WorksElsewhere(c.view.Policy, a.Pool)
	})
}

// checkStay lets a device leave its failing pool once that repays.
func (c *nodeCheck) checkStay(i int, a market.Avoid) {
	d := c.devices[i]
	ordered := d.Assigned.Kind == workload.Mining && d.Work.Pool == a.Pool
	if d.WorksElsewhere(c.view.Policy, a.Pool) { // It has no reason to leave; see mayShareOutage.
		if !ordered {
			c.lift(i, a.Choice())
		}
		return
	}
	restarts := !remote(d) && c.failure(d) != nil // Its miner ends without a pool, so a move costs no further start.
	if ordered && !restarts && c.outageOf(d, a) < minOutage {
		return
	}
	after := c.afterLeaving(d, a)
	if !ordered || restarts || c.hasBackup(after) || c.leavingRepays(d, after, c.outageOf(d, a)) {
		c.devices[i] = after
	}
}

// outageOf returns how long a device has been without work. It is 0 while it works for a spare pool, and while it
// may be starting on a pool that answers again.
func (c *nodeCheck) outageOf(d *state.Device, a market.Avoid) time.Duration {
	r, p := c.runs[d.ID], c.probes[a.Choice()]
	if r == nil || (r.onSpare && r.working != 0) {
		return 0
	}
	if a.Cause == market.PoolUnreachable && p.up() && !c.lasted(p.since, startTimeout(c.view, d)) {
		return 0
	}
	if r.noPool == 0 && r.noHash > a.At && !c.lasted(r.noHash, startTimeout(c.view, d)) {
		return 0
	}
	return c.now.Sub(cmp.Or(r.noPool, r.noHash, r.shared, c.now))
}

// afterLeaving returns the device as it would be without its pool, and without the others that no probe reaches.
func (c *nodeCheck) afterLeaving(d *state.Device, a market.Avoid) *state.Device {
	after := new(*d)
	after.Avoids = slices.DeleteFunc(slices.Clone(d.Avoids), func(other market.Avoid) bool { return other.Phase != "" })
	a.Phase, a.At = "", c.now
	after.Avoids = append(after.Avoids, a)
	if remote(d) && !c.probes[a.Choice()].reached {
		return after // The agent may have no route to any pool.
	}
	for _, name := range c.view.Rate(c.view.Policy, d).OtherPools() {
		choice := market.Choice{Pool: name}
		if _, avoids := avoidOf(after, choice); !avoids && c.probes[choice].down() {
			after.Avoids = append(after.Avoids, market.Avoid{Pool: name, Coin: c.view.Policy.Pool(name).Coin, Cause: market.PoolUnreachable,
				Detail: workload.OneLine(c.probes[choice].err, workload.MaxLastOutput), Digest: digest(c.view.Policy, choice), At: c.now})
		}
	}
	return after
}

// hasBackup reports whether a device that has left its pool can mine the same coin at another. No price may delay that
// move: a thin margin would stretch the wait to hours, and a customer's machine does not work for the host's margin.
func (c *nodeCheck) hasBackup(after *state.Device) bool {
	options := c.view.Rate(c.view.Policy, after).Options(after.Pools(c.view.Policy))
	return slices.ContainsFunc(options, func(o market.Option) bool { return o.Coin == after.Work.Coin })
}

// leavingRepays reports whether an outage has cost a device two starts more than another coin or rest would have.
func (c *nodeCheck) leavingRepays(d, after *state.Device, outage time.Duration) bool {
	rating := c.view.Rate(c.view.Policy, d)
	warmup := rating.Warmup(d.Work.Coin, d.Work.Miner)
	present, _ := rating.Option()
	start := market.SwitchCost(warmup, c.values.money(d, present))
	options := rating.Options(after.Pools(c.view.Policy))
	if start == 0 && len(options) > 0 { // Its price or its rate is unknown.
		return outage >= 2*warmup
	}
	rest := -c.values.energy(d, rating.Rest())
	best := rest
	for _, o := range options {
		best = max(best, c.values.money(d, o).Net())
	}
	if best == rest && remote(d) && outage < minOutageToSleep {
		return false
	}
	draw, _ := rating.Booked()
	return (best+c.values.energy(d, draw)).Over(outage.Milliseconds(), workload.Down) > 2*start
}

// endOutage ends an avoidance. A device that mines the same coin at another pool stays there unless its return repays.
func (c *nodeCheck) endOutage(i int, choice market.Choice) {
	d := c.devices[i]
	a, _ := avoidOf(d, choice)
	c.lift(i, choice)
	first, present := c.view.Policy.Pool(a.Pool), c.view.Policy.Pool(d.Work.Pool)
	if first == nil || present == nil || first == present || first.Coin != present.Coin || !c.paysForStarts(d) {
		return
	}
	if first.Scope != nil || first.Share > 0 || present.LastResort || first.Scheme != present.Scheme || first.Priority != present.Priority {
		return // The owner wants this pool, whatever it pays.
	}
	warmup := c.view.Rate(c.view.Policy, d).Warmup(d.Work.Coin, d.Work.Miner)
	if time.Duration(max(present.Fee-first.Fee, 0).Of(int64(returnHorizon), workload.Down)) < warmup {
		a.Phase, a.Retry = market.Recovered, 0
		c.set(i, a)
	}
}

// prioritiesDiffer reports whether the owner has put two pools in an order.
func (c *nodeCheck) prioritiesDiffer(a, b workload.PoolName) bool {
	one, other := c.view.Policy.Pool(a), c.view.Policy.Pool(b)
	return one != nil && other != nil && one.Priority != other.Priority
}
