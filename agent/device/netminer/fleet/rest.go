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

// sleepState tracks whether a miner should sleep and whether it obeys. A time is zero if its condition
// does not apply.
type sleepState struct {
	// wasControlled is set once a Sluice workload has controlled the miner.
	wasControlled bool
	mining        time.Time // A workload has controlled it since this time.
	woken         time.Time // A workload last started at this time.
	parked        time.Time // No workload has controlled it since this time.
	ordered       time.Time // A plan has ordered it to rest since this time.
	firstSent     time.Time // The first order to sleep that it has not yet obeyed was sent at this time.
	lastSent      time.Time // The latest order to sleep was sent at this time.
	loginDenied   bool      // It refuses the login.
	// sessionSends is set if the miner's session ends by the same plan and sends the order to sleep
	// itself. A second order would double the time for a hall.
	sessionSends bool
	// refused is set if the miner ignored its last order to sleep. It is expected to ignore the next
	// one too, until it is seen asleep.
	refused bool
	sending bool
	stop    context.CancelFunc // This cancels the order that is being sent.

	asFound      bool      // The plan lets the machine work as it was found.
	slept        bool      // The fleet has put it to sleep. control.SleptFact records that for the next agent.
	restoring    bool      // The order under way is the one that restores it.
	restored     bool      // It has been restored, or needed nothing, since asFound was set.
	restoreTried time.Time // The fleet last tried to restore it then.
	watts        int64     // It drew this much when it last hashed.
}

const (
	// parkedGrace is how long a parked miner may keep hashing without an order to rest, for example
	// after its session was killed.
	parkedGrace = time.Minute
	// settleTime is how long an obedient miner may take to stop. After that, power caps count its draw
	// until it is seen asleep.
	settleTime = 5 * time.Second
	// sessionGrace is how long a session may take to put its miner to sleep. It equals a mining
	// workload's grace period.
	sessionGrace = 10 * time.Second
	// sleepTimeout is how long a miner may hash after an order to sleep before it counts as refusing.
	sleepTimeout = 20 * time.Second
	// wakeTimeout is how long a device may take to hash, once it was woken.
	wakeTimeout = 5 * time.Minute
	// retryInterval is the pause between two orders to sleep. After a refused login loginRetryInterval
	// applies, because some firmware locks out repeated failures.
	retryInterval      = time.Minute
	loginRetryInterval = 10 * time.Minute
	// silenceTimeout is how long a miner may be silent before it counts as still hashing, since a
	// change of settings restarts it. Under an order to rest the shorter orderedSilenceTimeout
	// applies.
	silenceTimeout, orderedSilenceTimeout = time.Minute, 20 * time.Second
)

// mayHash reports whether a miner may be hashing. A report from before it was woken is no proof of
// sleep. Neither is one from while it was waking, if it has been silent since.
func (k *entry) mayHash() bool {
	r := k.sleep
	waking := k.err != nil && k.readAt.Before(r.woken.Add(wakeTimeout)) && (!r.mining.IsZero() || k.readAt.Before(r.parked))
	return k.readAt.Before(r.woken) || waking || k.report.MayHash()
}

// shouldSleep reports whether a miner should be asleep by now.
func (r *sleepState) shouldSleep(now time.Time) bool {
	return !r.ordered.IsZero() || (r.wasControlled && !r.parked.IsZero() && now.Sub(r.parked) > parkedGrace)
}

// overdue reports whether a miner with an order to rest should have obeyed by the given time.
func (r *sleepState) overdue(at time.Time) bool {
	since := r.ordered
	if r.firstSent.After(since) {
		since = r.firstSent
	}
	return !r.ordered.IsZero() && at.Sub(since) > settleTime
}

// sleepDue reports whether the fleet should send an order to sleep now.
func (k *entry) sleepDue(now time.Time) bool {
	r, pause := k.sleep, retryInterval
	switch {
	case r.loginDenied:
		pause = loginRetryInterval
	case r.sessionSends && !r.mining.IsZero():
		pause = sessionGrace // The session is about to send the order.
	case r.sessionSends:
		pause = settleTime
	}
	return r.shouldSleep(now) && !r.sending && now.Sub(r.lastSent) > pause && k.err == nil && k.miner.Controllable() && k.mayHash() && k.report.State != parse.StateUnknown
}

