package fleet

import (
	"net/netip"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
)

// A hall of a thousand that goes on as before is read more seldom than a few miners are, and
// each of its devices is asked for all that it tells as often as theirs.
func TestAHallAtRestIsReadSeldom(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]time.Duration{1: 10 * time.Second, 300: 10 * time.Second, 600: 18 * time.Second, 1000: 30 * time.Second, 5000: 30 * time.Second} {
		f := &Fleet{config: Config{PollEvery: 10 * time.Second}, entries: map[netip.Addr]*minerEntry{}}
		addr := netip.MustParseAddr("10.0.0.1")
		for range n {
			f.entries[addr], addr = &minerEntry{}, addr.Next()
		}
		if got := f.steadyInterval(); got != want {
			t.Errorf("each of %d miners is read every %v, want %v", n, got, want)
		}
		for k := (&minerEntry{refreshes: 1}); ; k.refreshes++ {
			if _, whole := f.nextReadScope(k); !whole {
				continue
			}
			if every := time.Duration(k.refreshes) * f.steadyInterval(); every < 3*time.Minute || every > 9*time.Minute {
				t.Errorf("each of %d miners is asked for all every %v", n, every)
			}
			break
		}
	}
}

// People wait for a device to work that was just woken: it is looked at soon and often, as its
// income counts from the first reading with a rate.
func TestWhoWakesIsReadSoon(t *testing.T) {
	t.Parallel()
	f := &Fleet{config: Config{PollEvery: 10 * time.Second}, entries: map[netip.Addr]*minerEntry{}}
	woken := time.Unix(1_000_000, 0)
	for after, want := range map[time.Duration]time.Duration{time.Second: time.Second, 12 * time.Second: 2 * time.Second, 4 * time.Minute: 2 * time.Second} {
		k := &minerEntry{uuid: "a", sleep: sleepState{mining: woken, woken: woken}}
		now := woken.Add(after)
		for _, k.report = range []parse.Report{{Hashrate: &parse.Rate{}, State: parse.StateAsleep}, {State: parse.StateStarting}, {Hashrate: &parse.Rate{}, State: parse.StateMining}} {
			if got := f.nextReadTime(k, now).Sub(now); got != want {
				t.Errorf("%v after it was woken and says that it is %v it is read again after %v, want %v", after, k.report.State, got, want)
			}
		}
		k.report = parse.Report{Hashrate: &parse.Rate{Milli: 5}, State: parse.StateMining}
		if got := f.nextReadTime(k, now).Sub(now); got != 10*time.Second {
			t.Errorf("once it works it is read again after %v", got)
		}
	}
	// A whole hall that wakes is asked less often each, or it would wake later.
	f.entries = map[netip.Addr]*minerEntry{}
	for addr := netip.MustParseAddr("10.0.0.1"); len(f.entries) < 1000; addr = addr.Next() {
		f.entries[addr] = &minerEntry{}
	}
	k := &minerEntry{uuid: "a", sleep: sleepState{mining: woken, woken: woken}}
	if got := f.nextReadTime(k, woken.Add(time.Second)).Sub(woken); got != 4*time.Second {
		t.Errorf("one of a thousand that wake is read again %v after it was woken", got)
	}
}

// A device that mined for somebody else and is given to ours hashes on. For whom, people look at
// then, and a minute later is too late.
func TestWhoWasJustGivenIsAskedForItsPools(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_000_000, 0)
	f := &Fleet{config: Config{PollEvery: 10 * time.Second, Now: func() time.Time { return now }}, entries: map[netip.Addr]*minerEntry{}}
	for since, want := range map[time.Duration]bool{10 * time.Second: true, time.Hour: false} {
		k := &minerEntry{refreshes: 1, sleep: sleepState{mining: now.Add(-since), woken: now.Add(-since)}}
		if pools, _ := f.nextReadScope(k); pools != want {
			t.Errorf("%v after it was given to ours it is asked for its pools: %t", since, pools)
		}
	}
}
