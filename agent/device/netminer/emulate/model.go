package emulate

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/agent/device/startup"
	"github.com/sluice-project/sluice/workload"
)

// Model is a device whose figures follow its settings. Its fields may be
// changed only before it is served; afterwards through its methods.
type Model struct {
	Kind     parse.Family
	Version3 bool // a Whatsminer of API 3
	Name     string
	Seat     string // tells devices of one name apart
	Login    control.Login
	Rated    int64         // GH/s at full power
	Watts    int64         // at full power
	Idle     int64         // watts asleep
	Delay    time.Duration // until an order takes effect
	Slow     time.Duration // until an order is answered, which is carried out at once
	// Startup follows each wake and each change of pools. The device draws its full power meanwhile.
	Startup startup.Phases
	// DevFee is the firmware's share of the hashrate. The device reports it, but the pool does not get it.
	DevFee workload.PPM
	// Stubborn devices take orders, hold the settings, and go on as before.
	Stubborn bool
	// Forgetful devices answer an order with success and hold nothing.
	Forgetful bool
	Low       bool   // an Antminer at low power
	High      bool   // an Antminer in its high-energy mode
	Release   string // of AxeOS
	Dialect   Dialect
	Suffix    string // an Antminer with bitmain-user-ip-cat appends it to each user
	// Unnamed devices do not tell their MAC; it may be changed at any time.
	Unnamed atomic.Bool
	// A Weak device hashes a third of its rate at its full draw. One with OnSpare works for its second slot.
	Weak, OnSpare atomic.Bool
	Now           func() time.Time

	mu      sync.Mutex
	asleep  bool
	level   int64  // an Antminer had this percentage of its power when it was told to sleep, and keeps that until it does
	stopped string // the code of the fault for which the firmware has stopped it
	pools   []control.PoolSetting
	staged  []control.PoolSetting // what counts after a restart
	first   int                   // the pool that is preferred
	session atomic.Int64          // of LuxOS: when it was last used, 0 where there is none
	light   atomic.Bool           // of Vnish
	tokens  []v2Token             // These are the tokens that a Whatsminer of API 2 has issued.
	target  int64
	since   time.Time   // of the newest change
	told    []time.Time // of every order, heeded or not
	was     setting     // what it did before
	started time.Time
	resumed time.Time     // This is when the newest Startup began.
	worked  time.Duration // until counted
	counted time.Time
	Orders  []string // every order that came, for tests
}

type setting struct {
	asleep bool
	target int64
}

// NewModel makes a device of a family with figures of a usual model.
func NewModel(family parse.Family, v3 bool) (*Model, error) {
	m := &Model{Kind: family, Version3: v3, Idle: 60, Login: control.Login{User: "root", Password: "root"}, Now: time.Now,
		pools: []control.PoolSetting{{URL: "stratum+tcp://old.example:3333", User: "somebody.1", Password: "old"}}}
	switch family {
	case parse.Antminer:
		m.Name, m.Rated, m.Watts = "Antminer S19 Pro", 110_000, 3250
	case parse.Whatsminer:
		m.Name, m.Rated, m.Watts = "M30S++", 112_000, 3472
		m.Login = control.Login{User: "super", Password: "secret"}
	case parse.Braiins:
		m.Name, m.Rated, m.Watts = "Antminer S19j Pro", 104_000, 3068
	case parse.AxeOS:
		m.Name, m.Rated, m.Watts, m.Idle = "Gamma", 1_071, 18, 2
		m.Login, m.Release = control.Login{}, "2.15.0"
	case parse.LuxOS:
		m.Name, m.Rated, m.Watts = "Antminer S21", 200_000, 3500
	case parse.Vnish:
		m.Name, m.Rated, m.Watts = "Antminer S19j Pro", 104_000, 3060
	case parse.Avalon:
		m.Name, m.Rated, m.Watts = "Avalon 1566", 185_000, 3420
		m.Login = control.Login{User: "admin", Password: "secret"}
	case parse.EPIC:
		m.Name, m.Rated, m.Watts = "Antminer S19 XP", 140_000, 3010
	default:
		return nil, workload.Errorf(workload.Invalid, "cannot emulate miner family %q; use antminer, whatsminer, braiins, axeos, luxos, vnish, avalon or epic", family)
	}
	m.target = m.Watts
	m.started = m.Now().Add(-time.Hour)
	return m, nil
}

// Family implements Miner.
func (m *Model) Family() parse.Family { return m.Kind }

// order notes an order and carries it out.
func (m *Model) order(text string, change func()) {
	defer time.Sleep(m.Slow)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Orders, m.told = append(m.Orders, text), append(m.told, m.Now())
	if m.Forgetful {
		return
	}
	asleep, target := m.effect()
	last, pools, first := m.asleep, slices.Clone(m.pools), m.first
	change()
	m.stopped = ""
	switch {
	case m.Stubborn:
	case last && !m.asleep:
		m.resumed = m.Now().Add(m.Delay)
	case first != m.first || !slices.Equal(pools, m.pools):
		m.resumed = m.Now()
	}
	if m.asleep == last && m.asleep != asleep {
		return // it is on its way there
	}
	m.was.asleep, m.was.target = asleep, target
	m.since = m.Now()
}

