package cluster

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/scheduler/replica"
	"github.com/sluice-project/sluice/workload"
)

// A leader stamps what it proposes with its wall clock: the log's time decides
// which request ids are remembered, which tokens are good, which hour an accrual
// falls into, and it never runs back. A clock that ran away would carry the log
// with it, so a leader whose clock leads that of the others, or its own steady
// clock, proposes nothing and hands leadership over.

// WallLead is how far a wall clock may lead.
const WallLead = 2 * time.Second

// nodeSkew is how far a node's clock may be off before it is an incident.
const nodeSkew = 5 * time.Second

// wallEvery is how often clocks are compared, wallTrust how long a jump must have
// stood on a server that has nobody to compare itself with: somebody has set its
// clock right.
const (
	wallEvery = time.Second
	wallTrust = 15 * time.Second
)

// reading is one look at this machine's clocks: wall is since 1970, steady is
// CLOCK_BOOTTIME, which nobody sets and which goes on while the machine is
// suspended.
type reading struct {
	wall, steady time.Duration
}

func readClocks() reading {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts) // cannot fail on Linux
	return reading{time.Duration(time.Now().UnixNano()), time.Duration(ts.Nano())}
}

// wallJudge judges the wall clock of one server. It is pure.
type wallJudge struct {
	began   bool
	base    reading       // wall and steady agreed then
	odd     bool          // the wall clock leads the steady one
	oddFrom time.Duration // steady, since when
}

// judge returns by how much the wall clock leads; 0 where it can be relied on.
// others are the wall clocks of voters and agents less this one's, in order.
func (j *wallJudge) judge(now reading, others []time.Duration) time.Duration {
	if !j.began {
		j.began, j.base = true, now
	}
	lead := time.Duration(0)
	if len(others) > 0 {
		lead = max(0, -others[len(others)/2])
	}
	if lead > WallLead {
		return lead
	}
	jump := (now.wall - j.base.wall) - (now.steady - j.base.steady)
	if jump <= WallLead {
		if jump < 0 { // set back: what it gains on that counts
			j.base = now
		}
		j.odd = false
		return 0
	}
	if !j.odd {
		j.odd, j.oddFrom = true, now.steady
	}
	// Others who show the same time, or long enough without any, mean that the
	// clock was wrong before and was set right.
	if len(others) > 0 && now.steady-j.oddFrom >= 2*wallEvery || now.steady-j.oddFrom >= wallTrust {
		j.base, j.odd = now, false
		return 0
	}
	return jump
}

// wallWatch holds the judgement for those who propose.
type wallWatch struct {
	read  func() reading                                    // tests give their own
	nodes atomic.Pointer[map[workload.NodeID]time.Duration] // whose clocks are off by more than nodeSkew
	mu    sync.Mutex
	judge wallJudge
	lead  time.Duration
	seen  []time.Duration // the others' clocks at the last comparison, in order
}

// look judges the clock as it is now.
func (w *wallWatch) look() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lead = w.judge.judge(w.read(), w.seen)
	return w.lead
}

// leads is the last judgement.
func (w *wallWatch) leads() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lead
}

// heard notes the clocks of others, as differences from this one's. It sorts them.
func (w *wallWatch) heard(others []time.Duration) {
	slices.Sort(others)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen = others
}

// trouble is why nothing may be proposed from here; nil while the clock is good.
func (w *wallWatch) trouble() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.lead == 0 {
		return nil
	}
	return workload.Errorf(workload.Unavailable, "the clock of this server leads by %s: it takes no commands", w.lead.Round(100*time.Millisecond)).
		Hint("set the clock and repair NTP on that machine; the server then resumes")
}

// watchWall compares clocks while this server leads.
func (s *Service) watchWall(ctx context.Context) error {
	tick := time.NewTicker(wallEvery)
	defer tick.Stop()
	for round := 0; ; round++ {
		if round%5 == 0 || s.wall.trouble() != nil {
			s.wall.heard(s.otherClocks(ctx))
		}
		if lead := s.wall.look(); lead > 0 && s.replica.IsLeader() {
			err := s.wall.trouble()
			s.Logger.Error("the wall clock ran away; handing leadership over", "server", s.Self, "lead", lead, "next", workload.NextOf(err))
			if s.voters() > 1 {
				if err := s.replica.Transfer(ctx, ""); err != nil {
					s.Logger.Warn("leadership was not handed over", "err", err)
				}
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

func (s *Service) voters() (n int) {
	for _, m := range s.replica.Servers() {
		if m.Voter {
			n++
		}
	}
	return n
}

// otherClocks asks the other voters, and takes what agents said with their
// heartbeats.
func (s *Service) otherClocks(ctx context.Context) []time.Duration {
	members := slices.DeleteFunc(s.replica.Servers(), func(m replica.Server) bool { return !m.Voter || m.ID == s.Self })
	out := make([]time.Duration, len(members))
	known := make([]bool, len(members))
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() {
			if d, took, middle := s.describeTimed(ctx, m); d != nil && took < WallLead/2 {
				out[i], known[i] = time.Duration(d.WallMs-int64(middle))*time.Millisecond, true
			}
		})
	}
	all.Wait()
	nodes := s.parts.Nodes.Clocks()
	clocks := slices.Collect(maps.Values(nodes)) // heard sorts them
	maps.DeleteFunc(nodes, func(_ workload.NodeID, off time.Duration) bool { return off.Abs() <= nodeSkew })
	s.wall.nodes.Store(&nodes)
	if len(clocks) == 1 && !slices.Contains(known, true) { // one node's word against the server's stops nothing
		clocks = nil
	}
	for i := range members {
		if known[i] {
			clocks = append(clocks, out[i])
		}
	}
	return clocks
}
