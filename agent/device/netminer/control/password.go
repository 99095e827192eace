package control

import "slices"

// writtenPoolsFact is the Memory key for the pools that Sluice last wrote, if one had a non-default password.
const writtenPoolsFact = "written"

// withKnownPasswords fills in hidden pool passwords with those that Sluice last wrote. Otherwise an
// order that changes only a password would seem to be done already.
func (m *Miner) withKnownPasswords(current Settings, order Order) Settings {
	var written []PoolSetting
	if !m.Recall(writtenPoolsFact, &written) && !slices.ContainsFunc(order.Pools, hasPassword) {
		return current
	}
	current.Pools = slices.Clone(current.Pools)
	for i, p := range current.Pools {
		same := func(other PoolSetting) bool { return SameEndpoint(p.URL, other.URL) && p.User == other.User }
		if !isMasked(p.Password) || !slices.ContainsFunc(order.Pools, same) {
			continue
		}
		current.Pools[i].Password = passwordOrDefault(PoolSetting{})
		if at := slices.IndexFunc(written, same); at >= 0 {
			current.Pools[i].Password = passwordOrDefault(written[at])
		}
	}
	return current
}

// rememberPasswords saves the pool passwords of a successful order, because most miners do not show them.
func (m *Miner) rememberPasswords(order Order) {
	switch {
	case slices.ContainsFunc(order.Pools, hasPassword):
		m.Remember(writtenPoolsFact, order.Pools)
	case len(order.Pools) > 0 && m.Recall(writtenPoolsFact, new([]PoolSetting)):
		m.Remember(writtenPoolsFact, nil)
	}
}

func hasPassword(p PoolSetting) bool { return passwordOrDefault(p) != passwordOrDefault(PoolSetting{}) }
