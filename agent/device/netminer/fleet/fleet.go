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
	ready           chan struct{} // closed after the first scan and reading
	slots           slots
	wakeup          chan struct{} // wakes the loop: some device's turn has come early
	settled, joined chan struct{} // see device.Herald

	mu            sync.Mutex
	closed        bool
	entries       map[netip.Addr]*entry
	byUUID        map[string][]*entry   // by UUID
	displaced     map[string]*entry     // by UUID: machines whose address another has taken
	unusableAddrs map[netip.Addr]string // addresses that give no device, with the reason
	expected      map[netip.Addr]bool
}

// entry is one miner and what it last said.
type entry struct {
	addr   netip.Addr
	miner  *control.Miner
	uuid   string // settled by the first report; hardware at an address may change
	report parse.Report
	readAt time.Time // of the report
	err    error     // of the newest reading
	sleep  sleepState

	firmware firmware

	nextRead        time.Time // when it is read again
	reading         bool
	refreshes       int // readings since it was last asked for all that it tells
	polls           int
	noMACSince      time.Time // of the first reading without its MAC, though it may have one
	namedAt         time.Time // when it was given its uuid
	duplicateOf     string    // the address of another that answers with the same MAC
	boardFaultSince time.Time // since when its boards do not do alike

	arrived       time.Time // when it was given its uuid, or came back after a silence
	macSeenAt     time.Time // when the newest reading began that told its MAC
	needsIdentity bool      // its next reading has to tell who it is
	familyChanged bool      // the address was found to be of another family since its last report
	displacedAt   time.Time // when another machine took its address, which is then no longer its own
}

// boardFaultPolls is how many times PollEvery the boards of a device may differ before it is ill for it:
// those of one that was woken start one after the other.
const boardFaultPolls = 12

// describe is what a device is listed as; f.mu need not be held.
func (f *Fleet) describe(k *entry) workload.Device {
	report := k.report
	if f.config.Now().Sub(k.boardFaultSince) < boardFaultPolls*f.config.PollEvery {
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
	ctx, cancel := context.WithCancel(control.WithDialer(context.Background(), config.Dial))
	f := &Fleet{config: config, cancel: cancel, ready: make(chan struct{}), slots: newSlots(), wakeup: make(chan struct{}, 1),
		settled: make(chan struct{}, 1), joined: make(chan struct{}, 1), unusableAddrs: map[netip.Addr]string{}, entries: map[netip.Addr]*entry{}, byUUID: map[string][]*entry{},
		displaced: map[string]*entry{}, expected: map[netip.Addr]bool{}}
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
	tick := time.NewTicker(min(max(tickInterval, f.config.PollEvery/50), f.config.PollEvery))
	defer tick.Stop()
	f.scan(ctx)
	scan := time.NewTimer(f.scanInterval())
	defer scan.Stop()
	scanned := make(chan struct{}, 1)
	timeout := time.NewTimer(control.ReadTimeout)
	defer timeout.Stop()
	ready := false // Discover waits no more
	becomeReady := func() {
		if !ready {
			ready = true
			timeout.Stop()
			close(f.ready)
			notify(f.joined)
		}
	}
	for {
		f.sendDueOrders(ctx)
		f.poll(ctx)
		if !ready && f.allRead() {
			becomeReady()
		}
		select {
		case <-ctx.Done():
			return
		case <-timeout.C: // one that never answers is not waited for
			becomeReady()
		case <-scan.C: // beside the readings
			f.done.Go(func() {
				f.scan(ctx)
				scanned <- struct{}{}
			})
		case <-scanned:
			scan.Reset(f.scanInterval())
		case <-tick.C:
		case <-f.wakeup:
		}
	}
}

// A miner that joins while a ban holds has to be found soon, and an address that nobody
// answers at costs some packets each time.
const (
	minScanInterval     = 30 * time.Second
	maxScanInterval     = 10 * time.Minute
	scanIntervalPerAddr = 50 * time.Millisecond
)

// scanInterval is how long after a scan the next one begins.
func (f *Fleet) scanInterval() time.Duration {
	if f.config.ScanEvery > 0 {
		return f.config.ScanEvery
	}
	return min(max(time.Duration(len(f.addrsToScan()))*scanIntervalPerAddr, minScanInterval), maxScanInterval)
}

// addrsToScan lists the addresses that hold no miner we can read.
func (f *Fleet) addrsToScan() []netip.Addr {
	f.mu.Lock()
	defer f.mu.Unlock()
	var open []netip.Addr
	for _, a := range f.config.Targets {
		if k := f.entries[a]; k == nil || k.err != nil {
			open = append(open, a)
		}
	}
	return open
}

// macTimeout is how long readings may miss a device's MAC before it is known by its
// address: one that goes by its MAC already would be two from then on. A device that joins
// under a ban has to rest within a minute.
const macTimeout = 30 * time.Second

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
	for _, k := range f.entries {
		if k.nextRead.IsZero() || k.uuid == "" && k.err == nil {
			return false
		}
	}
	return true
}

