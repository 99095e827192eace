package fleet

import (
	"context"
	"net/netip"
	"slices"
	"time"
)

const (
	// tickInterval is how often it is seen which devices are due.
	tickInterval = 200 * time.Millisecond
	// pollParallel bounds how many devices are read at once, muteParallel how many of
	// those that did not answer the last time: each takes all its time again, and must
	// not keep the others from being heard. They only wait, so there are many places: with
	// half a hall of a thousand dark, one that is back is heard within about ten seconds.
	pollParallel   = 64
	silentParallel = 128
	// fastPollInterval is between two looks at a device that is to come to rest. Each is one
	// request; every fullLook-th reads all that the device tells.
	fastPollInterval = time.Second
	fullPollEvery    = 5
	// A device that goes on as before is asked for what changes by itself; for whom it works
	// each poolsEvery-th time, and for all that it tells each wholeEvery-th. Those who are read
	// more seldom are asked for it as many times more often.
	poolsEvery, fullReadEvery = 6, 30
	// intervalPerMiner bounds what a large hall costs while nothing changes: of more than 333 miners
	// each has its turn later, at most paceMost times PollEvery.
	intervalPerMiner, maxSlowdown = 30 * time.Millisecond, 3
	wakeIntervalPerMiner          = 3 * time.Millisecond // the same of those that wake
)

// steadyInterval is how often a device is read that goes on as before; f.mu is held.
func (f *Fleet) steadyInterval() time.Duration {
	return min(max(time.Duration(len(f.entries))*intervalPerMiner, f.config.PollEvery), maxSlowdown*f.config.PollEvery)
}

// maxReadingAge is how old a reading may be that is still one.
func (f *Fleet) maxReadingAge() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return 3*f.steadyInterval() + f.config.PollEvery
}

// nextReadTime is when a device is read next; f.mu is held.
func (f *Fleet) nextReadTime(k *entry, now time.Time) time.Time {
	switch {
	case k.awaitingSleep(), k.needsIdentity && k.err == nil, k.uuid == "" && k.err == nil:
		return now.Add(min(fastPollInterval, f.config.PollEvery))
	case k.err == nil && k.isWaking(now): // some take seconds, others minutes
		return now.Add(min(max(now.Sub(k.sleep.woken)/4, f.wakeInterval()), f.config.PollEvery))
	case k.err == nil:
		return now.Add(f.steadyInterval())
	}
	return now.Add(f.config.PollEvery)
}

// wakeInterval is how often a device is read that wakes: a whole hall may wake at once, and one that is
// asked all the time takes longer. f.mu is held.
func (f *Fleet) wakeInterval() time.Duration {
	return min(max(time.Duration(len(f.entries))*wakeIntervalPerMiner, fastPollInterval), f.config.PollEvery)
}

// isWaking reports whether a device was woken and tells no rate yet.
func (k *entry) isWaking(now time.Time) bool {
	rate := k.report.Hashrate
	return !k.sleep.mining.IsZero() && now.Sub(k.sleep.woken) < wakeTimeout && (rate == nil || rate.Milli == 0)
}

// nextReadScope is what the next reading of a device that goes on as before is about; f.mu is held. One
// that was just given to ours hashes on, and for whom is what people look at.
func (f *Fleet) nextReadScope(k *entry) (pools, full bool) {
	slowdown := int(f.steadyInterval() / f.config.PollEvery)
	justAssigned := !k.sleep.mining.IsZero() && f.config.Now().Sub(k.sleep.woken) < poolsEvery*f.config.PollEvery
	return justAssigned || k.refreshes%(poolsEvery/slowdown) == 0, k.refreshes >= fullReadEvery/slowdown
}

// staggerOffset is how far a device is ahead after a whole reading. Those that were found together would
// be read whole together for ever.
func staggerOffset(addr netip.Addr) int {
	bytes := addr.As16()
	return int(bytes[15]) % (fullReadEvery / 2 / maxSlowdown)
}

// slots bound what is asked of devices at the same time.
type slots struct{ poll, silent, order chan struct{} }

func newSlots() slots {
	return slots{make(chan struct{}, pollParallel), make(chan struct{}, silentParallel), make(chan struct{}, pollParallel)}
}

// due lists the devices whose turn it is, who has waited longest first.
func (f *Fleet) due() []netip.Addr {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	var list []*entry
	for _, k := range f.entries {
		if !k.reading && !now.Before(k.nextRead) {
			list = append(list, k)
		}
	}
	slices.SortFunc(list, func(a, b *entry) int {
		if c := a.nextRead.Compare(b.nextRead); c != 0 {
			return c
		}
		return a.addr.Compare(b.addr)
	})
	out := make([]netip.Addr, len(list))
	for i, k := range list {
		out[i] = k.addr
	}
	return out
}

// poll reads the devices whose turn it is, as far as there is place; the others are
// due still. Nothing waits for a device.
func (f *Fleet) poll(ctx context.Context) {
	for _, addr := range f.due() {
		f.mu.Lock()
		k := f.entries[addr]
		if k == nil { // its machine has just been found elsewhere
			f.mu.Unlock()
			continue
		}
		slot := f.slots.poll
		if k.err != nil {
			slot = f.slots.silent
		}
		select {
		case slot <- struct{}{}:
			k.reading = true
			f.done.Go(func() {
				defer func() { <-slot }()
				f.read(ctx, k)
			})
		default:
		}
		f.mu.Unlock()
	}
}

// read reads one device.
func (f *Fleet) read(ctx context.Context, k *entry) {
	f.mu.Lock()
	miner, before, began := k.miner, k.report, f.config.Now()
	quickCheck := k.awaitingSleep() && k.err == nil && !k.needsIdentity && k.polls%fullPollEvery != 0
	pools, full := f.nextReadScope(k)
	steady := !k.awaitingSleep() && k.err == nil && k.uuid != "" && !full && !k.needsIdentity
	k.polls, k.needsIdentity = k.polls+1, false
	f.mu.Unlock()
	if quickCheck && miner.Hashing(ctx) {
		f.mu.Lock()
		k.readAt = f.config.Now() // what it told before still holds
		k.sleep.observe(&k.report, k.readAt)
	} else if report, same := miner.Refresh(ctx, &before, steady, pools); same {
		f.recordReading(k, report, nil, time.Time{})
		f.mu.Lock()
		k.refreshes++
	} else {
		report, err := f.readFully(ctx, k, miner, &before)
		f.recordReading(k, report, err, began)
		f.saveMode(k.addr, &report)
		if err == nil {
			f.saveFirmware(k, &report)
		}
		f.mu.Lock()
		k.refreshes = 1 + staggerOffset(k.addr)
	}
	k.reading, k.nextRead = false, f.nextReadTime(k, f.config.Now())
	f.mu.Unlock()
}

// awaitingSleep reports whether a device is looked at more often: it was ordered to rest, and
// it has not been seen to, nor to refuse.
func (k *entry) awaitingSleep() bool {
	r := k.sleep
	return !r.ordered.IsZero() && !r.refused && !r.loginDenied && k.miner.Controllable() && k.mayHash()
}
