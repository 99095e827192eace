// Package liveness decides from a replica's checks whether it takes requests, still works or hangs. It is pure, so the
// shim and the simulator run the same rule.
package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Answer is the outcome of one HTTP request to a replica.
type Answer int

const (
	Absent Answer = iota // The replica does not listen on its port.
	Silent               // No answer came in time.
	Failed               // The answer is an error, or cannot be read.
	OK
)

// Sample is one reading of a replica's metrics.
type Sample struct {
	Load int64 // It is negative if the service names no load.
	// Progress holds the values that change while the engine works. Any change counts, as counters may reset.
	Progress []float64
	// CountsSteps says that a value changes during a request, and not only at its end. Only then is a standstill a fault.
	CountsSteps bool
}

// Clients is what the kernel knows of others' connections to a replica.
type Clients int

const (
	NoClients Clients = iota
	Connected         // The replica spoke last. An idle keep-alive connection and a stalled stream both look like this.
	Waiting           // A client has sent a request, and has got nothing since.
)

// Probe is the state of the node's own small request to the engine.
type Probe int

const (
	NotProbed    Probe = iota
	ProbeWaits         // The engine has not answered yet.
	ProbeRefused       // It did not reach the engine, and proves nothing.
	ProbePassed
)

// Check is one round of requests to a replica.
type Check struct {
	Ready, Metrics Answer
	Sample         Sample // It is valid if Metrics is OK.
	Clients        Clients
	Probe          Probe
	// Note describes the first answer that is not OK.
	Note string
}

const (
	// unreadyAfter is the number of failed checks in a row that take a replica off the list.
	unreadyAfter = 3
	// idleAfter is how long a replica counts as working after its last request. It bridges the gaps between requests.
	idleAfter = 15 * time.Second
	// probesPerTimeout gives a probe after 10 s of doubt by default, well before a stall takes the replica off the list.
	probesPerTimeout = 9
)

// Monitor follows one replica.
type Monitor struct {
	// StallTimeout is that of the service, or 0 for the default.
	StallTimeout time.Duration

	status    workload.ReplicaStatus
	checkedAt time.Duration
	served    bool // It has been ready.
	silent    bool // The newest check of readiness got no answer.
	failures  int

	last       *Sample
	loaded     bool          // It holds requests of clients, as far as is known.
	holds      bool          // It holds those, or the probe.
	judged     bool          // A standstill is a fault.
	probe      Probe         // This is the state at the last check.
	movedAt    time.Duration // Its load or progress last changed then.
	doubtFor   time.Duration // It may have held requests for so long since its last progress or probe.
	unanswered bool          // A request has reached the idle replica, and no progress has followed.
	stalledFor time.Duration // It has held requests for so long since its last progress.
	idleAt     time.Duration
	used       bool // It has made progress.
	arrivals   uint32
}