// scan looks at every address that holds no miner we can read.
func (f *Fleet) scan(ctx context.Context) {
	open, answered := f.addrsToScan(), map[netip.Addr]bool{}
	err := Scan(ctx, open, f.config.Ports, func(found Found) {
		f.mu.Lock()
		defer f.mu.Unlock()
		answered[found.Addr] = true
		k := f.entries[found.Addr]
		if found.Err != nil {
			if k == nil {
				f.markUnusable(found.Addr, noMiner, nil)
			}
			return
		}
		if k == nil {
			k = &entry{addr: found.Addr}
			f.entries[found.Addr] = k
		}
		if f.updateIdentity(k, found.Identity) {
			k.nextRead = time.Time{} // another make: the machine that is missed elsewhere, perhaps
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
		switch k := f.entries[addr]; {
		case answered[addr], k != nil && k.uuid != "": // a device tells by itself that it is silent
		case f.expected[addr]:
			delete(f.entries, addr)
			f.markUnusable(addr, nothingAnswers, nil)
		default:
			delete(f.entries, addr)
			delete(f.unusableAddrs, addr)
		}
	}
}

// list copies what is known of each machine, in the order of addresses.
func (f *Fleet) list() []entry {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.expireDisplaced()
	var out []entry
	for _, list := range f.byUUID { // sorted below
		for i, k := range list {
			if k.duplicateOf != "" || !slices.ContainsFunc(list[i+1:], func(newer *entry) bool { return newer.duplicateOf == "" }) {
				out = append(out, *k)
			}
		}
	}
	slices.SortFunc(out, func(a, b entry) int { return cmp.Or(a.addr.Compare(b.addr), cmp.Compare(a.uuid, b.uuid)) })
	return out
}

// recordReading takes a reading of an address. began is when a reading began that asked for the MAC.
func (f *Fleet) recordReading(k *entry, report parse.Report, err error, began time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.entries[k.addr] != k {
		return // its machine was found elsewhere meanwhile
	}
	silent := k.err != nil
	if k.err = err; err != nil {
		if f.forgetIfMoved(k); k.uuid == "" {
			f.markUnusable(k.addr, string(k.miner.Identity.Family)+" that cannot be read", err)
		}
		return
	}
	delete(f.unusableAddrs, k.addr)
	if k.uuid != "" && k.isOtherMiner(&report) {
		f.displace(k)
	}
	if k.familyChanged = false; report.MAC != "" && !began.IsZero() {
		k.macSeenAt = began
	}
	worked, slept := k.report.MayHash(), k.report.State == parse.StateAsleep
	if report.MAC == "" && k.uuid != "" {
		report.FillIdentity(&k.report)
	}
	if now := f.config.Now(); silent && now.Sub(k.readAt) > rejoinAfter {
		k.arrived = now
	}
	k.report, k.readAt = report, f.config.Now()
	if !slices.ContainsFunc(report.Errors, parse.IsBoardFault) {
		k.boardFaultSince = time.Time{}
	} else if k.boardFaultSince.IsZero() {
		k.boardFaultSince = k.readAt
	}
	// One that left a question unanswered may have left out just its MAC.
	if report.MAC == "" && report.Missed && k.uuid == "" {
		if k.noMACSince.IsZero() {
			k.noMACSince = k.readAt
		}
		if k.readAt.Sub(k.noMACSince) < macTimeout {
			return
		}
	}
	// A device that tells its MAC only at times keeps the name it has.
	if uuid := report.UUID(k.addr.String()); k.uuid == "" || report.MAC != "" && uuid != k.uuid {
		f.assignUUID(k, uuid)
	}
	f.detectDuplicates(k)
	k.sleep.observe(&report, k.readAt)
	if worked != report.MayHash() || slept != (report.State == parse.StateAsleep) {
		notify(f.settled)
	}
}

// failingAfter is how long a device may be silent before it counts as failing:
// waking and restarting take minutes.
const failingAfter = 5 * time.Minute

// Close ends all reading; it waits for what is under way.
func (f *Fleet) Close() {
	f.mu.Lock()
	f.closed = true
	f.mu.Unlock()
	f.cancel()
	f.done.Wait()
}

// find returns a miner by its name.
func (f *Fleet) find(uuid string) (entry, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if list := f.lookup(uuid); len(list) > 0 {
		return *list[len(list)-1], true // where it was found last
	}
	return entry{}, false
}