// sendDueOrders puts to sleep all miners that hash but should rest, and restores those that may work
// as found. The next readings show whether they obey.
func (f *Fleet) sendDueOrders(ctx context.Context) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	for addr, k := range f.entries { // The order does not matter.
		if k.sleepDue(now) {
			f.sendSleep(ctx, addr, k, now)
		} else if k.restoreDue(now) {
			f.restore(ctx, k, now)
		}
	}
}

// sendSleep orders one miner to sleep, in the background. The caller holds f.mu.
func (f *Fleet) sendSleep(ctx context.Context, addr netip.Addr, k *entry, now time.Time) {
	ctx, stop := context.WithTimeout(ctx, control.ReadTimeout+control.OrderTimeout)
	k.sleep.sending, k.sleep.stop, k.sleep.lastSent, k.sleep.sessionSends = true, stop, now, false
	if k.sleep.firstSent.IsZero() {
		k.sleep.firstSent = now
	}
	k.sleep.slept, k.sleep.restored = true, false
	miner := f.minerFor(k) // The entry's own Miner may be in use for a reading.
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
			return // Another miner has taken the address.
		}
		k.sleep.sending = false
		if errors.Is(err, control.ErrAnother) {
			k.needsIdentity, k.nextRead, k.sleep.lastSent, k.sleep.firstSent = true, f.config.Now(), f.config.Now().Add(settleTime-retryInterval), time.Time{}
			return
		}
		if err == nil || context.Cause(ctx) == context.Canceled { // A cancellation means that a workload has taken the miner, or that the fleet is closing.
			return
		}
		if workload.KindOf(err) == workload.Denied && !k.sleep.loginDenied {
			k.sleep.loginDenied = true
			notify(f.settled)
		}
		f.config.Log.Error("the miner is not put to sleep", "address", addr, "error", err)
	})
}

// observe updates the state from a reading.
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

// SetUse implements device.UseSetter. A miner that Sluice has controlled sleeps while it is parked,
// even if its session died.
func (d *Driver) SetUse(uuid string, a device.Activity) {
	d.fleet.each(uuid, func(k *entry, now time.Time) {
		if a.Use != workload.Mining {
			if k.sleep.sessionSends && !k.sleep.mining.IsZero() && !k.sleep.firstSent.IsZero() { // The session sent its order just now, as it ended.
				k.sleep.firstSent, k.sleep.lastSent = now, now
			}
			// The session may have ended because another miner has the address.
			k.needsIdentity = k.needsIdentity || (!k.sleep.mining.IsZero() && k.sleep.ordered.IsZero())
			k.sleep.mining, k.sleep.parked = time.Time{}, now
			return
		}
		k.sleep.wasControlled, k.sleep.mining, k.sleep.woken, k.sleep.parked, k.sleep.ordered, k.sleep.firstSent = true, now, now, time.Time{}, time.Time{}, time.Time{}
		if soon := now.Add(2 * d.fleet.wakeInterval()); soon.Before(k.nextRead) { // An early reading shows the operator that the miner works.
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
			k.sleep.sessionSends = !k.sleep.mining.IsZero()
			if k.sleep.sessionSends {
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
		if silence := now.Sub(k.readAt); r.overdue(now) || silence > silenceTimeout || (!r.ordered.IsZero() && silence > orderedSilenceTimeout) {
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
		return "" // A Sluice workload has run on it for some time.
	case r.loginDenied:
		return workload.WrongLogin
	case r.overdue(k.readAt), !r.wasControlled && !r.ordered.IsZero(): // The time of the reading counts, not the present time.
		return workload.StillAwake
	}
	return ""
}

// each calls do for every entry of a UUID, while holding f.mu.
func (f *Fleet) each(uuid string, do func(k *entry, now time.Time)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	for _, k := range f.lookup(uuid) {
		do(k, now)
	}
}
