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

// sleepState is what is asked of a miner while no workload of ours uses it, and how it takes
// that. Times are zero where the thing is not so.
type sleepState struct {
	// wasControlled is set while or since a workload of ours has steered the device.
	wasControlled bool
	mining        time.Time // since when one does
	woken         time.Time // when one last began to
	parked        time.Time // since when none does any more
	ordered       time.Time // since when a plan has the device rest
	firstSent     time.Time // when it was first told to sleep and did not
	lastSent      time.Time // when it was last told
	loginDenied   bool      // it refuses the login
	// sessionSends: what steers the device ends by the same order, and tells it as it does. Two
	// orders would cost a hall twice the time.
	sessionSends bool
	// refused: it went on when it was last told to sleep. It will the next time too, for
	// all that is known, whatever it does meanwhile.
	refused bool
	sending bool
	stop    context.CancelFunc // of the telling

	asFound      bool      // The plan lets the machine work as it was found.
	slept        bool      // The fleet has put it to sleep, which sleptFact tells the next agent.
	restoring    bool      // The order under way is the one that restores it.
	restored     bool      // It has been restored, or needed nothing, since asFound was set.
	restoreTried time.Time // The fleet last tried to restore it then.
	watts        int64     // It drew this much when it last hashed.
}

const (
	// parkedGrace is how long a device may work on where no plan has it rest, as when the
	// process that steered it was killed before it could put it to sleep.
	parkedGrace = time.Minute
	// settleTime is how long a device that obeys may work on. Longer, and power caps count
	// what it draws until it is seen asleep.
	settleTime = 5 * time.Second
	// sessionGrace is how long what steers a device may take to put it to sleep by the same
	// order: the grace of miners.
	sessionGrace = 10 * time.Second
	// sleepTimeout is how long a device may take to be seen asleep, once it was told,
	// before it counts as one that refuses.
	sleepTimeout = 20 * time.Second
	// wakeTimeout is how long a device may take to hash, once it was woken.
	wakeTimeout = 5 * time.Minute
	// retryInterval is between two orders to sleep, loginEvery where the login was refused:
	// some devices lock out who fails too often.
	retryInterval      = time.Minute
	loginRetryInterval = 10 * time.Minute
	// silenceTimeout is how long a device may be silent before it counts as working on:
	// one that is set anew restarts. An order to rest waits for fewer readings.
	silenceTimeout, orderedSilenceTimeout = time.Minute, 20 * time.Second
)

// mayHash reports whether a device may hash, as far as is known. What it said before ours
// woke it says nothing, nor does that it slept yet while it woke, once it is silent.
func (k *entry) mayHash() bool {
	r := k.sleep
	waking := k.err != nil && k.readAt.Before(r.woken.Add(wakeTimeout)) && (!r.mining.IsZero() || k.readAt.Before(r.parked))
	return k.readAt.Before(r.woken) || waking || k.report.MayHash()
}

// shouldSleep reports whether a device shall sleep by now.
func (r *sleepState) shouldSleep(now time.Time) bool {
	return !r.ordered.IsZero() || r.wasControlled && !r.parked.IsZero() && now.Sub(r.parked) > parkedGrace
}

// overdue reports whether a device that is to rest had had its time for it by some moment.
func (r *sleepState) overdue(at time.Time) bool {
	since := r.ordered
	if r.firstSent.After(since) {
		since = r.firstSent
	}
	return !r.ordered.IsZero() && at.Sub(since) > settleTime
}

// sleepDue reports whether a device that shall sleep is to be told so now.
func (k *entry) sleepDue(now time.Time) bool {
	r, pause := k.sleep, retryInterval
	switch {
	case r.loginDenied:
		pause = loginRetryInterval
	case r.sessionSends && !r.mining.IsZero():
		pause = sessionGrace // what steers the device is about to tell it
	case r.sessionSends:
		pause = settleTime
	}
	return r.shouldSleep(now) && !r.sending && now.Sub(r.lastSent) > pause && k.err == nil && k.miner.Controllable() && k.mayHash() && k.report.State != parse.StateUnknown
}

// sendDueOrders puts the devices to sleep that hash though they shall rest, all at once. Whether
// they obey, the next readings tell. It also restores those that may work as found.
func (f *Fleet) sendDueOrders(ctx context.Context) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	for addr, k := range f.entries { // each by itself: order does not matter
		if k.sleepDue(now) {
			f.sendSleep(ctx, addr, k, now)
		} else if k.restoreDue(now) {
			f.restore(ctx, k, now)
		}
	}
}

