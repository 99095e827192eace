package state

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// Rating is the single source of a device's draw and hashrate. It adds the device's order and current
// use to the market's rating. All draws are in watts at the meter.
type Rating struct {
	market.Rating
	device *Device
	state  *State
}

// Rate rates a device under a policy, which is usually the state's own.
func (s *State) Rate(policy *config.Set, d *Device) Rating {
	return s.ratingOf(d, s.rateModel(policy, d))
}

// TunesHosted reports whether a model's tuning also applies to customers' machines.
func (s *State) TunesHosted() bool { return !s.Has(FeatureOwnTuning) || s.Keeps(legacy.HostedTuning) }

// profileOf returns a device's profile. A customer has agreed to no tuning, so its machine gets only the entries that name it.
func (s *State) profileOf(policy *config.Set, d *Device) *config.DeviceProfile {
	profile := policy.Profile(d.Model)
	if d.Hosting == nil || s.TunesHosted() {
		return profile
	}
	return profile.WithoutModelTuning()
}

// rateModel returns the part of a rating that the devices with one raterKey share.
func (s *State) rateModel(policy *config.Set, d *Device) market.Rating {
	return market.Rating{
		Policy:      policy,
		Profile:     s.profileOf(policy, d),
		PUE:         market.PUE(policy, d.Site, d.Hall),
		Catalogue:   s.Has(FeatureCatalogue),
		OneModeRule: s.Has(FeatureOneModeRule),
		PowerLimit:  s.PowerLimits[d.Model],
		Measures:    s.Has(FeatureReadings),
		NoTrials:    s.Keeps(legacy.NoTrials),
		TrialsOver:  s.TrialsOver,
		Model:       s.Readings[d.Model],
		OwnDraws:    s.Has(FeatureOwnDraws),
		Warmups:     s.Warmups,
		SparesASICs: s.Has(FeatureUnservedASICs),
		ShownModes:  s.Has(FeaturePowerRanges),
	}
}

func (s *State) ratingOf(d *Device, model market.Rating) Rating {
	model.Device, model.Own, model.Shares = &d.Device, d.Readings, d.Measured
	return Rating{Rating: model, device: d, state: s}
}

// A Rater rates a whole fleet, and searches the policy only once for all like devices. It serves
// one goroutine.
type Rater struct {
	view    *View
	policy  *config.Set
	known   map[raterKey]*market.Rating
	lastKey raterKey // Neighbours are mostly alike.
	last    *market.Rating
}

type raterKey struct {
	site   workload.SiteName
	hall   workload.HallName
	model  workload.ModelName
	hosted bool
}

// Rater returns a rater for a view.
func (s *State) Rater(policy *config.Set) *Rater {
	return &Rater{view: s, policy: policy, known: map[raterKey]*market.Rating{}}
}

// Rate rates a device.
func (r *Rater) Rate(d *Device) Rating {
	key := raterKey{d.Site, d.Hall, d.Model, d.Hosting != nil}
	if r.last == nil || key != r.lastKey {
		if r.known[key] == nil {
			r.known[key] = new(r.view.rateModel(r.policy, d))
		}
		r.lastKey, r.last = key, r.known[key]
	}
	return r.view.ratingOf(d, *r.last)
}

// AllChoices lists the ways in which the device can mine, with those that fail on it for now.
func (r Rating) AllChoices() []market.Option {
	return r.Options(r.device.AllPools(r.Policy))
}

// AllPools is Pools with the pools and miners that fail on the device for now.
func (d Device) AllPools(set *config.Set) market.Pools {
	d.Avoids = nil
	return d.Pools(set)
}

// Option returns the option that the device is ordered to mine, with the pool and the miner that
// the plan chose. It reports false if the policy no longer offers the option.
func (r Rating) Option() (market.Option, bool) {
	options := r.AllChoices()
	i := slices.IndexFunc(options, func(o market.Option) bool { return o.ID == r.device.Assigned.Option })
	if i < 0 && r.Device.PowerRange != (workload.PowerRange{}) { // Its order stands until the next round, or it would stop meanwhile.
		unlimited := *r.Device
		unlimited.PowerRange, r.Device = workload.PowerRange{}, &unlimited
		return r.Option()
	}
	if i < 0 {
		return market.Option{}, false
	}
	o, work := options[i], r.device.Work
	if pool := r.Policy.Pool(work.Pool); pool != nil && pool.Coin == o.Coin {
		o.Pool = work.Pool
	}
	if miner := r.Policy.Miner(work.Miner); miner != nil && slices.Contains(miner.Algorithms, o.Mode.Algorithm) {
		o.Miner = work.Miner
	}
	return o, true
}

// MayStayAsFound reports whether the device is an ASIC that Sluice has not taken over, and that may work for its
// own pools. A signed payout policy allows no such work.
func (r Rating) MayStayAsFound() bool {
	d := r.device
	if d.Kind != workload.ASIC || !r.meantToMine() {
		return false
	}
	if d.Driver == workload.DriverSerial && r.state.Has(FeatureRestingSerial) {
		return false
	}
	return d.Assigned.Kind == workload.Parked && d.Left == "" && r.Policy.Cluster().Payout == nil
}

// AsFound reports whether the device is an ASIC for which the policy has no work.
// It then works on as it was found, and rests only for a ban, a cap or a person.
func (r Rating) AsFound() bool { return r.MayStayAsFound() && len(r.AllChoices()) == 0 }

