package parse

import (
	"cmp"
	"slices"
)

// Continues reports whether r appears to describe the same miner in the same state as an earlier report. A
// hashrate that has more than doubled or halved is a change, because the unit may differ and only a full
// reading can rule that out.
func (r *Report) Continues(before *Report) bool {
	if r.MAC != "" && r.MAC != before.MAC {
		return false // Another miner has the address, or this one shows its MAC for the first time.
	}
	if r.Elapsed != nil && before.Elapsed != nil && *r.Elapsed < *before.Elapsed {
		return false // The uptime has fallen, so the miner has restarted or is a different one.
	}
	if len(r.Pools) > 0 && len(before.Pools) > 0 && !slices.ContainsFunc(before.Pools, func(p Pool) bool { return p.User == r.Pools[0].User }) {
		return false // The pool user has changed. Only a reading with the MAC can show whether this is the same miner.
	}
	if r.Hashrate == nil || before.Hashrate == nil || r.MayHash() != before.MayHash() || r.State != before.State {
		return false
	}
	a, b := r.Hashrate.Milli, before.Hashrate.Milli
	if before.Power == nil && max(a-b, b-a) > b/5 {
		return false // The power mode may have changed, from which the draw is estimated.
	}
	return a <= 2*b && b <= 2*a
}

// FillFrom copies from an earlier report the values that a partial reading does not ask for.
func (r *Report) FillFrom(before *Report) {
	now := *r
	r.Family, r.Make, r.Model, r.Firmware, r.Version, r.Built, r.API = before.Family, before.Make, before.Model, before.Firmware, before.Version, before.Built, before.API
	r.Serial, r.MAC, r.Hostname, r.Algorithm, r.Mode = before.Serial, before.MAC, before.Hostname, before.Algorithm, cmp.Or(now.Mode, before.Mode)
	r.FillIdentity(&now)
	for to, from := range map[**int64]*int64{&r.PowerLimit: before.PowerLimit, &r.Accepted: before.Accepted, &r.Rejected: before.Rejected, &r.Work: before.Work, &r.HardwareErrors: before.HardwareErrors, &r.Elapsed: before.Elapsed} {
		if *to == nil {
			*to = from
		}
	}
	if r.Nominal == nil {
		r.Nominal = before.Nominal
	}
	if r.Power == nil {
		r.Power = before.Power
	}
	if len(r.Temperatures) == 0 {
		r.Temperatures = before.Temperatures
	}
	if len(r.Fans) == 0 {
		r.Fans = before.Fans
	}
	if len(r.Boards) == 0 {
		r.Boards = before.Boards
	}
	if len(r.Pools) == 0 {
		r.Pools = before.Pools
	}
	for _, e := range before.Errors { // Earlier faults are kept until a full reading no longer reports them.
		if !slices.Contains(r.Errors, e) && (e.Source != boardFaultSource || len(now.Boards) == 0) {
			r.Errors = append(slices.Clip(r.Errors), e)
		}
	}
	r.Settled = r.Settled || before.Settled
	r.Throttled, r.Stop = before.Throttled, cmp.Or(now.Stop, before.Stop)
}

// MayHash reports whether the miner may be hashing. It is true if both rate and state are unknown.
func (r *Report) MayHash() bool {
	if r.Hashrate != nil {
		return r.Hashrate.Milli > 0
	}
	return r.State == StateMining || r.State == StateStarting || r.State == StateUnknown
}
