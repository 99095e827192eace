package fleet

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

var _ device.Rester = (*Driver)(nil)

// rest is what is asked of a miner while no workload of ours uses it, and how it takes
// that. Times are zero where the thing is not so.
type rest struct {
	// held is set while or since a workload of ours has steered the device.
	held    bool
	mining  time.Time // since when one does
	woken   time.Time // when one last began to
	parked  time.Time // since when none does any more
	ordered time.Time // since when a plan has the device rest
	told    time.Time // when it was first told to sleep and did not
	tried   time.Time // when it was last told
	denied  bool      // it refuses the login
	// led: what steers the device ends by the same order, and tells it as it does. Two
	// orders would cost a hall twice the time.
	led bool
	// refused: it went on when it was last told to sleep. It will the next time too, for
	// all that is known, whatever it does meanwhile.
	refused bool
	telling bool
	stop    context.CancelFunc // of the telling

	asFound      bool      // The plan lets the machine work as it was found.
	slept        bool      // The fleet has put it to sleep, which sleptFact tells the next agent.
	restoring    bool      // The order under way is the one that restores it.
	restored     bool      // It has been restored, or needed nothing, since asFound was set.
	restoreTried time.Time // The fleet last tried to restore it then.
	watts        int64     // It drew this much when it last hashed.
}

const (
	// lullAfter is how long a device may work on where no plan has it rest, as when the
	// process that steered it was killed before it could put it to sleep.
	lullAfter = time.Minute
	// settles is how long a device that obeys may work on. Longer, and power caps count
	// what it draws until it is seen asleep.
	settles = 5 * time.Second
	// ledWithin is how long what steers a device may take to put it to sleep by the same
	// order: the grace of miners.
	ledWithin = 10 * time.Second
	// obeysWithin is how long a device may take to be seen asleep, once it was told,
	// before it counts as one that refuses.
	obeysWithin = 20 * time.Second
	// wakesWithin is how long a device may take to hash, once it was woken.
	wakesWithin = 5 * time.Minute
	// lullEvery is between two orders to sleep, loginEvery where the login was refused:
	// some devices lock out who fails too often.
	lullEvery  = time.Minute
	loginEvery = 10 * time.Minute
	// silentAfter is how long a device may be silent before it counts as working on:
	// one that is set anew restarts. An order to rest waits for fewer readings.
	silentAfter, silentToOrders = time.Minute, 20 * time.Second
)

// works reports whether a device may hash, as far as is known. What it said before ours
// woke it says nothing, nor does that it slept yet while it woke, once it is silent.
func (k *known) works() bool {
	r := k.rest
	waking := k.err != nil && k.at.Before(r.woken.Add(wakesWithin)) && (!r.mining.IsZero() || k.at.Before(r.parked))
	return k.at.Before(r.woken) || waking || k.report.MayHash()
}

// shall reports whether a device shall sleep by now.
func (r *rest) shall(now time.Time) bool {
	return !r.ordered.IsZero() || r.held && !r.parked.IsZero() && now.Sub(r.parked) > lullAfter
}

// late reports whether a device that is to rest had had its time for it by some moment.
func (r *rest) late(at time.Time) bool {
	since := r.ordered
	if r.told.After(since) {
		since = r.told
	}
	return !r.ordered.IsZero() && at.Sub(since) > settles
}

// due reports whether a device that shall sleep is to be told so now.
func (k *known) due(now time.Time) bool {
	r, pause := k.rest, lullEvery
	switch {
	case r.denied:
		pause = loginEvery
	case r.led && !r.mining.IsZero():
		pause = ledWithin // what steers the device is about to tell it
	case r.led:
		pause = settles
	}
	return r.shall(now) && !r.telling && now.Sub(r.tried) > pause && k.err == nil && k.miner.Controllable() && k.works() && k.report.State != parse.StateUnknown
}

// lull puts the devices to sleep that hash though they shall rest, all at once. Whether
// they obey, the next readings tell. It also restores those that may work as found.
func (f *Fleet) lull(ctx context.Context) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	for addr, k := range f.known { // each by itself: order does not matter
		if k.due(now) {
			f.sleep(ctx, addr, k, now)
		} else if k.restoreDue(now) {
			f.restore(ctx, k, now)
		}
	}
}