// meantToMine reports whether a real device should mine. A profile that neither has modes nor measures says that it
// should not.
func (r Rating) meantToMine() bool {
	if r.Profile == nil || (r.Learns() && r.state.Has(FeatureMeasuredASICs)) {
		return r.Learns()
	}
	return r.SparesASICs && !r.device.Sim && len(r.Profile.Modes) > 0
}

// Unmanaged reports whether the device is as it was found, because no plan has it rest.
func (r Rating) Unmanaged() bool {
	d := r.device
	if d.Intended == IntentAsFound { // It works on until the plan that takes it over.
		return r.MayStayAsFound()
	}
	return (d.Intent() == IntentAsFound || !d.Decided()) && r.AsFound()
}

// Ordered returns the draw of the device if it obeys its order.
func (r Rating) Ordered() int64 {
	switch d := r.device; {
	case d.Assigned.Kind == workload.Mining || d.Assigned.Kind == workload.Training:
		return d.Work.Watts
	case d.Use.Kind == workload.Offline:
		return 0
	case r.Unmanaged():
		return r.Working()
	}
	return r.Rest()
}

// Disobedient returns what the device draws against orders, or may draw. It is 0 if the device
// is known to obey.
func (r Rating) Disobedient() int64 {
	if r.mayWorkUnseen() {
		return r.OwnersMax()
	}
	if r.device.Unstopped() || r.worksWatched() {
		return max(r.Working(), r.Defied())
	}
	return r.Defied()
}

// Expected returns the draw of the device in its present use, for want of any measurement. A
// device between two uses counts as resting. A device of a silent node counts as obeying.
func (r Rating) Expected() int64 {
	d := r.device
	use := d.Use.Kind
	if use == workload.Unknown {
		use = d.Assigned.Kind
	}
	switch {
	case use == workload.Offline:
		return 0
	case use == workload.Mining || use == workload.Training:
		return d.Work.Watts
	case r.Unmanaged():
		return r.Working()
	}
	return max(r.Rest(), r.Disobedient())
}

// Observed returns the draw of the device by what it reports: its watts at the board and its
// hashrate, each negative if unknown. Without watts the draw is estimated from the hashrate.
func (r Rating) Observed(watts workload.BoardWatts, hashrate int64) (draw int64, estimated bool) {
	return r.Sampled(&workload.Sample{Watts: watts, Hashrate: hashrate})
}

// Sampled is Observed for a whole sample, which also has an ASIC's power mode and boards.
func (r Rating) Sampled(s *workload.Sample) (draw int64, estimated bool) {
	d, hashrate := r.device, s.Hashrate
	switch {
	case s.Watts >= 0:
		return r.AtMeter(s.Watts), false
	case d.Unstopped():
		return r.Expected(), true
	case d.Sim || d.Use.Kind == workload.Offline:
		return r.Expected(), false
	case hashrate == 0 && d.Kind == workload.ASIC:
		draw = r.Rest()
	case hashrate > 0 && d.Use.Kind != workload.Mining && d.Defies.Watts == 0:
		draw = r.Hashing(market.ReadingOf(s))
	case hashrate > 0 && d.Use.Kind == workload.Mining && r.HasOwnDraw():
		draw = r.mining(market.ReadingOf(s))
	case r.HasOwnDraw() && len(r.Own) == 1 && r.Own[0].Watts == 0 && r.Unmanaged():
		draw = r.Hashing(r.Own[0])
	default:
		draw = r.Expected()
	}
	if draw == 0 && (r.Profile == nil || r.HasOwnDraw()) {
		draw = r.AtMeter(d.Kind.RestWatts())
	}
	return draw, true
}

// mining estimates the draw of an ASIC that mines by an order. A clearly higher rate raises the order's figure at
// once. A lower one waits for a reading, as the machine may be starting.
func (r Rating) mining(shown market.Reading) int64 {
	work := r.device.Work
	noise := work.Hash / 8
	if shown.Hashrate-noise <= work.Hash || !market.Plausible(shown.Hashrate, work.Hash) {
		return work.Watts
	}
	o, offered := r.Option()
	if !offered || o.WattsMeasured {
		return work.Watts
	}
	return max(r.AtMeter(r.DrawAt(o, shown)), work.Watts)
}

// Booked returns the draw of the device by the measurements in the log.
func (r Rating) Booked() (draw int64, estimated bool) {
	watts, hashrate := workload.BoardWatts(-1), int64(-1)
	if r.device.Draw > 0 && !r.device.Sim {
		watts = r.device.Draw
	}
	if h := r.device.Hashing; h != nil && !h.Lost {
		hashrate = h.Hashrate
	}
	return r.Observed(watts, hashrate)
}

// Hash returns the hashrate for which a pool pays the mining device, after fees and rejected shares. It is the
// plan's figure until the device has reported one.
func (r Rating) Hash() (hash int64, estimated bool) {
	hash, estimated = r.SubmittedHash()
	return accepted(hash, r.device.RejectRate()), estimated
}

// SubmittedHash is Hash for a pool that accepts every share.
func (r Rating) SubmittedHash() (hash int64, estimated bool) {
	d := r.device
	switch h := d.Hashing; {
	case d.Watched():
		return d.Work.Hash, true // See AsSeen.
	case d.Assigned.Kind != workload.Mining:
		return 0, false
	case h == nil:
		return d.Work.Hash, !d.Sim
	case h.Unpaid:
		return 0, false
	}
	pool, miner := d.PayingPool(), d.Work.Miner
	if pool == "" { // The order is older than version 12.
		o, _ := r.Option()
		pool, miner = o.Pool, o.Miner
	}
	return market.AfterFees(r.Policy, pool, miner, d.Hashing.Hashrate), false
}
