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
	Load int64
	// Progress holds the values that change while the engine works. Any change counts, as counters may reset.
	Progress []float64
	// CountsSteps says that a value changes during a request, and not only at its end. Only then is a standstill a fault.
	CountsSteps bool
}

// Check is one round of requests to a replica.
type Check struct {
	Ready, Metrics Answer
	Sample         Sample // It is valid if Metrics is OK.
	// Clients says that others have connections to the replica. They stand in for the load while the metrics are silent.
	Clients bool
	// Note describes the first answer that is not OK.
	Note string
}

const (
	// unreadyAfter is the number of failed checks in a row that take a replica off the list.
	unreadyAfter = 3
	// idleAfter is how long a replica counts as working after its last request. It bridges the gaps between requests.
	idleAfter = 15 * time.Second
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
	holds      bool          // It holds requests, as far as is known.
	unanswered bool          // A request has reached the idle replica, and no progress has followed.
	stalledFor time.Duration // It has held requests for so long since its last progress.
	idleAt     time.Duration
	used       bool // It has made progress.
	arrivals   uint32
}

// Observe takes a check, at a time of a steady clock. It returns the replica's status without its port.
func (m *Monitor) Observe(c Check, now time.Duration) workload.ReplicaStatus {
	held := m.holds
	progressed := m.observeMetrics(c)
	countsSteps := m.last != nil && m.last.CountsSteps && c.Metrics != Failed
	if c.Ready != OK && m.StallTimeout != 0 { // An explicit timeout also covers an idle replica.
		m.holds = true
	}
	switch {
	case progressed, !m.served, c.Ready == OK && (!countsSteps || m.failures > 0 && !m.holds):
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

	stalls := m.holds && countsSteps && m.stalledFor >= m.timeout()/2
	status := workload.ReplicaStatus{Ready: m.served && m.failures < unreadyAfter && !stalls, Load: -1, Note: c.Note, Arrivals: m.arrivals}
	status.Working = m.served && !status.Ready && c.Ready != Absent && now < m.idleAt && m.stalledFor < m.timeout()
	status.Unproven = c.Metrics == Silent || countsSteps && (m.unanswered || m.holds && !progressed)
	if c.Metrics == OK {
		status.Load = c.Sample.Load
		status.Unused = len(c.Sample.Progress) > 0 && !m.used && !m.holds
	}
	if stalls && c.Ready == OK {
		status.Note = fmt.Sprintf("has held requests without progress for over %s", workload.FormatSpan(m.timeout()/2))
	}
	m.status = status
	return status
}

// observeMetrics notes whether the replica holds requests, and reports whether it has made progress.
func (m *Monitor) observeMetrics(c Check) (progressed bool) {
	if c.Metrics != OK {
		m.holds = c.Metrics == Silent && (m.holds || c.Clients)
		return false
	}
	m.holds = c.Sample.Load > 0
	if m.last != nil {
		progressed = !slices.Equal(m.last.Progress, c.Sample.Progress)
		m.unanswered = !progressed && (m.unanswered || m.holds && m.last.Load == 0)
		m.used = m.used || progressed
		if c.Sample.Load > m.last.Load || progressed && m.last.Load == 0 { // A short request fits between two checks.
			m.arrivals++
		}
	}
	m.last = &c.Sample
	return progressed
}

func (m *Monitor) timeout() time.Duration {
	return cmp.Or(m.StallTimeout, workload.DefaultStallTimeout)
}

// Served reports whether the replica has ever been ready.
func (m *Monitor) Served() bool { return m.served }

// Hangs reports whether a replica that has served will finish no more requests.
func (m *Monitor) Hangs() bool {
	stalled := m.last != nil && m.last.CountsSteps && m.stalledFor >= m.timeout()
	return m.served && !m.status.Ready && !m.status.Working && (m.silent || stalled)
}