// sendSleep tells one device, beside everything else; f.mu is held.
func (f *Fleet) sendSleep(ctx context.Context, addr netip.Addr, k *entry, now time.Time) {
	ctx, stop := context.WithTimeout(ctx, control.ReadTimeout+control.OrderTimeout)
	k.sleep.sending, k.sleep.stop, k.sleep.lastSent, k.sleep.sessionSends = true, stop, now, false
	if k.sleep.firstSent.IsZero() {
		k.sleep.firstSent = now
	}
	k.sleep.slept, k.sleep.restored = true, false
	miner := f.minerFor(k) // its own: the other is being read
	miner.Turns = f.slots.order
	f.config.Log.Info("a parked miner is hashing; the agent puts it to sleep", "address", addr)
	f.done.Go(func() {
		defer stop()
		if !miner.ChangedBySluice() {
			miner.Remember(control.SleptFact, true)
		}
		done := miner.AcquireSlot(ctx)
		err := miner.Send(ctx, control.Sleep())
		done()
		f.mu.Lock()
		defer f.mu.Unlock()
		if k.name() != miner.UUID {
			return // the address has changed hands
		}
		k.sleep.sending = false
		if errors.Is(err, control.ErrAnother) {
			k.needsIdentity, k.nextRead, k.sleep.lastSent, k.sleep.firstSent = true, f.config.Now(), f.config.Now().Add(settleTime-retryInterval), time.Time{}
			return
		}
		if err == nil || context.Cause(ctx) == context.Canceled { // a workload of ours has the device, or all ends
			return
		}
		if workload.KindOf(err) == workload.Denied && !k.sleep.loginDenied {
			k.sleep.loginDenied = true
			notify(f.settled)
		}
		f.config.Log.Error("the miner is not put to sleep", "address", addr, "error", err)
	})
}

// observe takes what a reading says of how the device obeys.
func (r *sleepState) observe(report *parse.Report, now time.Time) {
	if report.MayHash() && report.Power != nil {
		r.watts = report.Power.Watts
	}
	switch {
	case !report.MayHash():
		r.firstSent, r.loginDenied, r.refused = time.Time{}, false, false
	case !r.firstSent.IsZero() && now.Sub(r.firstSent) > sleepTimeout:
		r.refused = !r.loginDenied
	}
}

// SetUse implements device.UseSetter: a device that has been steered sleeps while it is
// parked, even when the process that should have seen to it died.
func (d *Driver) SetUse(uuid string, a device.Activity) {
	d.fleet.each(uuid, func(k *entry, now time.Time) {
		if a.Use != workload.Mining {
			if k.sleep.sessionSends && !k.sleep.mining.IsZero() && !k.sleep.firstSent.IsZero() { // it was told just now, not when the order came
				k.sleep.firstSent, k.sleep.lastSent = now, now
			}
			// Its process may have ended because another machine answers.
			k.needsIdentity = k.needsIdentity || !k.sleep.mining.IsZero() && k.sleep.ordered.IsZero()
			k.sleep.mining, k.sleep.parked = time.Time{}, now
			return
		}
		k.sleep.wasControlled, k.sleep.mining, k.sleep.woken, k.sleep.parked, k.sleep.ordered, k.sleep.firstSent = true, now, now, time.Time{}, time.Time{}, time.Time{}
		if soon := now.Add(2 * d.fleet.wakeInterval()); soon.Before(k.nextRead) { // people wait to see it work
			k.nextRead = soon
		}
		if k.sleep.sending {
			k.sleep.stop()
		}
	})
}

// Rest implements device.Rester.
func (d *Driver) Rest(uuid string, ordered bool) {
	d.fleet.each(uuid, func(k *entry, now time.Time) {
		switch {
		case !ordered:
			k.sleep.ordered = time.Time{}
		case k.sleep.ordered.IsZero():
			k.sleep.ordered, k.nextRead, k.polls = now, now.Add(fastPollInterval), 1
			if k.sleep.sessionSends = !k.sleep.mining.IsZero(); k.sleep.sessionSends {
				k.sleep.firstSent, k.sleep.lastSent = now, now
			} else if !k.sleep.loginDenied {
				k.sleep.lastSent = time.Time{}
			}
			notify(d.fleet.wakeup)
		}
	})
}

// Defies implements device.Rester.
func (d *Driver) Defies(uuid string) (cause workload.DefianceCause) {
	d.fleet.each(uuid, func(k *entry, now time.Time) {
		if d.owns(*k) {
			cause = k.defies(now)
		}
	})
	return cause
}

func (k *entry) defies(now time.Time) workload.DefianceCause {
	r := k.sleep
	ours := r.ordered.IsZero() && !r.mining.IsZero() && now.Sub(r.mining) > parkedGrace
	switch {
	case !k.mayHash():
		return ""
	case k.err != nil:
		if silence := now.Sub(k.readAt); r.overdue(now) || silence > silenceTimeout || !r.ordered.IsZero() && silence > orderedSilenceTimeout {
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
	case r.loginDenied:
		return workload.WrongLogin
	case r.overdue(k.readAt), !r.wasControlled && !r.ordered.IsZero(): // as it was seen, not as long as nobody looked
		return workload.StillAwake
	}
	return ""
}

// each calls a function for every known miner of a name.
func (f *Fleet) each(uuid string, do func(k *entry, now time.Time)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	for _, k := range f.lookup(uuid) {
		do(k, now)
	}
}
