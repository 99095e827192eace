package fleet

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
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
	return wanted && !r.telling && now.Sub(r.restoreTried) > pause && k.err == nil && k.miner.Controllable()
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
		owed := slept || miner.Altered()
		var err error
		if owed {
			f.waking(k)
			err = miner.Restore(ctx, control.Watch{Every: min(2*time.Second, f.config.PollEvery)})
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
			k.rest.denied = control.IsLoginError(control.MarkLoginError(err))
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

// WorkingWatts implements device.Rester.
func (d *Driver) WorkingWatts(uuid string) (watts int64) {
	d.fleet.each(uuid, func(k *known, _ time.Time) { watts = k.rest.watts })
	return watts
}