// sleep tells one device, beside everything else; f.mu is held.
func (f *Fleet) sleep(ctx context.Context, addr netip.Addr, k *known, now time.Time) {
	ctx, stop := context.WithTimeout(ctx, control.ReadTimeout+control.OrderTimeout)
	k.rest.telling, k.rest.stop, k.rest.tried, k.rest.led = true, stop, now, false
	if k.rest.told.IsZero() {
		k.rest.told = now
	}
	k.rest.slept, k.rest.restored = true, false
	miner := f.machine(k) // its own: the other is being read
	miner.Turns = f.places.tell
	f.config.Log.Info("a parked miner is hashing; the agent puts it to sleep", "address", addr)
	f.done.Go(func() {
		defer stop()
		if !miner.Altered() {
			miner.Remember(control.SleptFact, true)
		}
		done := miner.AcquireSlot(ctx)
		err := miner.Tell(ctx, control.Sleep())
		done()
		f.mu.Lock()
		defer f.mu.Unlock()
		if k.name() != miner.UUID {
			return // the address has changed hands
		}
		k.rest.telling = false
		if errors.Is(err, control.ErrAnother) {
			k.doubted, k.next, k.rest.tried, k.rest.told = true, f.config.Now(), f.config.Now().Add(settles-lullEvery), time.Time{}
			return
		}
		if err == nil || context.Cause(ctx) == context.Canceled { // a workload of ours has the device, or all ends
			return
		}
		if workload.KindOf(err) == workload.Denied && !k.rest.denied {
			k.rest.denied = true
			notify(f.settled)
		}
		f.config.Log.Error("the miner is not put to sleep", "address", addr, "error", err)
	})
}

// seen takes what a reading says of how the device obeys.
func (r *rest) seen(report *parse.Report, now time.Time) {
	if report.MayHash() && report.Power != nil {
		r.watts = report.Power.Watts
	}
	switch {
	case !report.MayHash():
		r.told, r.denied, r.refused = time.Time{}, false, false
	case !r.told.IsZero() && now.Sub(r.told) > obeysWithin:
		r.refused = !r.denied
	}
}

// SetUse implements device.UseSetter: a device that has been steered sleeps while it is
// parked, even when the process that should have seen to it died.
func (d *Driver) SetUse(uuid string, a device.Activity) {
	d.fleet.each(uuid, func(k *known, now time.Time) {
		if a.Use != workload.Mining {
			if k.rest.led && !k.rest.mining.IsZero() && !k.rest.told.IsZero() { // it was told just now, not when the order came
				k.rest.told, k.rest.tried = now, now
			}
			// Its process may have ended because another machine answers.
			k.doubted = k.doubted || !k.rest.mining.IsZero() && k.rest.ordered.IsZero()
			k.rest.mining, k.rest.parked = time.Time{}, now
			return
		}
		k.rest.held, k.rest.mining, k.rest.woken, k.rest.parked, k.rest.ordered, k.rest.told = true, now, now, time.Time{}, time.Time{}, time.Time{}
		if soon := now.Add(2 * d.fleet.peep()); soon.Before(k.next) { // people wait to see it work
			k.next = soon
		}
		if k.rest.telling {
			k.rest.stop()
		}
	})
}

// Rest implements device.Rester.
func (d *Driver) Rest(uuid string, ordered bool) {
	d.fleet.each(uuid, func(k *known, now time.Time) {
		switch {
		case !ordered:
			k.rest.ordered = time.Time{}
		case k.rest.ordered.IsZero():
			k.rest.ordered, k.next, k.looks = now, now.Add(hurryEvery), 1
			if k.rest.led = !k.rest.mining.IsZero(); k.rest.led {
				k.rest.told, k.rest.tried = now, now
			} else if !k.rest.denied {
				k.rest.tried = time.Time{}
			}
			notify(d.fleet.stir)
		}
	})
}

// Defies implements device.Rester.
func (d *Driver) Defies(uuid string) (cause workload.DefianceCause) {
	d.fleet.each(uuid, func(k *known, now time.Time) {
		if d.mine(*k) {
			cause = k.defies(now)
		}
	})
	return cause
}

func (k *known) defies(now time.Time) workload.DefianceCause {
	r := k.rest
	ours := r.ordered.IsZero() && !r.mining.IsZero() && now.Sub(r.mining) > lullAfter
	switch {
	case !k.works():
		return ""
	case k.err != nil:
		if silence := now.Sub(k.at); r.late(now) || silence > silentAfter || !r.ordered.IsZero() && silence > silentToOrders {
			return workload.NoAnswer
		}
		return ""
	case !k.miner.Identity.Family.Controllable():
		return workload.ReadOnly
	case !k.miner.Controllable():
		return workload.NoLogin
	case r.refused:
		return workload.SleepRefused
	case ours:
		return "" // our own work runs on it, and not just an attempt to start it
	case r.denied:
		return workload.WrongLogin
	case r.late(k.at), !r.held && !r.ordered.IsZero(): // as it was seen, not as long as nobody looked
		return workload.StillAwake
	}
	return ""
}

// each calls a function for every known miner of a name.
func (f *Fleet) each(uuid string, do func(k *known, now time.Time)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	for _, k := range f.called(uuid) {
		do(k, now)
	}
}
