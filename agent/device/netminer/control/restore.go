package control

import "context"

// takenOver returns the machine's own pools, and reports whether ours have replaced them.
func (m *Miner) takenOver() (own savedPools, taken bool) {
	known := m.Recall(poolsFact, &own)
	return own, known && !own.Released
}

// ChangedBySluice reports whether Sluice has put the machine to sleep or has taken it over. The end of
// each grant puts a machine to sleep, so a takeover needs no second record.
func (m *Miner) ChangedBySluice() bool {
	_, taken := m.takenOver()
	return taken || m.Recall(SleptFact, new(bool))
}

// Restore wakes the machine, with its own pools and power target if Sluice has replaced them.
// A machine without pools of its own stays asleep, because it would work for ours.
func (m *Miner) Restore(ctx context.Context, watch Watch) error {
	order := Wake()
	own, taken := m.takenOver()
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
