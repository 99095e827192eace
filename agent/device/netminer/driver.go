package netminer

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
)

// Config of a Fleet.
type Config struct {
	Targets []netip.Addr
	// Expected are the targets that were named one by one: silence there is news.
	Expected []netip.Addr
	Memory   Memory
	Dial     Dialer // nil: TCP
	Ports    Ports
	Logins   Logins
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
	miner  *Miner
	uuid   string // settled by the first report; hardware at an address may change
	report Report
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
		report.Errors = slices.DeleteFunc(slices.Clone(report.Errors), ofBoards)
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
	ctx, cancel := context.WithCancel(Through(context.Background(), config.Dial))
	f := &Fleet{config: config, cancel: cancel, first: make(chan struct{}), places: newPlaces(), stir: make(chan struct{}, 1),
		settled: make(chan struct{}, 1), joined: make(chan struct{}, 1), others: map[netip.Addr]string{}, known: map[netip.Addr]*known{}, named: map[string][]*known{},
		away: map[string]*known{}, expected: map[netip.Addr]bool{}}
	for _, addr := range config.Expected {
		f.expected[addr] = true
	}
	f.done.Go(func() {
		if config.Memory != "" {
			if watched, err := config.Memory.watch(config.Targets); err == nil {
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
	patience := time.NewTimer(readLimit)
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
func (f *Fleet) heard(k *known, report Report, err error, began time.Time) {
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
	worked, slept := k.report.works(), k.report.State == StateAsleep
	if report.MAC == "" && k.uuid != "" {
		report.recall(&k.report)
	}
	if now := f.config.Now(); silent && now.Sub(k.at) > backAfter {
		k.arrived = now
	}
	k.report, k.at = report, f.config.Now()
	if !slices.ContainsFunc(report.Errors, ofBoards) {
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
	if worked != report.works() || slept != (report.State == StateAsleep) {
		notify(f.settled)
	}
}

// Settled implements device.Herald.
func (d *Driver) Settled() <-chan struct{} { return d.fleet.settled }

// Joined implements device.Herald.
func (d *Driver) Joined() <-chan struct{} { return d.fleet.joined }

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

// Drivers are the two drivers of a fleet: of the miners that Sluice steers,
// and of those it only observes. They are two so that a Miner document can name
// the first alone: for the others there is nothing to decide.
func (f *Fleet) Drivers() []device.Driver {
	return []device.Driver{&Driver{fleet: f, steered: true}, &Driver{fleet: f}}
}

// Driver is the device.Driver of one part of a fleet.
type Driver struct {
	fleet   *Fleet
	steered bool
}

var (
	_ device.Driver    = (*Driver)(nil)
	_ device.UseSetter = (*Driver)(nil)
	_ device.Equipper  = (*Driver)(nil)
	_ device.Observer  = (*Driver)(nil)
	_ device.Herald    = (*Driver)(nil)
	_ device.Renamer   = (*Driver)(nil)

	_ device.Identifier = (*Driver)(nil)
	_ device.Restarter  = (*Driver)(nil)
)

// The names of the drivers.
const (
	Steered  = "netminer"
	Observed = "netminer-observed"
)

// Name implements device.Driver.
func (d *Driver) Name() string {
	if d.steered {
		return Steered
	}
	return Observed
}

// mine reports whether a miner belongs to this driver.
func (d *Driver) mine(k known) bool {
	return d.steered == k.miner.steerable()
}

// Discover implements device.Driver. The first call waits for the first scan
// for as long as its context allows.
func (d *Driver) Discover(ctx context.Context) ([]workload.Device, error) {
	d.fleet.mu.Lock()
	closed := d.fleet.closed
	d.fleet.mu.Unlock()
	if closed {
		return nil, workload.Errorf(workload.Unavailable, "the miners' driver is closed")
	}
	var late error
	select {
	case <-d.fleet.first:
	default:
		timer := time.NewTimer(device.DefaultLimit * 2 / 3)
		defer timer.Stop()
		select {
		case <-d.fleet.first:
		case <-timer.C:
			late = workload.Errorf(workload.Unavailable, "the first scan for miners is still under way")
		case <-ctx.Done():
			late = ctx.Err()
		}
	}
	var out []workload.Device
	seen := map[string]bool{}
	for _, k := range d.fleet.list() {
		name := k.name()
		if name == "" || seen[name] || !d.mine(k) {
			continue
		}
		seen[name] = true
		dev := d.fleet.told(&k)
		if dev.UUID = name; k.twin != "" {
			dev.Note = "answers with the same MAC as " + k.twin + "; it is known by its address"
		}
		dev.Driver, dev.Seat = d.Name(), d.fleet.config.Places.For(k.addr, k.report.MAC)
		if k.err != nil && k.left.IsZero() && d.fleet.config.Now().Sub(k.at) > lostAfter {
			// Until then it is unknown, as its samples say: devices restart.
			dev.Health, dev.Note = workload.Failing, k.err.Error()
		}
		out = append(out, dev)
	}
	if len(out) == 0 && late != nil {
		return nil, late
	}
	return out, nil
}

func observedNote(k known) string {
	if !k.miner.Identity.Family.Controllable() {
		return "mines by itself; Sluice only reads " + cmp.Or(k.report.Firmware, string(k.report.Family))
	}
	return "mines by itself; no login to steer it was given"
}

// Former implements device.Renamer: a device may tell its MAC only after a while.
func (d *Driver) Former(uuid string) []string {
	k, ok := d.fleet.find(uuid)
	if !ok {
		return nil
	}
	return slices.DeleteFunc(k.report.names(k.addr.String()), func(name string) bool { return name == uuid })
}

// Sample implements device.Driver: the newest reading, if it is fresh.
func (d *Driver) Sample(_ context.Context, uuid string) (workload.Sample, error) {
	now := d.fleet.config.Now()
	unknown := workload.UnknownSample("", workload.Instant(now.UnixMilli()))
	k, ok := d.fleet.find(uuid)
	switch {
	case !ok || !d.mine(k):
		return unknown, workload.Errorf(workload.NotFound, "no miner %q", uuid)
	case k.err != nil:
		return unknown, k.err
	case now.Sub(k.at) > d.fleet.stale():
		return unknown, workload.Errorf(workload.Unavailable, "%s was last read %v ago", k.addr, now.Sub(k.at).Round(time.Second))
	}
	s := k.report.Sample(workload.Instant(k.at.UnixMilli()))
	s.Arrived = workload.Instant(k.arrived.UnixMilli())
	s.Setting, s.Rated = k.report.setting()
	return s, nil
}

// The environment of a process that steers a miner.
const (
	EnvAddr   = "SLUICE_MINER_ADDR"
	EnvFamily = "SLUICE_MINER_FAMILY"
	EnvLogin  = "SLUICE_MINER_LOGIN" // user:password
	EnvPorts  = "SLUICE_MINER_PORTS" // of RPC, web, TLS and API 3, with commas
	EnvUUID   = "SLUICE_MINER_UUID"  // the machine that is meant
	// EnvMemory is the directory of that machine in the agent's Memory.
	EnvMemory = device.EnvMemory
)

// Equip implements device.Equipper: what a process needs to steer the miner.
func (d *Driver) Equip(uuid string) ([]string, error) {
	k, ok := d.fleet.find(uuid)
	if !ok || !d.mine(k) {
		return nil, workload.Errorf(workload.NotFound, "no miner %q", uuid)
	}
	if !d.steered {
		return nil, workload.Errorf(workload.Denied, "%s: %s", k.addr, observedNote(k))
	}
	return d.fleet.machine(&k).Environment(), nil
}

// Observed implements device.Observer.
func (d *Driver) Observed(uuid string) string {
	if k, ok := d.fleet.find(uuid); ok && !d.steered && d.mine(k) {
		return observedNote(k)
	}
	return ""
}

// Close implements device.Driver.
func (d *Driver) Close() error {
	d.fleet.Close()
	return nil
}

// Environment passes a miner on to another process.
func (m *Miner) Environment() []string {
	id := string(m.Identity.Family)
	if m.Identity.V3 {
		id += "/3"
	}
	env := []string{EnvAddr + "=" + m.Host, EnvFamily + "=" + id, EnvLogin + "=" + m.Login.User + ":" + m.Login.Password, EnvPorts + "=" + m.Ports.String(), EnvUUID + "=" + m.UUID}
	if m.Memory != "" {
		env = append(env, EnvMemory+"="+m.Memory.Of(m.UUID))
	}
	return env
}

// FromEnvironment takes a miner over from Environment.
func FromEnvironment(getenv func(string) string) (*Miner, error) {
	host := getenv(EnvAddr)
	if _, err := netip.ParseAddr(host); err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s names no miner", EnvAddr).Hint("the agent sets it for the process that steers a miner")
	}
	ports, err := ParsePorts(getenv(EnvPorts))
	if err != nil {
		return nil, err
	}
	family, v3 := strings.CutSuffix(getenv(EnvFamily), "/3")
	user, password, _ := strings.Cut(getenv(EnvLogin), ":")
	m := NewMiner(host, ports, Identity{Family: Family(family), V3: v3}, Login{user, password})
	if m.UUID = getenv(EnvUUID); getenv(EnvMemory) != "" {
		m.Memory = Memory(filepath.Dir(getenv(EnvMemory)))
	}
	return m, nil
}
