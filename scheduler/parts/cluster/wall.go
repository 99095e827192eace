package cluster

import (
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
)

// A server stamps its commands with its wall clock. The log's time decides which request ids are
// remembered, which tokens are valid and which hour an accrual falls into, and it never runs back.
// A server whose clock differs from the majority's therefore proposes and certifies nothing.

// WallLead is how far a server's wall clock may be off, in either direction.
const WallLead = 2 * time.Second

// nodeSkew is how far a node's clock may be off before it is an incident.
const nodeSkew = 5 * time.Second

const (
	// wallSettle is how long a clock must keep a new time before the majority can confirm it.
	wallSettle = 2 * time.Second
	// wallTrust is how long a lone server's clock must keep a new time if nobody can confirm it.
	wallTrust = 15 * time.Second
)

// reading is one look at this machine's clocks: wall is since 1970, steady is
// CLOCK_BOOTTIME, which nobody sets and which goes on while the machine is
// suspended.
type reading struct {
	wall, steady time.Duration
}

// origin is the wall time at which the steady clock began. It changes only if the wall clock is set.
func (r reading) origin() time.Duration { return r.wall - r.steady }

func readClocks() reading {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts) // cannot fail on Linux
	return reading{time.Duration(time.Now().UnixNano()), time.Duration(ts.Nano())}
}

// comparison holds the clocks of other machines, each less this server's.
type comparison struct {
	alone    bool // This server is the only voter.
	servers  map[string]time.Duration
	troubled map[string]bool // These servers take no commands.
	nodes    map[workload.NodeID]time.Duration
}

// majority returns the offset on which most clocks agree, this server's included. The servers decide
// among themselves. Nodes only break a tie, so that a hall without NTP cannot stop the servers.
func (c comparison) majority() (offset time.Duration, found bool) {
	clocks := slices.AppendSeq([]time.Duration{0}, maps.Values(c.servers))
	if offset, found = agreedOffset(clocks); found {
		return offset, true
	}
	return agreedOffset(slices.AppendSeq(clocks, maps.Values(c.nodes)))
}

// agreedOffset returns the median, if at least two clocks and more than half of all are near it. It
// sorts the clocks.
func agreedOffset(clocks []time.Duration) (time.Duration, bool) {
	slices.Sort(clocks)
	median, near := clocks[len(clocks)/2], 0
	for _, offset := range clocks {
		if (offset - median).Abs() <= WallLead {
			near++
		}
	}
	return median, near >= 2 && 2*near > len(clocks)
}

// leadOverWorkingServer returns how far this server's clock is ahead of the slowest server that takes commands.
func (c comparison) leadOverWorkingServer() (lead time.Duration) {
	for id, offset := range c.servers { // The result is a maximum, so order does not matter.
		if !c.troubled[id] {
			lead = max(lead, -offset)
		}
	}
	return lead
}

// wallJudge judges the wall clock of one server. It is pure.
type wallJudge struct {
	began     bool
	origin    time.Duration // A right clock has this origin.
	confirmed bool          // A majority has set origin.
	wrong     bool          // The clock differs from origin.
	wrongFrom time.Duration // It has done so since this steady time.

	last    comparison
	decided bool          // The last comparison found a majority.
	offset  time.Duration // It is the offset of that majority.
}

// judge returns by how much the wall clock is ahead, or behind if negative. It returns 0 for a
// clock that can be relied on.
func (j *wallJudge) judge(now reading) time.Duration {
	if !j.began {
		j.began, j.origin = true, now.origin()
	}
	lead := now.origin() - j.origin
	if lead.Abs() <= WallLead {
		j.wrong = false
		// Of two servers that have never seen a majority, the one ahead yields: its time could not be undone.
		if tie := j.last.leadOverWorkingServer(); !j.confirmed && tie > WallLead {
			return tie
		}
		return 0
	}
	if !j.wrong {
		j.wrong, j.wrongFrom = true, now.steady
	}
	if j.last.alone && !j.decided && (lead < 0 || now.steady-j.wrongFrom >= wallTrust) { // Somebody has set the clock right.
		j.origin, j.wrong = now.origin(), false
		return 0
	}
	return lead
}

// compare takes a comparison that was made at a reading.
func (j *wallJudge) compare(now reading, c comparison) {
	j.last = c
	j.offset, j.decided = c.majority()
	j.judge(now)
	switch {
	case !j.decided:
	case j.offset.Abs() > WallLead:
		j.origin, j.confirmed = now.origin()+j.offset, true
	case !j.wrong || now.steady-j.wrongFrom >= wallSettle:
		j.origin, j.confirmed = now.origin(), true
	}
}

// wallWatch holds the judgement for those who propose.
type wallWatch struct {
	read  func() reading // tests give their own
	mu    sync.Mutex
	judge wallJudge
}

// lead judges the clock as it is now.
func (w *wallWatch) lead() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.judge.judge(w.read())
}

// compare takes a comparison that began at a reading. It drops one during which the clock was set.
func (w *wallWatch) compare(began reading, c comparison) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now := w.read(); (now.origin() - began.origin()).Abs() <= WallLead {
		w.judge.compare(now, c)
	}
}

// settled reports whether a majority has judged the clock, or no other server could.
func (w *wallWatch) settled() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.judge.confirmed || w.judge.last.alone
}

// trouble describes a wrong clock. It is nil while the clock is right.
func (w *wallWatch) trouble() error { return clockError(w.lead()) }

// refusal is why nothing may be proposed or certified here. A lone server goes on with a clock that
// is behind: that moves no time, and nobody else could take people's orders.
func (w *wallWatch) refusal() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	lead := w.judge.judge(w.read())
	if lead < 0 && w.judge.last.alone {
		return nil
	}
	return clockError(lead)
}

// serverLead returns how far another server's clock is ahead of the majority's, or 0 if it is right or unknown.
func (w *wallWatch) serverLead(id string) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	offset, known := w.judge.last.servers[id]
	if lead := offset - w.judge.offset; known && w.judge.decided && lead.Abs() > WallLead {
		return lead
	}
	return 0
}

// wrongNodes returns the nodes whose clocks are off, each with its difference from the right time.
func (w *wallWatch) wrongNodes() map[workload.NodeID]time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	right := time.Duration(0)
	if w.judge.decided {
		right = w.judge.offset
	}
	wrong := map[workload.NodeID]time.Duration{}
	for id, offset := range w.judge.last.nodes { // The result is a map, so order does not matter.
		if (offset - right).Abs() > nodeSkew {
			wrong[id] = offset - right
		}
	}
	return wrong
}

// clockError describes a clock that is ahead by lead, or behind if lead is negative. It is nil for 0.
func clockError(lead time.Duration) error {
	if lead == 0 {
		return nil
	}
	way := "ahead"
	if lead < 0 {
		way = "behind"
	}
	return workload.Errorf(workload.Unavailable, "the clock of this server is %s %s", lead.Abs().Round(time.Second), way).
		Hint("set the clock and repair NTP on that machine; the server then resumes")
}
