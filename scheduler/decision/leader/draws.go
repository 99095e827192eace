package leader

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// DrawsEvery is the time between two rounds of samples.
	DrawsEvery = 10 * time.Second
	// settleTime is how long after a change of use a sample may still show the use before.
	settleTime = 5 * time.Second
	// idleNoise is the change, in watts, of a miner without work that is worth no entry in the log.
	idleNoise = 2
	// maxEntries bounds the devices of one command.
	maxEntries = 5000
)

// Sampler returns the newest sample of a device.
type Sampler func(workload.DeviceID) (workload.Sample, bool)

// Draws averages samples for the books. It reports a device's draw and hashrate soon after the
// device takes up a use, and again when the booked figures go wrong. The zero value is ready.
type Draws struct {
	roster state.Roster
	// warmedUp holds, by position in the roster, the devices that ObserveStarts skips until they change.
	warmedUp []*state.Device
	devices  map[workload.DeviceID]*usage
}

// usage follows one device during one use.
type usage struct {
	since       workload.Instant
	warm        workload.Instant // warm is the end of the warm-up; see ObserveStarts.
	unreported  bool             // unreported says that the booked rate of 0 is only assumed for the warm-up.
	heard       bool             // heard says that this leader has had a sample of the start.
	rated       bool             // rated says that this leader has compared a sample with the booked rate.
	watts, hash tracker
	node        tracker // It follows the share of the node's own draw.
	rejects     rejectCounter
	// pool is the last address that the device named. It is foreign if the policy lacks it.
	pool    string
	foreign bool
	spare   workload.PoolName
	edition state.Edition
}

// Observe takes a round of samples at an instant of the market clock, and returns the commands
// that correct the booked figures.
func (d *Draws) Observe(v *state.View, now workload.Instant, sample Sampler) []state.Command {
	var changed []state.DeviceDrew
	d.roster.Update(v)
	for _, device := range d.roster.Devices {
		lockedOut := v.LockedOut(device) && now.Sub(device.Since) >= settleTime
		if !measurable(device, now) && !lockedOut {
			continue
		}
		u := d.usageOf(device)
		if now < u.warm {
			continue
		}
		if drew, ok := u.observe(v, device, freshSample(sample, device.ID)); ok {
			changed = append(changed, drew)
		}
	}
	maps.DeleteFunc(d.devices, func(id workload.DeviceID, _ *usage) bool { return v.Devices.Ref(id) == nil })
	return drewCommands(changed)
}

// usageOf returns the record of a device's present use.
func (d *Draws) usageOf(device *state.Device) *usage {
	if d.devices == nil {
		d.devices = map[workload.DeviceID]*usage{}
	}
	u := d.devices[device.ID]
	if u == nil || u.since != device.Since {
		u = &usage{since: device.Since}
		u.hash.rough = 1 // An earlier leader may have booked a rate that it had yet to correct.
		d.devices[device.ID] = u
	}
	return u
}

func drewCommands(changed []state.DeviceDrew) []state.Command {
	var commands []state.Command
	for some := range slices.Chunk(changed, maxEntries) {
		commands = append(commands, state.Command{Actor: "scheduler", Drew: &state.DevicesDrew{Devices: some}})
	}
	return commands
}

// measurable reports whether a device's samples belong to the use that the log knows.
func measurable(d *state.Device, now workload.Instant) bool {
	return !d.Sim && d.Settled() && now.Sub(d.Since) >= settleTime
}

// freshSample returns a device's sample without the figures that its node merely repeats.
func freshSample(sample Sampler, id workload.DeviceID) workload.Sample {
	s, ok := sample(id)
	if !ok || s.Age > 0 {
		return workload.UnknownSample(id, 0)
	}
	return s
}

// observe returns the device's figures, and reports whether they differ from the booked ones.
func (u *usage) observe(v *state.View, d *state.Device, s workload.Sample) (state.DeviceDrew, bool) {
	drew := state.DeviceDrew{Device: d.ID, Since: d.Since, Watts: d.Draw, Hashing: d.Hashing}
	drew.Watts = u.watts.addWatts(s.Watts, d.Draw)
	if v.Has(state.FeatureReadings) {
		drew.NodeWatts = u.node.addWatts(s.NodeWatts, d.NodeWatts)
	}
	if v.Has(state.FeatureReadings) && d.Use.Kind == workload.Mining {
		drew.Hashing = u.hashing(v, d, s)
	} else if d.Watched() || v.LockedOut(d) {
		drew.Hashing = u.watchedHashing(v, d, s)
	}
	if s.Watts > 0 && (startsHashing(d.Hashing, drew.Hashing) || jumpsWithoutWork(drew, s.Watts)) {
		drew.Watts = workload.BoardWatts(u.watts.restart(int64(s.Watts)))
	}
	if isZeroRate(d.Hashing) && drew.Hashing == d.Hashing && min(drew.Watts, d.Draw) > 0 && distance(drew.Watts, d.Draw) <= idleNoise {
		drew.Watts = d.Draw
	}
	return drew, drew.Watts != d.Draw || drew.NodeWatts != d.NodeWatts || drew.Hashing != d.Hashing
}

// isZeroRate is false for a rate that is merely unknown.
func isZeroRate(h *state.Hashing) bool { return h != nil && h.Hashrate == 0 && !h.Lost }

// startsHashing reports whether the booked rate rises from 0. The draw rises with it, and a mean would trail.
func startsHashing(before, after *state.Hashing) bool {
	return isZeroRate(before) && after != nil && after.Hashrate > 0
}

