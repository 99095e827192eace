package state

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// siteControl returns the Site's level of control, lowered to what the device can take.
func (d *Device) siteControl(set *config.Set) workload.Control {
	switch d.Driver {
	case workload.DriverObserved:
		return workload.ControlWatch
	case workload.DriverNetMiner:
		return set.Site(d.Site).ControlAt(d.Hall, d.Rack, d.Seat.MAC)
	}
	return workload.ControlFull
}

// policyControl is siteControl, lowered for a machine whose owner has no Pool.
func (d *Device) policyControl(set *config.Set) workload.Control {
	level := d.siteControl(set)
	if level == workload.ControlFull && d.Driver == workload.DriverNetMiner && d.Hosting != nil && d.Hosting.KeepsPools {
		return workload.ControlPower
	}
	return level
}

// allowedControl is policyControl, lowered for a machine that is not adopted.
func (d *Device) allowedControl(set *config.Set) workload.Control {
	level := d.policyControl(set)
	if level == workload.ControlFull && d.Payees != nil && d.Payees.Protected {
		return workload.ControlPower
	}
	return level
}

// Control returns how much of the device Sluice may change.
func (r Rating) Control() workload.Control {
	d := r.device
	level := d.allowedControl(r.Policy)
	switch {
	case level == workload.ControlFull || !r.state.Has(FeatureControl):
		return workload.ControlFull
	case d.Driver == workload.DriverObserved || r.state.Nodes.At(d.Node).Agent.Has(FeatureControl):
		return level
	case d.AwaitsTakeover() || d.Watched(): // An older agent would write pools with any order.
		return workload.ControlWatch
	}
	return workload.ControlFull // An older agent lets go of a machine only by putting it to sleep.
}

// KeepsPools reports whether somebody else chooses the device's pools.
func (d *Device) KeepsPools(set *config.Set) bool { return !d.allowedControl(set).SetsPools() }

// WorksElsewhere reports whether a machine keeps its own pools, and is known to lack a Pool among them. That Pool may
// still price its work.
func (d *Device) WorksElsewhere(set *config.Set, name workload.PoolName) bool {
	pool := set.Pool(name)
	if pool == nil || !d.KeepsPools(set) {
		return false
	}
	slots := d.Slots.List()
	return len(slots) > 0 && !slices.ContainsFunc(slots, func(slot workload.PoolSlot) bool {
		return slices.ContainsFunc(pool.Endpoints, func(endpoint string) bool { return workload.HostPort(endpoint) == slot.Pool })
	})
}

// Watched reports whether the last plan gave the device no order. The log has it as parked; see AsSeen.
func (d *Device) Watched() bool { return d.Intended == IntentWatched || d.Intended == IntentUnwanted }

// worksWatched reports whether caps must count a machine that only the policy keeps from orders. Nodes report the
// draw of those that cannot take any.
func (r Rating) worksWatched() bool {
	d := r.device
	return d.Driver == workload.DriverNetMiner && !d.HasCondition(workload.FaultAsleep) && r.Control() == workload.ControlWatch
}

// PricingPool returns the pool whose coin and fee price the work of a machine that keeps its pools. That is the pool
// with the address that the machine names, else its last one, else the first for its algorithm, or "".
func (d Device) PricingPool(set *config.Set, address string) workload.PoolName {
	d.Avoids = nil
	offered := d.offeredPools(set)
	names := []workload.PoolName{d.OwnPool, d.Work.Pool}
	for coin := range set.OfKind(config.KindCoin) {
		name, _ := market.PoolOf(set, offered, workload.CoinName(coin.Name))
		names = append(names, name)
	}
	for pool := range set.OfKind(config.KindPool) {
		names = append(names, workload.PoolName(pool.Name))
	}
	named := func(endpoint string) bool { return workload.HostPort(endpoint) == workload.HostPort(address) }
	var first workload.PoolName
	for _, name := range names {
		pool := set.Pool(name)
		if pool == nil || !d.computes(set, set.Coin(pool.Coin)) {
			continue
		}
		if address == "" || slices.ContainsFunc(pool.Endpoints, named) {
			return name
		}
		first = cmp.Or(first, name)
	}
	return first
}

// computes reports whether an ASIC has a coin's algorithm, by its own word or by its profile.
func (d *Device) computes(set *config.Set, coin *config.Coin) bool {
	if coin == nil {
		return false
	}
	profile := set.Profile(d.Model)
	typed := profile != nil && slices.ContainsFunc(profile.Modes, func(m config.Mode) bool { return m.Algorithm == coin.Algorithm })
	return typed || coin.Algorithm == d.Algorithm
}

// AsSeen returns a device as books, lists and incidents take it. A watched machine that is awake counts as a miner
// like any other, and disobeys only while it is unwanted. An allocated GPU of a filled node counts as AI work, and a
// machine that hashes although it refuses the login as a miner. Every other device is returned as it is.
func (s *State) AsSeen(d *Device) *Device {
	if d.worksForOwner() {
		return s.asAllocated(d)
	}
	if s.LockedOut(d) && !d.Settled() && d.Hashing != nil && d.Hashing.Hashrate > 0 {
		seen := *d
		seen.Use = d.Assigned
		return &seen
	}
	if !d.Watched() || d.Use.Kind != workload.Parked {
		return d
	}
	seen := *d
	seen.Foreign, seen.Driver = "", workload.DriverNetMiner // The policy's miners then rate it.
	if d.Hashing != nil {
		seen.Use, seen.Work = s.ownWork(d, *d.Hashing)
	}
	if d.Intended == IntentWatched {
		seen.Assigned = seen.Use
	}
	switch {
	case d.Defies.Cause == workload.NoAnswer:
	case d.Intended == IntentWatched:
		seen.Defies = workload.Defiance{}
	case d.Hashing != nil && d.Hashing.Hashrate > 0:
		seen.Defies.Cause = cmp.Or(d.Defies.Cause, workload.OnlyWatched)
	}
	return &seen
}

// ownWork describes a watched machine's work as an order would. Without a pool for it, it has no coin and no income.
func (s *State) ownWork(d *Device, h Hashing) (workload.Use, Work) {
	reading := market.Reading{Hashrate: h.Hashrate}
	if len(d.Readings) == 1 && d.Readings[0].Hashrate > 0 { // A steady reading also knows the machine's mode and boards.
		reading = d.Readings[0]
	}
	work := Work{Pool: d.PricingPool(s.Policy, ""), Watts: s.Rate(s.Policy, d).Hashing(reading)}
	if pool := s.Policy.Pool(work.Pool); pool != nil {
		work.Coin = pool.Coin
	}
	if work.Coin != "" && !h.Unpaid {
		work.Hash = market.AfterFees(s.Policy, work.Pool, "", h.Hashrate)
	}
	return workload.Use{Kind: workload.Mining, Option: workload.OptionID(work.Coin)}, work
}

// Frozen reports whether a freeze covers the device at an instant of the market clock.
func (d *Device) Frozen(set *config.Set, at workload.Instant) bool {
	for doc := range set.OfKind(config.KindOverride) {
		if o := doc.Override; o.Freeze && o.ActiveAt(at) && d.Under(o) {
			return true
		}
	}
	return false
}
