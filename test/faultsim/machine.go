package faultsim

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/workload"
)

// mode is what a machine really does, in hashes a second and watts.
type mode struct{ rate, watts float64 }

// model is the truth about a kind of hardware, whatever a DeviceProfile says.
type model struct {
	name        workload.ModelName
	kind        workload.DeviceKind
	modes       map[string]mode // The key is the algorithm.
	idle, train float64
	// minLimit is the lowest power limit that its driver takes, in watts. With 0, the driver names no range.
	minLimit int64
	// speed multiplies what a job pays. 0 stands for 1.
	speed float64
	// A machine hashes nothing until warmUp after its start, and at tuningPace until tuned; by default at 86 %.
	warmUp, tuned time.Duration
	tuningPace    float64
	// resumes says that it needs no new start when its pool returns, and unmetered that it reports no draw.
	resumes, unmetered bool
	// bootsWithoutPool says that it reports no pool while it warms up, and terse that it never does.
	bootsWithoutPool, terse bool
	// foundHashing says that its first seconds under Sluice still show the work for its former pool.
	foundHashing bool
	// practice marks a device of the demo, which Sluice books by its profile.
	practice bool
	precise  bool // Its samples have little noise.
}

// configtest.Market has true profiles of g1, g2 and a1, and none of the others.
var (
	g1 = model{name: "g1", kind: workload.GPU, idle: 20, train: 300, warmUp: 10 * time.Second,
		modes: map[string]mode{"kheavyhash": {1e9, 200}, "kawpow": {40e6, 250}}}
	g2 = model{name: "g2", kind: workload.GPU, idle: 30, train: 500, speed: 2, warmUp: 10 * time.Second,
		modes: map[string]mode{"kheavyhash": {2e9, 350}}}
	g3 = model{name: "g3", kind: workload.GPU, idle: 25, train: 320, speed: 1.28, warmUp: 10 * time.Second, tuned: 30 * time.Second,
		modes: map[string]mode{"kheavyhash": {0.9e9, 220}, "kawpow": {62e6, 280}}}
	a1 = model{name: "a1", kind: workload.ASIC, idle: 20, warmUp: time.Minute, bootsWithoutPool: true,
		modes: map[string]mode{"sha256d": {100e12, 3000}}}
	a2 = model{name: "a2", kind: workload.ASIC, idle: 30, warmUp: 3 * time.Minute,
		modes: map[string]mode{"sha256d": {140e12, 3200}}}
)

func (m model) times(n int) []model { return slices.Repeat([]model{m}, n) }

// simulated returns the model as the demo has it.
func (m model) simulated() model {
	m.practice, m.warmUp, m.tuned = true, 0, 0
	return m
}

// most returns the highest draw.
func (m model) most() float64 {
	watts := m.train
	for _, mode := range m.modes { // The order does not matter for a maximum.
		watts = max(watts, mode.watts)
	}
	return watts
}

// machine is one device. It counts in floats, and calls nothing of market, state or ledger.
type machine struct {
	model
	n      *node
	device workload.Device
	// With a weak board, a machine has 60 % of its rate at 85 % of its draw. An offline one reaches no pool.
	weak, unplugged, offline bool
	// A hung machine hashes nothing until its next start. Without a board, it has two thirds of its rate.
	hung, lacksBoard bool
	// The firmware keeps the boards of a machine off while it lacks a fan.
	lacksFan bool
	// A machine that crawls has a twentieth of its rate at full draw, until its next start.
	crawls bool
	// level is the share of its rate and draw that its power mode gives. 0 is the normal mode, of which it says nothing.
	level float64
	// namesMode says that it reports a low mode by its name, and not by its rate.
	namesMode bool
	// A hot one lacks cooling, and an unheard one works on without answering its agent.
	hot, unheard bool
	// A warm one stays between the limit of an incident and that of a stop. A limping one hashes on without one of its fans.
	warm, limping bool
	// A baked one is hot without any work of its own. The guest that has borrowed a spare one runs nothing on it.
	baked, spare     bool
	rented           bool          // Somebody else uses it.
	allocated        float64       // Its owner's work draws so many watts.
	cleanup, cleanAt time.Duration // The driver needs this long to free a job's memory, and is done then.
	// firmware is nil unless the machine mines without a process of Sluice's.
	firmware *firmware
	starts   int
	answered time.Duration // It last answered its agent then.
	verdict  workload.Verdict
	// refuses is what the machine answers its miner, which then exits.
	refuses workload.Refusal
	// settings holds the power caps that the GPU's driver has refused.
	settings health.Refusals
	// driver is nil unless a scenario injects faults there.
	driver *driverFaults

	proc    *proc // It is the last process that started on the device.
	started time.Duration
	shares  int64
}

