// Package fleet scans addresses for network ASIC miners, polls them and offers them to the agent as devices.
package fleet

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// Config of a Fleet.
type Config struct {
	Targets []netip.Addr
	// Expected are the targets that were named one by one: silence there is news.
	Expected []netip.Addr
	Memory   control.Memory
	Dial     control.Dialer // nil: TCP
	Ports    control.Ports
	Logins   control.Logins
	Places   Places
	// ScanEvery is how often addresses without a known miner are tried again,
	// PollEvery how often each known one is read; many that go on as before, more seldom.
	ScanEvery time.Duration // default 30 s to 10 min, by their number
	PollEvery time.Duration // default 10 s
	Now       func() time.Time
	Log       *slog.Logger
}

// Fleet finds and reads the miners of one agent's addresses, beside whatever
// asks for them: nothing that a device does delays a caller.
type Fleet struct {
	config          Config
	cancel          context.CancelFunc
	done            sync.WaitGroup
	first           chan struct{} // closed after the first scan and reading
	places          places
	stir            chan struct{} // wakes the loop: some device's turn has come early
	settled, joined chan struct{} // see device.Herald

	mu       sync.Mutex
	closed   bool
	known    map[netip.Addr]*known
	named    map[string][]*known   // by UUID
	away     map[string]*known     // by UUID: machines whose address another has taken
	others   map[netip.Addr]string // addresses that give no device, with the reason
	expected map[netip.Addr]bool
}

// known is one miner and what it last said.
type known struct {
	addr   netip.Addr
	miner  *control.Miner
	uuid   string // settled by the first report; hardware at an address may change
	report parse.Report
	at     time.Time // of the report
	err    error     // of the newest reading
	rest   rest

	firmware firmware

	next    time.Time // when it is read again
	reading bool
	pulses  int // readings since it was last asked for all that it tells
	looks   int
	unnamed time.Time // of the first reading without its MAC, though it may have one
	since   time.Time // when it was given its uuid
	twin    string    // the address of another that answers with the same MAC
	uneven  time.Time // since when its boards do not do alike

	arrived  time.Time // when it was given its uuid, or came back after a silence
	proved   time.Time // when the newest reading began that told its MAC
	doubted  bool      // its next reading has to tell who it is
	refitted bool      // the address was found to be of another family since its last report
	left     time.Time // when another machine took its address, which is then no longer its own
}

// unevenFor is how many times PollEvery the boards of a device may differ before it is ill for it:
// those of one that was woken start one after the other.
const unevenFor = 12

// told is what a device is listed as; f.mu need not be held.
func (f *Fleet) told(k *known) workload.Device {
	report := k.report
	if f.config.Now().Sub(k.uneven) < unevenFor*f.config.PollEvery {
		report.Errors = slices.DeleteFunc(slices.Clone(report.Errors), parse.IsBoardFault)
	}
	d := report.Device(k.addr.String())
	d.Version, d.Algorithm = k.firmware.Version, k.firmware.Algorithm
	return d
}

// Start begins to look for miners. It returns at once.
func Start(config Config) *Fleet {
	if config.PollEvery <= 0 {
		config.PollEvery = 10 * time.Second
	}
	if config.Now == nil {
		config.Now = time.Now
	}
	if config.Log == nil {
		config.Log = slog.New(slog.DiscardHandler)
	}
	ctx, cancel := context.WithCancel(control.Through(context.Background(), config.Dial))
	f := &Fleet{config: config, cancel: cancel, first: make(chan struct{}), places: newPlaces(), stir: make(chan struct{}, 1),
		settled: make(chan struct{}, 1), joined: make(chan struct{}, 1), others: map[netip.Addr]string{}, known: map[netip.Addr]*known{}, named: map[string][]*known{},
		away: map[string]*known{}, expected: map[netip.Addr]bool{}}
	for _, addr := range config.Expected {
		f.expected[addr] = true
	}
	f.done.Go(func() {
		if config.Memory != "" {
			if watched, err := config.Memory.LockAddresses(config.Targets); err == nil {
				defer watched.Close()
			} else {
				config.Log.Warn("the addresses of miners are not noted", "error", err)
			}
		}
		f.run(ctx)
	})
	return f
}

func (f *Fleet) run(ctx context.Context) {
	look := time.NewTicker(min(max(lookEvery, f.config.PollEvery/50), f.config.PollEvery))
	defer look.Stop()
	f.scan(ctx)
	scan := time.NewTimer(f.scanAfter())
	defer scan.Stop()
	scanned := make(chan struct{}, 1)
	patience := time.NewTimer(control.ReadTimeout)
	defer patience.Stop()
	ready := false // Discover waits no more
	becomeReady := func() {
		if !ready {
			ready = true
			patience.Stop()
			close(f.first)
			notify(f.joined)
		}
	}
	for {
		f.lull(ctx)
		f.poll(ctx)
		if !ready && f.allRead() {
			becomeReady()
		}
		select {
		case <-ctx.Done():
			return
		case <-patience.C: // one that never answers is not waited for
			becomeReady()
		case <-scan.C: // beside the readings
			f.done.Go(func() {
				f.scan(ctx)
				scanned <- struct{}{}
			})
		case <-scanned:
			scan.Reset(f.scanAfter())
		case <-look.C:
		case <-f.stir:
		}
	}
}

// A miner that joins while a ban holds has to be found soon, and an address that nobody
// answers at costs some packets each time.
const (
	scanSoonest = 30 * time.Second
	scanLatest  = 10 * time.Minute
	scanEach    = 50 * time.Millisecond
)

