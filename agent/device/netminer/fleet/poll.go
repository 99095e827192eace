package fleet

import (
	"context"
	"net/netip"
	"slices"
	"time"
)

const (
	// tickInterval is how often the fleet checks which miners are due.
	tickInterval = 200 * time.Millisecond
	// pollParallel limits concurrent readings. Miners that did not answer last time have the separate
	// limit silentParallel, so that their timeouts do not delay the others. They only wait, so that
	// limit is high: with 500 silent miners, one that returns is read within about ten seconds.
	pollParallel   = 64
	silentParallel = 128
	// fastPollInterval is the interval for a miner that should be falling asleep. Each poll is one
	// request, but one in fullPollEvery is a full reading.
	fastPollInterval = time.Second
	fullPollEvery    = 5
	// Most readings of an unchanged miner are partial. One in poolsEvery includes its pools, and one in
	// fullReadEvery is a full reading. Both counts shrink as the interval grows.
	poolsEvery, fullReadEvery = 6, 30
	// intervalPerMiner makes the poll interval grow with the fleet, to limit the load. It grows above 333 miners,
	// up to maxSlowdown times PollEvery.
	intervalPerMiner, maxSlowdown = 30 * time.Millisecond, 3
	wakeIntervalPerMiner          = 3 * time.Millisecond // Each miner in the fleet adds this to the poll interval of waking miners.
)

// steadyInterval returns the poll interval of a miner that is neither waking nor falling asleep. The caller
// holds f.mu.
func (f *Fleet) steadyInterval() time.Duration {
	return min(max(time.Duration(len(f.entries))*intervalPerMiner, f.config.PollEvery), maxSlowdown*f.config.PollEvery)
}

// maxReadingAge returns the age at which a reading is too old to use.
func (f *Fleet) maxReadingAge() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return 3*f.steadyInterval() + f.config.PollEvery
}

// nextReadTime returns when a miner is due to be read again. The caller holds f.mu.
func (f *Fleet) nextReadTime(k *minerEntry, now time.Time) time.Time {
	switch {
	case k.awaitingSleep(), k.needsIdentity && k.err == nil, k.uuid == "" && k.err == nil:
		return now.Add(min(fastPollInterval, f.config.PollEvery))
	case k.err == nil && k.isWaking(now): // Waking takes seconds or minutes, but the books miss its end by one interval.
		return now.Add(min(max(now.Sub(k.sleep.woken)/4, f.wakeInterval()), 2*f.wakeInterval(), f.config.PollEvery))
	case k.err == nil:
		return now.Add(f.steadyInterval())
	}
	return now.Add(f.config.PollEvery)
}

// wakeInterval returns the shortest interval between readings of a waking miner. It grows with the
// fleet, because a whole hall may wake at once and polling slows that down. The caller holds f.mu.
func (f *Fleet) wakeInterval() time.Duration {
	return min(max(time.Duration(len(f.entries))*wakeIntervalPerMiner, fastPollInterval), f.config.PollEvery)
}

// isWaking reports whether a miner was woken recently and has no hashrate yet.
func (k *minerEntry) isWaking(now time.Time) bool {
	rate := k.report.Hashrate
	return !k.sleep.mining.IsZero() && now.Sub(k.sleep.woken) < wakeTimeout && (rate == nil || rate.Milli == 0)
}

// nextReadScope reports whether a miner's next reading includes its pools, and whether it is a full one. The
// pools are always read shortly after a workload starts, because a miner that was already hashing shows no
// other change. The caller holds f.mu.
func (f *Fleet) nextReadScope(k *minerEntry) (withPools, full bool) {
	slowdown := int(f.steadyInterval() / f.config.PollEvery)
	justAssigned := !k.sleep.mining.IsZero() && f.config.Now().Sub(k.sleep.woken) < poolsEvery*f.config.PollEvery
	return justAssigned || k.refreshes%(poolsEvery/slowdown) == 0, k.refreshes >= fullReadEvery/slowdown
}