// jumpsWithoutWork reports whether the draw of a miner without a rate has left the booked one. It does so when a
// pool dies, and when the machine starts anew. Without a booked draw, the ledger would count that of a working miner.
func jumpsWithoutWork(booked state.DeviceDrew, watts workload.BoardWatts) bool {
	return isZeroRate(booked.Hashing) && distance(watts, booked.Watts) >= minWatts && differs(watts, booked.Watts, jump)
}

// hashing returns what the books should hold of a device's mining. It returns the device's own
// pointer if that is still right.
func (u *usage) hashing(v *state.View, d *state.Device, s workload.Sample) *state.Hashing {
	rate, booked := rateOf(d, s), int64(unknown)
	u.unreported = u.unreported && rate == unknown
	unseen := d.Defies.Cause == workload.NoAnswer || showsNoWork(s)
	if u.unreported && !unseen {
		return nil // The warm-up is over and the miner may never report a rate, so the plan's figure counts.
	}
	if d.Hashing != nil && !d.Hashing.Lost {
		booked = d.Hashing.Hashrate
	}
	if booked == unknown && (d.Hashing == nil || d.Work.Hash == 0) && rate > 0 {
		booked = 0 // The first sample counts at once, as the planned figure may be missing or some percent off.
	}
	if !u.rated && booked > 0 && rate > 0 && differs(rate, booked, jump) {
		booked = 0 // The rate has changed while no leader watched it.
	}
	u.rated = u.rated || rate > 0
	next := state.Hashing{Hashrate: u.hash.add(rate, booked)}
	switch {
	case next.Hashrate == unknown && d.Hashing == nil && !unseen:
		return nil // Its miner may never report a rate, so the plan's figure stands.
	case next.Hashrate == unknown:
		next = state.Hashing{Lost: true}
	case rate == unknown:
		if d.Hashing != nil {
			next.Unpaid, next.Spare, next.Own = d.Hashing.Unpaid, d.Hashing.Spare, d.Hashing.Own
			next.Rejected = d.Hashing.Rejected
		}
	default:
		next = u.hashingFor(v, d, s, next.Hashrate)
		next.Rejected = u.rejects.rate(v, d, s)
	}
	if d.Hashing != nil && *d.Hashing == next {
		return d.Hashing
	}
	return &next
}

// watchedHashing is hashing for a machine that no process steers. It returns nil while the machine sleeps.
func (u *usage) watchedHashing(v *state.View, d *state.Device, s workload.Sample) *state.Hashing {
	if s.Verdict == "" && s.Hashrate == 0 {
		u.hash = tracker{}
		return nil
	}
	return u.hashing(v, d, s)
}

// showsNoWork reports whether a node sees neither a rate nor a load that could stand for one.
func showsNoWork(s workload.Sample) bool {
	return s.Verdict == workload.VerdictUnknown && s.Shortfall.Missing > 0
}

// rateOf returns the hashrate of a sample, or unknown if it cannot be true.
func rateOf(d *state.Device, s workload.Sample) int64 {
	if s.Hashrate < 0 || !market.Plausible(s.Hashrate, d.Work.Hash) {
		return unknown
	}
	return s.Hashrate
}

// hashingFor credits a hashrate to the pool that a sample names. Somebody else's account earns nothing, and neither
// does a pool that the policy lacks, unless it is one of the machine's backup pools.
func (u *usage) hashingFor(v *state.View, d *state.Device, s workload.Sample, hashrate int64) state.Hashing {
	unpaid := s.NoPool || (d.Hosting == nil && d.PaysOthersAt(s.Pool))
	if d.KeepsPools(v.Policy) { // Its owner has chosen the pool, so any pool pays.
		return state.Hashing{Hashrate: hashrate, Unpaid: unpaid, Own: d.PricingPool(v.Policy, s.Pool)}
	}
	if address := poolAddress(v, d, s); address != u.pool || v.Edition() != u.edition {
		u.pool, u.edition = address, v.Edition()
		u.foreign = s.Pool != "" && !market.OwnPool(v.Policy, s.Pool)
		if v.Has(state.FeatureSparePools) {
			u.spare = d.SpareAt(v.Policy, address)
		}
	}
	spare := u.spare
	if s.Pool+s.Endpoint == "" && d.Hashing != nil { // Only a restart moves such a miner, and that comes some time after its pool is proven.
		spare = cmp.Or(spare, d.Hashing.Spare)
	}
	failure, _ := avoidOf(d, market.Choice{Pool: d.Work.Pool})
	rejected := spare == "" && failure.Detail == rejectsEveryShare
	isNamed := func(endpoint string) bool { return workload.HostPort(endpoint) == workload.HostPort(s.Pool) }
	foreign := u.foreign && !slices.ContainsFunc(v.Proofs[d.Work.Pool].Passed.Endpoints, isNamed) // A former address pays during a trial.
	foreign = foreign && !d.HasBackupAt(s.Pool)
	return state.Hashing{Hashrate: hashrate, Unpaid: unpaid || foreign || rejected, Spare: spare}
}

// poolAddress returns the address that a miner names, or else the one that its node has given it. An agent before Preview 8
// reports neither. Its miner presumably works where its order sends it, which is another pool while its own is unproven.
func poolAddress(v *state.View, d *state.Device, s workload.Sample) string {
	if address := cmp.Or(s.Pool, s.Endpoint); address != "" {
		return address
	}
	if former := v.HoldOf(d, d.Work.Pool).Former; former != nil && len(former.Endpoints) > 0 {
		return former.Endpoints[0]
	}
	return ""
}