// Observe takes a check, at a time of a steady clock. It returns the replica's status without its port.
func (m *Monitor) Observe(c Check, now time.Duration) workload.ReplicaStatus {
	held := m.holds
	isFirst := m.last == nil                                      // The first sample may already count the work on its requests.
	probing := c.Probe.reachesEngine() || m.probe.reachesEngine() // The metrics may lag by a check.
	progressed := m.observeMetrics(c, probing, now) || c.Probe == ProbePassed
	m.judged = m.last != nil && m.last.CountsSteps && c.Metrics != Failed || c.Probe == ProbeWaits
	m.loaded = m.hasRequests(c)
	m.holds = m.loaded || c.Probe == ProbeWaits
	m.unanswered = !progressed && (m.unanswered || m.loaded && !held && !isFirst && c.Metrics == OK && (c.Sample.Load > 0 || c.Clients == Waiting))
	m.observeDoubt(c, progressed, now)
	switch {
	case progressed, !m.served, c.Ready == OK && (!m.judged || m.failures > 0 && !m.holds):
		m.stalledFor = 0
	case held && m.holds:
		m.stalledFor += now - m.checkedAt
	}
	if m.holds || progressed {
		m.idleAt = now + idleAfter
	}
	m.checkedAt, m.silent = now, c.Ready == Silent

	switch {
	case c.Ready == OK, m.silent && m.served && progressed:
		m.served, m.failures = true, 0
	case c.Ready == Absent:
		m.failures = unreadyAfter
	default:
		m.failures++
	}

	stalls := m.holds && m.judged && m.stalledFor >= m.timeout()/2
	status := workload.ReplicaStatus{Ready: m.served && m.failures < unreadyAfter && !stalls, Load: -1, Note: c.Note, Arrivals: m.arrivals}
	status.Served = m.served
	status.Working = m.served && !status.Ready && c.Ready != Absent && now < m.idleAt && m.stalledFor < m.timeout()
	status.Unproven = c.Metrics == Silent || m.judged && (m.unanswered || m.holds && !progressed)
	if c.Metrics == OK {
		status.Load = c.Sample.Load
		status.Unused = len(c.Sample.Progress) > 0 && !m.used && (!m.holds || probing)
		if m.judged && !m.loaded && now-m.movedAt >= m.timeout()/2 { // A stale load must not hold up a drain, or add replicas.
			status.Load = min(status.Load, 0)
		}
	}
	if stalls && c.Ready == OK {
		status.Note = fmt.Sprintf("has held requests without progress for over %s", workload.FormatSpan(m.timeout()/2))
	}
	m.status = status
	return status
}

func (p Probe) reachesEngine() bool { return p == ProbeWaits || p == ProbePassed }

// observeMetrics reports whether the replica has made progress. Work on a probe is no use by clients.
func (m *Monitor) observeMetrics(c Check, probing bool, now time.Duration) (progressed bool) {
	if c.Metrics != OK {
		return false
	}
	last := m.last
	m.last = &c.Sample
	progressed = last != nil && !slices.Equal(last.Progress, c.Sample.Progress)
	if last == nil || progressed || last.Load != c.Sample.Load {
		m.movedAt = now
	}
	if last != nil && !probing {
		m.used = m.used || progressed
		if c.Sample.Load > last.Load || progressed && last.Load == 0 { // A short request fits between two checks.
			m.arrivals++
		}
	}
	return progressed
}

// hasRequests weighs the engine's load against the connections. An engine may write its load only at a step, so a
// frozen one can show none, and an idle one that of cancelled requests.
func (m *Monitor) hasRequests(c Check) bool {
	switch {
	case c.Ready != OK && m.StallTimeout != 0: // An explicit timeout also covers an idle replica.
		return true
	case c.Metrics != OK:
		return c.Metrics == Silent && (m.loaded || c.Clients == Waiting)
	case c.Clients == NoClients && c.Ready == OK && c.Sample.CountsSteps:
		return false
	}
	return c.Sample.Load > 0 || c.Clients == Waiting
}

// observeDoubt adds up the time in which any sign of a request came without progress.
func (m *Monitor) observeDoubt(c Check, progressed bool, now time.Duration) {
	switch {
	case progressed, c.Probe != NotProbed, !m.served:
		m.doubtFor = 0
	case m.loaded, c.Clients != NoClients, c.Metrics == OK && c.Sample.Load > 0:
		m.doubtFor += now - m.checkedAt
	}
	m.probe = c.Probe
}

// WantsProbe reports whether a probe should be under way. An engine that makes progress or has no clients gets none.
func (m *Monitor) WantsProbe() bool {
	return m.probe == ProbeWaits || m.doubtFor >= m.timeout()/probesPerTimeout
}

func (m *Monitor) timeout() time.Duration {
	return cmp.Or(m.StallTimeout, workload.DefaultStallTimeout)
}

// Served reports whether the replica has ever been ready.
func (m *Monitor) Served() bool { return m.served }

// Hangs reports whether a replica that has served will finish no more requests.
func (m *Monitor) Hangs() bool {
	stalled := (m.judged || m.last != nil && m.last.CountsSteps) && m.stalledFor >= m.timeout()
	return m.served && !m.status.Ready && !m.status.Working && (m.silent || stalled)
}
