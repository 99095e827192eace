package state

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// Hold is what a device does while the login of its pool is unproven. The zero value takes that login.
type Hold struct {
	Slots  bool            // An ASIC keeps the pools that it has.
	Former *workload.Login // Another miner works with this proven login.
	Canary bool            // The device would do either, but tries the new login.
}

// TakesLogins reports whether Sluice chooses the pool of a real device that is ordered to mine.
func (s *State) TakesLogins(d *Device) bool {
	return !d.Sim && d.Assigned.Kind == workload.Mining && !d.KeepsPools(s.Policy)
}

// CanProve reports whether a device's agent takes part in trials.
func (s *State) CanProve(d *Device) bool {
	node := s.Nodes.Ref(d.Node)
	return node != nil && node.Agent.Has(FeaturePoolProofs)
}

// HasSlots reports whether Sluice's own program writes a machine's pools.
func (s *State) HasSlots(d *Device) bool {
	return d.Kind == workload.ASIC && s.Policy.Miner(d.Work.Miner) != nil && mining.TakesSpares(s.Policy.MinerOrder(d.Work.Miner))
}

// HoldOf returns what keeps a device from the present login of a pool.
func (s *State) HoldOf(d *Device, name workload.PoolName) Hold {
	if d.Sim || !s.NeedsProof(name) {
		return Hold{}
	}
	login, proof := s.ProofOf(name)
	failsOver := slices.ContainsFunc(d.Avoids, func(a market.Avoid) bool { return a.Pool != "" && a.Pool != name })
	if (proof.Passed.Equal(login) && (proof.Shared || failsOver)) || !s.TakesLogins(d) || !s.CanProve(d) {
		return Hold{}
	}
	hold := Hold{Slots: s.HasSlots(d)}
	if !hold.Slots {
		hold.Former = s.provenLogin(append([]workload.PoolName{name}, d.SparePools(s.Policy)...), d)
	}
	if hold != (Hold{}) && proof.Trial.Phase == ProofCanary && proof.Trial.Canary == d.ID {
		return Hold{Canary: true}
	}
	return hold
}

// provenLogin returns the first login of some pools that has had a share and does not fail on a device, or nil.
func (s *State) provenLogin(pools []workload.PoolName, d *Device) *workload.Login {
	for i, name := range pools {
		fails := i > 0 && slices.ContainsFunc(d.Avoids, func(a market.Avoid) bool { return a.Pool == name })
		if _, proof := s.ProofOf(name); proof.Shared && !fails {
			return &proof.Passed
		}
	}
	return nil
}

// SpareLogins returns the logins for an ASIC's further slots, and the spare pools whose present login has not passed.
// Such a pool stands there with its former login, if it has one.
func (s *State) SpareLogins(d *Device) (logins []workload.Login, unproven []workload.PoolName) {
	for name := range d.rankedSpares(s.Policy) {
		login, proof := s.ProofOf(name)
		if s.NeedsProof(name) && !proof.Passed.Equal(login) {
			first, _ := market.PoolOf(s.Policy, d.Pools(s.Policy), d.Work.Coin)
			if name != first { // A round will order that one, and a slot for it now would cost a second restart.
				unproven = append(unproven, name)
			}
			if !d.Sim && s.CanProve(d) {
				login = proof.Passed
			}
		}
		if login.Pool != "" {
			logins = append(logins, login)
		}
		if len(logins) == maxSpares {
			break
		}
	}
	return logins, unproven
}
