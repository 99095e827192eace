package fleet

import (
	"context"
	"net/netip"
	"slices"
	"time"
)

const (
	// lookEvery is how often it is seen which devices are due.
	lookEvery = 200 * time.Millisecond
	// pollParallel bounds how many devices are read at once, muteParallel how many of
	// those that did not answer the last time: each takes all its time again, and must
	// not keep the others from being heard. They only wait, so there are many places: with
	// half a hall of a thousand dark, one that is back is heard within about ten seconds.
	pollParallel = 64
	muteParallel = 128
	// hurryEvery is between two looks at a device that is to come to rest. Each is one
	// request; every fullLook-th reads all that the device tells.
	hurryEvery = time.Second
	fullLook   = 5
	// A device that goes on as before is asked for what changes by itself; for whom it works
	// each poolsEvery-th time, and for all that it tells each wholeEvery-th. Those who are read
	// more seldom are asked for it as many times more often.
	poolsEvery, wholeEvery = 6, 30
	// readEach bounds what a large hall costs while nothing changes: of more than 333 miners
	// each has its turn later, at most paceMost times PollEvery.
	readEach, paceMost = 30 * time.Millisecond, 3
	peepEach           = 3 * time.Millisecond // the same of those that wake
)

// pace is how often a device is read that goes on as before; f.mu is held.
func (f *Fleet) pace() time.Duration {
	return min(max(time.Duration(len(f.known))*readEach, f.config.PollEvery), paceMost*f.config.PollEvery)
}

// stale is how old a reading may be that is still one.
func (f *Fleet) stale() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return 3*f.pace() + f.config.PollEvery
}

// again is when a device is read next; f.mu is held.
func (f *Fleet) again(k *known, now time.Time) time.Time {
	switch {
	case k.hurried(), k.doubted && k.err == nil, k.uuid == "" && k.err == nil:
		return now.Add(min(hurryEvery, f.config.PollEvery))
	case k.err == nil && k.wakes(now): // some take seconds, others minutes
		return now.Add(min(max(now.Sub(k.rest.woken)/4, f.peep()), f.config.PollEvery))
	case k.err == nil:
		return now.Add(f.pace())
	}
	return now.Add(f.config.PollEvery)
}

// peep is how often a device is read that wakes: a whole hall may wake at once, and one that is
// asked all the time takes longer. f.mu is held.
func (f *Fleet) peep() time.Duration {
	return min(max(time.Duration(len(f.known))*peepEach, hurryEvery), f.config.PollEvery)
}

// wakes reports whether a device was woken and tells no rate yet.
func (k *known) wakes(now time.Time) bool {
	rate := k.report.Hashrate
	return !k.rest.mining.IsZero() && now.Sub(k.rest.woken) < wakesWithin && (rate == nil || rate.Milli == 0)
}

// asked is what the next reading of a device that goes on as before is about; f.mu is held. One
// that was just given to ours hashes on, and for whom is what people look at.
func (f *Fleet) asked(k *known) (pools, whole bool) {
	seldom := int(f.pace() / f.config.PollEvery)
	given := !k.rest.mining.IsZero() && f.config.Now().Sub(k.rest.woken) < poolsEvery*f.config.PollEvery
	return given || k.pulses%(poolsEvery/seldom) == 0, k.pulses >= wholeEvery/seldom
}

// part is how far a device is ahead after a whole reading. Those that were found together would
// be read whole together for ever.
func part(addr netip.Addr) int {
	bytes := addr.As16()
	return int(bytes[15]) % (wholeEvery / 2 / paceMost)
}

// places bound what is asked of devices at the same time.
type places struct{ poll, mute, tell chan struct{} }

func newPlaces() places {
	return places{make(chan struct{}, pollParallel), make(chan struct{}, muteParallel), make(chan struct{}, pollParallel)}
}

// due lists the devices whose turn it is, who has waited longest first.
func (f *Fleet) due() []netip.Addr {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	var list []*known
	for _, k := range f.known {
		if !k.reading && !now.Before(k.next) {
			list = append(list, k)
		}
	}
	slices.SortFunc(list, func(a, b *known) int {
		if c := a.next.Compare(b.next); c != 0 {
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
		k := f.known[addr]
		if k == nil { // its machine has just been found elsewhere
			f.mu.Unlock()
			continue
		}
		place := f.places.poll
		if k.err != nil {
			place = f.places.mute
		}
		select {
		case place <- struct{}{}:
			k.reading = true
			f.done.Go(func() {
				defer func() { <-place }()
				f.read(ctx, k)
			})
		default:
		}
		f.mu.Unlock()
	}
}

// read reads one device.
func (f *Fleet) read(ctx context.Context, k *known) {
	f.mu.Lock()
	miner, before, began := k.miner, k.report, f.config.Now()
	glance := k.hurried() && k.err == nil && !k.doubted && k.looks%fullLook != 0
	pools, whole := f.asked(k)
	steady := !k.hurried() && k.err == nil && k.uuid != "" && !whole && !k.doubted
	k.looks, k.doubted = k.looks+1, false
	f.mu.Unlock()
	if glance && miner.Hashing(ctx) {
		f.mu.Lock()
		k.at = f.config.Now() // what it told before still holds
		k.rest.seen(&k.report, k.at)
	} else if report, same := miner.Refresh(ctx, &before, steady, pools); same {
		f.heard(k, report, nil, time.Time{})
		f.mu.Lock()
		k.pulses++
	} else {
		report, err := f.reread(ctx, k, miner, &before)
		f.heard(k, report, err, began)
		f.keepMode(k.addr, &report)
		if err == nil {
			f.keepFirmware(k, &report)
		}
		f.mu.Lock()
		k.pulses = 1 + part(k.addr)
	}
	k.reading, k.next = false, f.again(k, f.config.Now())
	f.mu.Unlock()
}

// hurried reports whether a device is looked at more often: it was ordered to rest, and
// it has not been seen to, nor to refuse.
func (k *known) hurried() bool {
	r := k.rest
	return !r.ordered.IsZero() && !r.refused && !r.denied && k.miner.Controllable() && k.works()
}