// staggerOffset returns a small number, derived from the address, by which a miner's next full reading comes
// earlier. It keeps miners that were found together from being read fully at the same time.
func staggerOffset(addr netip.Addr) int {
	bytes := addr.As16()
	return int(bytes[15]) % (fullReadEvery / 2 / maxSlowdown)
}

// requestSemaphores are the semaphores that limit concurrent requests to miners.
type requestSemaphores struct{ poll, silent, order chan struct{} }

func newSlots() requestSemaphores {
	return requestSemaphores{make(chan struct{}, pollParallel), make(chan struct{}, silentParallel), make(chan struct{}, pollParallel)}
}

// addrsDueForReading lists the addresses that are due for a reading, the most overdue first.
func (f *Fleet) addrsDueForReading() []netip.Addr {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.config.Now()
	var list []*minerEntry
	for _, k := range f.entries {
		if !k.reading && !now.Before(k.nextRead) {
			list = append(list, k)
		}
	}
	slices.SortFunc(list, func(a, b *minerEntry) int {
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

// startDuePolls starts a reading for each due miner while slots are free. The others stay due. It never blocks
// on a miner.
func (f *Fleet) startDuePolls(ctx context.Context) {
	for _, addr := range f.addrsDueForReading() {
		f.mu.Lock()
		k := f.entries[addr]
		if k == nil { // The miner has just been found at another address.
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
				f.pollMiner(ctx, k)
			})
		default:
		}
		f.mu.Unlock()
	}
}

// pollMiner polls one miner with the cheapest request that its state allows, and schedules its next poll.
func (f *Fleet) pollMiner(ctx context.Context, k *minerEntry) {
	f.mu.Lock()
	miner, before, began := k.miner, k.report, f.config.Now()
	quickCheck := k.awaitingSleep() && k.err == nil && !k.needsIdentity && k.polls%fullPollEvery != 0
	pools, full := f.nextReadScope(k)
	full = full || (k.mayBeLockedOut(began) && !k.readDuringRun())
	steady := !k.awaitingSleep() && k.err == nil && k.uuid != "" && !full && !k.needsIdentity
	k.polls, k.needsIdentity = k.polls+1, false
	f.mu.Unlock()
	ownedBefore := f.sleepsForSluice(k, &before)
	if quickCheck && miner.Hashing(ctx) {
		f.mu.Lock()
		k.readAt = f.config.Now() // The previous report is still valid.
		k.sleep.recordReport(&k.report, k.readAt)
	} else if report, same := miner.Refresh(ctx, &before, steady, pools); same {
		f.recordOutside(k, &report, ownedBefore)
		f.recordSlots(k, &report)
		f.recordReading(k, report, nil, fullReading{})
		f.mu.Lock()
		k.refreshes++
	} else {
		if report, err := f.readFully(ctx, k, miner, &before); err != nil {
			f.recordReading(k, report, err, fullReading{})
		} else if evidence, decided := f.assumeMAC(k, &report, began); decided {
			f.retractSlots(k, &report)
			f.recordOutside(k, &report, ownedBefore)
			f.recordSlots(k, &report)
			f.recordReading(k, report, nil, fullReading{began, evidence})
			f.saveMode(k.addr, &report)
			f.saveFirmware(k, &report)
		}
		f.mu.Lock()
		k.refreshes = 1 + staggerOffset(k.addr)
	}
	k.reading, k.nextRead = false, f.nextReadTime(k, f.config.Now())
	f.mu.Unlock()
}

// awaitingSleep reports whether a miner should be asleep according to the plan, but may still be hashing and
// has not refused yet. Such a miner is polled faster.
func (k *minerEntry) awaitingSleep() bool {
	r := k.sleep
	return !r.ordered.IsZero() && !r.refused && !r.loginDenied && k.miner.Controllable() && k.mayHash()
}