func newMachine(n *node, slot int, m model) *machine {
	id := workload.NewDeviceID(n.id, slot)
	d := workload.Device{ID: id, UUID: string(id), Kind: m.kind, Model: m.name, Memory: 24 << 30, Health: workload.Healthy}
	switch {
	case m.practice:
		d.Driver, d.Sim, d.UUID = "sim", true, "sim-"+d.UUID
	case m.kind == workload.ASIC:
		d.Driver, d.Algorithm = "netminer", "sha256d"
	default:
		d.Driver, d.PowerLimit = "nvml", workload.BoardWatts(m.most())
		if m.minLimit > 0 {
			d.PowerRange = workload.PowerRange{Min: m.minLimit, Max: int64(m.most())}
		}
	}
	return &machine{model: m, n: n, device: d}
}

func (m *machine) busy() bool { return m.proc != nil && m.proc.stillThere() }

func (m *machine) trains() bool { return m.busy() && m.proc.run.Train != nil }

// order returns the order by which the machine mines, or nil.
func (m *machine) order() *workload.MineOrder {
	if m.firmware != nil {
		return m.activeSlot()
	}
	if !m.busy() {
		return nil
	}
	return m.proc.run.Mine
}

// steady returns what the machine does on an algorithm once it is warm.
func (m *machine) steady(algorithm string) mode {
	now := m.modes[algorithm]
	if m.level > 0 {
		now = mode{now.rate * m.level, now.watts * m.level * max(m.level, 1)} // An overclock needs more voltage too.
	}
	if m.crawls {
		return mode{now.rate / 20, now.watts}
	}
	if m.lacksBoard {
		return mode{now.rate * 2 / 3, now.watts * 0.7}
	}
	if m.weak {
		return mode{now.rate * 0.6, now.watts * 0.85}
	}
	return now
}

// starves reports whether the machine mines without getting work.
func (m *machine) starves() bool {
	order := m.order()
	if order == nil {
		return false
	}
	return !m.n.w.givesWork(order) || m.offline
}

func (m *machine) warming() bool { return m.order() != nil && m.n.w.now-m.started < m.warmUp }

// jobLimit returns the power limit that the node has set for the machine's job, or 0.
func (m *machine) jobLimit() float64 {
	order := m.n.metas[m.proc.run.ID].Train
	switch {
	case order == nil:
		return 0
	case order.DeviceCaps != nil:
		return float64(order.DeviceCaps[m.device.ID])
	}
	return float64(order.PowerCap)
}

// does returns what the machine does now.
func (m *machine) does() mode {
	order := m.order()
	switch {
	case m.n.off || m.unplugged:
		return mode{}
	case m.allocated > 0:
		return mode{0, m.allocated}
	case m.trains():
		return mode{0, min(m.train, cmp.Or(m.jobLimit(), m.train))}
	case order == nil:
		return mode{0, m.idle}
	case m.hung && m.kind == workload.GPU:
		return mode{0, m.idle}
	case m.starves(), m.hung, m.lacksFan, m.tripped():
		return mode{0, 4 * m.idle}
	case m.warming():
		return mode{0, m.steady(order.Algorithm).watts / 2}
	}
	now := m.steady(order.Algorithm)
	now.rate *= m.n.w.programs[order.Miner].speed
	if m.n.w.now-m.started < m.tuned {
		now.rate *= cmp.Or(m.tuningPace, 0.86)
	}
	return now
}

// sample returns what driver and miner say, with their noise.
func (m *machine) sample() workload.Sample {
	s := workload.UnknownSample(m.device.ID, m.n.read().Wall)
	if m.silent() {
		return s
	}
	now := m.does()
	if m.foundHashing && m.order() != nil {
		m.foundHashing = m.proc == nil || m.n.w.now-m.proc.began < 6*time.Second // Without work, started moves on.
		now = m.steady(m.order().Algorithm)
	}
	if !m.practice {
		now.rate *= m.n.w.scatter(m.rateNoise())
		now.watts *= m.n.w.scatter(m.drawNoise())
	}
	if now.rate > 0 {
		m.shares++
	}
	s.Hashrate, s.Watts, s.Accepted = int64(now.rate*1000), workload.BoardWatts(math.Round(now.watts)), m.shares
	s.Utilisation = valueIf(m.busy(), workload.One, 0)
	s.NoPool = !m.terse && (m.starves() || m.warming() && m.bootsWithoutPool)
	if order := m.order(); order != nil && m.firmware == nil && len(order.Endpoints) > 0 && !m.n.oldAgent {
		s.Endpoint = workload.HostPort(order.Endpoints[0])
	}
	if m.n.supervised {
		m.addDetails(&s)
	}
	return s
}

func (m *machine) silent() bool { return m.unplugged || m.unheard }

// restart begins the machine's start anew.
func (m *machine) restart() {
	m.started, m.shares, m.hung = m.n.w.now, 0, false
	m.crawls = false
	m.starts++
}
