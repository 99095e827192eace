package netminer

import (
	"context"
	"errors"
	"time"
)

// WorkAsFound implements device.Rester.
func (d *Driver) WorkAsFound(uuid string, allowed bool) {
	d.fleet.each(uuid, func(k *known, _ time.Time) {
		r := &k.rest
		switch {
		case allowed == r.asFound:
			return
		case allowed:
			r.held, r.restored, r.restoreTried = false, false, time.Time{}
			notify(d.fleet.stir)
		case r.telling && r.restoring:
			r.stop()
		}
		r.asFound = allowed
	})
}

// restoreDue reports whether the fleet should now undo what Sluice did to a machine.
func (k *known) restoreDue(now time.Time) bool {
	r, pause := k.rest, lullEvery
	if r.denied {
		pause = loginEvery
	}
	wanted := r.asFound && !r.restored && r.ordered.IsZero() && r.mining.IsZero()
	return wanted && !r.telling && now.Sub(r.restoreTried) > pause && k.err == nil && k.miner.steerable()
}

// restore returns one machine to the state in which it was found, in the background. The caller holds f.mu.
func (f *Fleet) restore(ctx context.Context, k *known, now time.Time) {
	ctx, stop := context.WithCancel(ctx)
	k.rest.telling, k.rest.restoring, k.rest.stop, k.rest.restoreTried = true, true, stop, now
	miner := f.machine(k)
	miner.Turns = f.places.tell
	slept := k.rest.slept
	f.done.Go(func() {
		defer stop()
		owed := slept || miner.altered()
		var err error
		if owed {
			f.waking(k)
			err = miner.restore(ctx, Watch{Every: min(2*time.Second, f.config.PollEvery)})
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		if k.name() != miner.UUID {
			return // Another machine has taken the address.
		}
		k.rest.telling, k.rest.restoring = false, false
		if err == nil {
			k.rest.restored, k.rest.slept = true, false
		} else if !errors.Is(ctx.Err(), context.Canceled) {
			k.rest.denied = loginRefused(refusal(err))
			f.config.Log.Error("the miner does not return to its own work", "address", miner.Host, "error", err)
		}
		if owed {
			k.next = f.config.Now()
		}
	})
}

// waking notes that a machine may hash from now on, whatever its last report says.
func (f *Fleet) waking(k *known) {
	f.mu.Lock()
	defer f.mu.Unlock()
	k.rest.woken = f.config.Now()
}

// takenOver returns the machine's own pools, and reports whether ours have replaced them.
func (m *Miner) takenOver() (own ownPools, taken bool) {
	known := m.recall(poolsFact, &own)
	return own, known && !own.Released
}

// altered reports whether Sluice has put the machine to sleep or has taken it over. The end of
// each grant puts a machine to sleep, so a takeover needs no second record.
func (m *Miner) altered() bool {
	_, taken := m.takenOver()
	return taken || m.recall(sleptFact, new(bool))
}

// restore wakes the machine, with its own pools and power target if Sluice has replaced them.
// A machine without pools of its own stays asleep, because it would work for ours.
func (m *Miner) restore(ctx context.Context, watch Watch) error {
	order := Wake()
	own, taken := m.takenOver()
	if taken {
		order = Order{Asleep: new(len(own.Pools) == 0), Pools: own.Pools, OwnPower: true, releases: true}
	}
	if _, err := m.Apply(ctx, order, watch); err != nil {
		return err
	}
	if taken && len(own.Pools) > 0 {
		own.Released = true
		m.remember(poolsFact, own)
	}
	m.remember(sleptFact, nil)
	return nil
}

// WorkingWatts implements device.Rester.
func (d *Driver) WorkingWatts(uuid string) (watts int64) {
	d.fleet.each(uuid, func(k *known, _ time.Time) { watts = k.rest.watts })
	return watts
}
