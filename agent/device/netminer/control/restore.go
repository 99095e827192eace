package control

import "context"

// replacedPools returns the miner's saved original pools, and reports whether Sluice's pools still replace them.
func (m *Miner) replacedPools() (own savedPools, taken bool) {
	known := m.Recall(poolsFact, &own)
	return own, known && !own.Released
}

// ChangedBySluice reports whether Sluice has put the miner to sleep or has replaced its pools. Every Session
// ends with a sleep, which therefore needs no record besides the replaced pools.
func (m *Miner) ChangedBySluice() bool {
	_, taken := m.replacedPools()
	return taken || m.Recall(SleptFact, new(bool))
}

// Restore wakes the miner, with its original pools and power target if Sluice has replaced them. A miner that
// had no pools stays asleep, because it would otherwise mine for Sluice's pools.
func (m *Miner) Restore(ctx context.Context, watch Watch) error {
	order := Wake()
	own, taken := m.replacedPools()
	if taken {
		order = Order{Asleep: new(len(own.Pools) == 0), Pools: own.Pools, OwnPower: true, restoresPools: true}
	}
	if _, err := m.Apply(ctx, order, watch); err != nil {
		return err
	}
	if taken && len(own.Pools) > 0 {
		own.Released = true
		m.Remember(poolsFact, own)
	}
	m.Remember(SleptFact, nil)
	return nil
}