// scanAfter is how long after a scan the next one begins.
func (f *Fleet) scanAfter() time.Duration {
	if f.config.ScanEvery > 0 {
		return f.config.ScanEvery
	}
	return min(max(time.Duration(len(f.open()))*scanEach, scanSoonest), scanLatest)
}

// open lists the addresses that hold no miner we can read.
func (f *Fleet) open() []netip.Addr {
	f.mu.Lock()
	defer f.mu.Unlock()
	var open []netip.Addr
	for _, a := range f.config.Targets {
		if k := f.known[a]; k == nil || k.err != nil {
			open = append(open, a)
		}
	}
	return open
}

// namedAfter is how long readings may miss a device's MAC before it is known by its
// address: one that goes by its MAC already would be two from then on. A device that joins
// under a ban has to rest within a minute.
const namedAfter = 30 * time.Second

// notify sends without waiting: who has not read the last word yet will look anyway.
func notify(to chan struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// allRead reports whether every miner that was found has been read, or tried, once.
func (f *Fleet) allRead() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, k := range f.known {
		if k.next.IsZero() || k.uuid == "" && k.err == nil {
			return false
		}
	}
	return true
}

// scan looks at every address that holds no miner we can read.
func (f *Fleet) scan(ctx context.Context) {
	open, answered := f.open(), map[netip.Addr]bool{}
	err := Scan(ctx, open, f.config.Ports, func(found Found) {
		f.mu.Lock()
		defer f.mu.Unlock()
		answered[found.Addr] = true
		k := f.known[found.Addr]
		if found.Err != nil {
			if k == nil {
				f.unusable(found.Addr, noMiner, nil)
			}
			return
		}
		if k == nil {
			k = &known{addr: found.Addr}
			f.known[found.Addr] = k
		}
		if f.identified(k, found.Identity) {
			k.next = time.Time{} // another make: the machine that is missed elsewhere, perhaps
		}
	})
	if err != nil {
		if ctx.Err() == nil {
			f.config.Log.Warn("scan for miners", "error", err)
		}
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, addr := range open {
		switch k := f.known[addr]; {
		case answered[addr], k != nil && k.uuid != "": // a device tells by itself that it is silent
		case f.expected[addr]:
			delete(f.known, addr)
			f.unusable(addr, nothingAnswers, nil)
		default:
			delete(f.known, addr)
			delete(f.others, addr)
		}
	}
}

// list copies what is known of each machine, in the order of addresses.
func (f *Fleet) list() []known {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.giveUp()
	var out []known
	for _, list := range f.named { // sorted below
		for i, k := range list {
			if k.twin != "" || !slices.ContainsFunc(list[i+1:], func(newer *known) bool { return newer.twin == "" }) {
				out = append(out, *k)
			}
		}
	}
	slices.SortFunc(out, func(a, b known) int { return cmp.Or(a.addr.Compare(b.addr), cmp.Compare(a.uuid, b.uuid)) })
	return out
}

// heard takes a reading of an address. began is when a reading began that asked for the MAC.
func (f *Fleet) heard(k *known, report parse.Report, err error, began time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.known[k.addr] != k {
		return // its machine was found elsewhere meanwhile
	}
	silent := k.err != nil
	if k.err = err; err != nil {
		if f.fellSilent(k); k.uuid == "" {
			f.unusable(k.addr, string(k.miner.Identity.Family)+" that cannot be read", err)
		}
		return
	}
	delete(f.others, k.addr)
	if k.uuid != "" && k.another(&report) {
		f.vacate(k)
	}
	if k.refitted = false; report.MAC != "" && !began.IsZero() {
		k.proved = began
	}
	worked, slept := k.report.MayHash(), k.report.State == parse.StateAsleep
	if report.MAC == "" && k.uuid != "" {
		report.FillIdentity(&k.report)
	}
	if now := f.config.Now(); silent && now.Sub(k.at) > backAfter {
		k.arrived = now
	}
	k.report, k.at = report, f.config.Now()
	if !slices.ContainsFunc(report.Errors, parse.IsBoardFault) {
		k.uneven = time.Time{}
	} else if k.uneven.IsZero() {
		k.uneven = k.at
	}
	// One that left a question unanswered may have left out just its MAC.
	if report.MAC == "" && report.Missed && k.uuid == "" {
		if k.unnamed.IsZero() {
			k.unnamed = k.at
		}
		if k.at.Sub(k.unnamed) < namedAfter {
			return
		}
	}
	// A device that tells its MAC only at times keeps the name it has.
	if uuid := report.UUID(k.addr.String()); k.uuid == "" || report.MAC != "" && uuid != k.uuid {
		f.christen(k, uuid)
	}
	f.tellTwins(k)
	k.rest.seen(&report, k.at)
	if worked != report.MayHash() || slept != (report.State == parse.StateAsleep) {
		notify(f.settled)
	}
}

// lostAfter is how long a device may be silent before it counts as failing:
// waking and restarting take minutes.
const lostAfter = 5 * time.Minute

// Close ends all reading; it waits for what is under way.
func (f *Fleet) Close() {
	f.mu.Lock()
	f.closed = true
	f.mu.Unlock()
	f.cancel()
	f.done.Wait()
}

// find returns a miner by its name.
func (f *Fleet) find(uuid string) (known, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if list := f.called(uuid); len(list) > 0 {
		return *list[len(list)-1], true // where it was found last
	}
	return known{}, false
}