// note lists an order that changes no setting.
func (m *Model) note(text string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Orders, m.told = append(m.Orders, text), append(m.told, m.Now())
}

// effect is what the device does now; m.mu is held.
func (m *Model) effect() (asleep bool, target int64) {
	if !m.since.IsZero() && (m.Stubborn || m.Now().Sub(m.since) < m.Delay) {
		return m.was.asleep, m.was.target
	}
	return m.asleep, m.target
}

// state is what the device shows.
type state struct {
	asleep  bool // by its settings
	ghs     int64
	watts   int64
	target  int64
	elapsed int64
	shares  int64 // accepted
	pools   []control.PoolSetting
	first   int

	low, high bool
	stopped   string
	running   bool // The device is at its pool, though it may not hash yet.
}

// phase picks a firmware's word for what the device does.
func (s state) phase(stopped, starting, mining string) string {
	switch {
	case s.ghs > 0:
		return mining
	case s.running:
		return starting
	}
	return stopped
}

// shareEvery is how often a model has a share accepted while it hashes.
const shareEvery = 10 * time.Second

func (m *Model) state() state {
	m.mu.Lock()
	defer m.mu.Unlock()
	asleep, target := m.effect()
	s := state{asleep: m.asleep, watts: m.Idle, target: m.target, elapsed: int64(m.Now().Sub(m.started) / time.Second), pools: append([]control.PoolSetting(nil), m.pools...), first: m.first}
	now := m.Now()
	pace := m.Startup.Pace(now.Sub(m.resumed))
	if !asleep && !m.counted.IsZero() {
		m.worked += time.Duration(m.lessFee(pace.Of(int64(now.Sub(m.counted)), workload.Down)))
	}
	m.counted, s.shares = now, 7+int64(m.worked/shareEvery)
	if !asleep {
		s.running = true
		s.watts = min(target, m.Watts)
		s.watts = s.watts * m.percent() / 100
		s.ghs = pace.Of(m.Rated*s.watts/m.Watts, workload.Down)
	}
	if len(s.pools) == 0 {
		s.ghs = 0
	}
	if m.Weak.Load() {
		s.ghs /= 3
	}
	if m.OnSpare.Load() && len(s.pools) > 1 {
		s.first = 1
	}
	s.low, s.high, s.stopped = m.Low, m.High, m.stopped
	return s
}

// percent returns the share of its power and rate that an Antminer's mode gives. The caller holds m.mu.
func (m *Model) percent() int64 {
	switch {
	case m.Low:
		return 80
	case m.High:
		return 120
	case m.asleep && m.level > 0:
		return m.level
	}
	return 100
}

// Trip stops the device as its firmware does for a fault. The code is an Avalon's SoftOFF, or a Whatsminer's error. Any
// order clears it.
func (m *Model) Trip(code string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.asleep, m.since, m.stopped = true, time.Time{}, code
}

// Seen returns what the device holds and does: for tests and the table of
// `sluice agent emulate miner`.
func (m *Model) Seen() (asleep bool, pools []control.PoolSetting, watts, ghs int64) {
	s := m.state()
	return s.asleep, s.pools, s.watts, s.ghs
}

// Delivered returns the hashrate that the device's pool gets, in GH/s.
func (m *Model) Delivered() int64 { return m.lessFee(m.state().ghs) }

func (m *Model) lessFee(work int64) int64 { return work - m.DevFee.Of(work, workload.Down) }

// Ordered lists the orders that came.
func (m *Model) Ordered() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]string(nil), m.Orders...)
}

// Told is when the first order after a moment came; false where none did.
func (m *Model) Told(after time.Time) (time.Time, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, at := range m.told {
		if at.After(after) {
			return at, true
		}
	}
	return time.Time{}, false
}

// Rouse wakes the device as its own button does, at once.
func (m *Model) Rouse() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.asleep {
		m.resumed = m.Now()
	}
	m.asleep, m.since = false, time.Time{}
}

// Lull puts the device to sleep as a person at its page would.
func (m *Model) Lull() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.asleep, m.since, m.Low, m.High = true, time.Time{}, false, false // sleep is a mode of Antminers
}

// Meddle sets pools as a person at the device would.
func (m *Model) Meddle(pools ...control.PoolSetting) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pools, m.resumed = pools, m.Now()
}

// mac is the address of a device that does not answer by HTTP.
func (m *Model) mac() string {
	if m.Unnamed.Load() {
		return ""
	}
	return mac(m.Name + m.Seat)
}

// UUID is what an agent calls the device.
func (m *Model) UUID() string { return "asic-" + strings.ReplaceAll(mac(m.Name+m.Seat), ":", "") }

// macAt is the address of a device that may have none by its seat.
func (m *Model) macAt(host string) string {
	if m.Seat != "" {
		return mac(m.Name + m.Seat)
	}
	return mac(host)
}

// mac is made from a name, in the range for local use.
func mac(name string) string {
	h := fnv.New32a()
	h.Write([]byte(name))
	n := h.Sum32()
	return fmt.Sprintf("02:00:%02x:%02x:%02x:%02x", n>>24, n>>16&255, n>>8&255, n&255)
}
