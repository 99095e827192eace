package control

import "slices"

// writtenFact holds the pools that Sluice last wrote, if one had a password of its own.
const writtenFact = "written"

// withKnownPasswords fills in hidden pool passwords with those that Sluice last wrote. Otherwise an
// order that changes only a password would seem to be done already.
func (m *Miner) withKnownPasswords(held Settings, order Order) Settings {
	var written []PoolSetting
	if !m.Recall(writtenFact, &written) && !slices.ContainsFunc(order.Pools, hasPassword) {
		return held
	}
	held.Pools = slices.Clone(held.Pools)
	for i, p := range held.Pools {
		same := func(other PoolSetting) bool { return SameEndpoint(p.URL, other.URL) && p.User == other.User }
		if !isMasked(p.Password) || !slices.ContainsFunc(order.Pools, same) {
			continue
		}
		held.Pools[i].Password = passwordOrDefault(PoolSetting{})
		if at := slices.IndexFunc(written, same); at >= 0 {
			held.Pools[i].Password = passwordOrDefault(written[at])
		}
	}
	return held
}

// rememberPasswords notes the passwords of an order that the device has taken.
func (m *Miner) rememberPasswords(order Order) {
	switch {
	case slices.ContainsFunc(order.Pools, hasPassword):
		m.Remember(writtenFact, order.Pools)
	case len(order.Pools) > 0 && m.Recall(writtenFact, new([]PoolSetting)):
		m.Remember(writtenFact, nil)
	}
}

func hasPassword(p PoolSetting) bool { return passwordOrDefault(p) != passwordOrDefault(PoolSetting{}) }
