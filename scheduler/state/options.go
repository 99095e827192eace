package state

import "github.com/sluice-project/sluice/scheduler/market"

// Ordered returns the option that a device is ordered to mine, with the pool and the miner that
// the plan chose. It reports false if the policy no longer offers that option.
func (s *State) Ordered(d Device) (market.Option, bool) {
	return market.FindOption(s.Policy, d.Pools(s.Policy), d.Model, market.DeviceClassOf(d.Device), d.Assigned.Option)
}
