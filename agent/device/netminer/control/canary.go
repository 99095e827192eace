package control

import "context"

// formerFact holds a savedPools with the slots that a canary had before its unproven ones.
const formerFact = "former-pools"

// saveSlots records the miner's pools before a trial replaces them. A further trial keeps the first record.
func (m *Miner) saveSlots(ctx context.Context) error {
	if m.Recall(formerFact, new(savedPools)) {
		return nil
	}
	found, err := m.currentSettings(ctx)
	if err != nil {
		return err
	}
	own, taken := m.replacedPools()
	found = m.withKnownPasswords(found, Order{Pools: found.Pools})
	m.Remember(formerFact, savedPools{Pools: found.Pools, Kept: !taken || own.Kept})
	return nil
}

// formerSlots returns the pools to which a canary goes back, or nil for another miner.
func (m *Miner) formerSlots() []PoolSetting {
	var former savedPools
	m.Recall(formerFact, &former)
	return former.Pools
}

// endTrial records that a canary has its former pools again. If those were its own, it is not taken over.
func (m *Miner) endTrial() {
	if former := (savedPools{}); m.Recall(formerFact, &former) && former.Kept && len(former.Pools) > 0 {
		m.Remember(poolsFact, savedPools{Kept: true})
	}
	m.forget(formerFact)
}
