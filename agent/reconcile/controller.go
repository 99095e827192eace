package reconcile

import (
	"math"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Memory is what an agent keeps on disk beside its plan as signed and the facts of
// its devices.
type Memory struct {
	Durable Durable `json:"durable"`
	// Journal holds the reports that no leader has acknowledged.
	Journal []Report `json:"journal,omitempty"`
	Clock   Clock    `json:"market,omitzero"`
}

// Controller is the agent's side of the conversation with its leader: journal, session
// and clocks around the reconciler. It is a function of its arguments alone. The
// agent gives it real messages, disks and clocks, test/faultsim drawn ones.
//
// A Controller belongs to one agent process. Effects that it returns are to be executed
// in order; when a Persist cannot be, what follows it must not be, except that leases
// are cut short.
type Controller struct {
	Memory
	State State
	// Dirty: Memory differs from the disk in something that can wait a second.
	Dirty bool

	session *Session
	boot    workload.BootID
	loaded  uint64 // newest report that the disk held when this process began
}

// Session is one conversation with one leader.
type Session struct {
	Hello  time.Duration // boot clock when Hello was sent
	heard  time.Duration // boot clock at the last message from the leader
	up     bool          // welcomed
	obeyed bool          // a plan of this session is in force
	posted uint64        // newest report sent in it
	beats  uint64
	sent   map[uint64]time.Duration // heartbeats that were not acknowledged
}

// NewController serves an agent process that has just begun. plan is the newest
// plan obeyed before, or nil. Restarted must be its first event.
func NewController(node workload.NodeID, boot workload.BootID, memory Memory, plan *workload.NodePlan) *Controller {
	memory.Journal = slices.Clone(memory.Journal)
	return &Controller{Memory: memory, State: New(node, memory.Durable, plan), boot: boot, loaded: memory.Durable.Seq}
}

// Now of all clocks.
func (c *Controller) Now(r Reading) Now { return c.Clock.now(r) }

// Apply steps the reconciler and keeps what it reports.
func (c *Controller) Apply(e Event, r Reading) []Effect {
	if clock := c.Clock.carried(r); clock != c.Clock {
		c.Clock, c.Dirty = clock, true
	}
	if clock, set := c.Clock.follow(r); set {
		c.Clock, c.Dirty = clock, true
	}
	var effects []Effect
	c.State, effects = Step(c.State, e, c.Now(r))
	for _, e := range effects {
		switch e := e.(type) {
		case Persist:
			c.Durable = e.Durable
		case Emit:
			c.Journal = trim(append(c.Journal, e.Report))
		}
	}
	return effects
}

// Open begins a session: Hello is about to be sent.
func (c *Controller) Open(boot time.Duration) *Session {
	c.session = &Session{Hello: boot, heard: boot, sent: map[uint64]time.Duration{}}
	return c.session
}

// Close ends the session.
func (c *Controller) Close() { c.session = nil }

// Up reports whether a leader has welcomed this agent and may be spoken to.
func (c *Controller) Up() bool { return c.session != nil && c.session.up }

// Beat numbers the next heartbeat. It reports false, and nothing is to be sent,
// when the leader has said nothing for longer than silence: the session is over.
func (c *Controller) Beat(boot, silence time.Duration) (seq uint64, ok bool) {
	s := c.session
	if boot-s.heard > silence {
		return 0, false
	}
	s.beats++
	s.sent[s.beats] = boot
	delete(s.sent, s.beats-64)
	return s.beats, true
}

// Heard notes that a message of the session's leader has come.
func (c *Controller) Heard(boot time.Duration) { c.session.heard = boot }

// Welcomed takes the leader's welcome: its clocks, and the newest report that it
// knows of this node. It reports whether the numbers of reports have changed, so
// that Memory must be on disk before more is sent.
func (c *Controller) Welcomed(last uint64, market, real workload.Instant, speed int64, r Reading) (renumbered bool) {
	// The leader spoke at some time since Hello; a message may have lain about for
	// long while this process was stopped.
	c.Clock, c.Dirty = word(r, c.session.Hello, market, real, speed), true
	renumbered = c.renumber(last)
	c.Taken(last)
	c.session.up = true
	return renumbered
}

// renumber gives the reports of this process numbers that the leader has not
// seen. It knows later ones than the disk held when this process began if that
// was older than what had been sent: a save that failed, or a previous
// generation. Reports under those numbers would be taken for repeats.
func (c *Controller) renumber(last uint64) bool {
	from := c.loaded
	c.loaded = math.MaxUint64 // from here on the leader knows only what we sent
	if last <= from {
		return false
	}
	c.Journal = slices.Clone(c.Journal)
	for i := range c.Journal {
		if r := &c.Journal[i]; r.Seq > from {
			r.Seq += last - from
		}
	}
	c.State.Seq += last - from
	c.Durable.Seq = c.State.Seq
	return true
}

// Planned obeys a plan whose signature has been verified. It returns nil, and
// false, for one that is older than the plan in force or has expired.
func (c *Controller) Planned(p *workload.NodePlan, r Reading) ([]Effect, bool) {
	if p.Serial < c.State.Serial || c.Now(r).Real >= p.ExpiresAt {
		return nil, false
	}
	c.session.obeyed = true
	// The leader had certainly seen our Hello when it sent the plan.
	return c.Apply(PlanReceived{Plan: p, Heard: c.session.Hello}, r), true
}

// Acked takes the acknowledgement of a heartbeat, with the leader's clocks where
// it told them. One that is unknown, or of a session without a plan of its own,
// gives no lease new life: this leader may have overtaken the plan of before.
func (c *Controller) Acked(seq uint64, market, real workload.Instant, r Reading) []Effect {
	at, ok := c.session.sent[seq]
	if !ok {
		return nil
	}
	delete(c.session.sent, seq)
	if market != 0 {
		c.Clock = c.Clock.surer(word(r, at, market, real, c.Clock.Speed), r)
	}
	if !c.session.obeyed {
		return nil
	}
	return c.Apply(HeartbeatAcked{SentAt: at}, r)
}

// Taken forgets reports that the leader has committed.
func (c *Controller) Taken(through uint64) {
	n := 0
	for n < len(c.Journal) && c.Journal[n].Seq <= through {
		n++
	}
	if n > 0 {
		c.Journal, c.Dirty = slices.Clone(c.Journal[n:]), true
	}
}

// window is how many reports may be under way at once.
const window = 64

// Post returns the reports to send now: those of the window that were not sent in
// this session, at most limit. It does not wait for a disk that takes no writes:
// what is told twice changes nothing, and what is not told keeps devices idle.
func (c *Controller) Post(limit int) []Report {
	if !c.Up() {
		return nil
	}
	var out []Report
	for _, r := range c.Journal[:min(len(c.Journal), window)] {
		if r.Seq > c.session.posted && len(out) < limit {
			c.session.posted = r.Seq
			out = append(out, r)
		}
	}
	return out
}

// maxJournal bounds the reports kept while no leader can be reached.
const maxJournal = 8192

// trim forgets the oldest mining reports first: the leader learns from the next
// Hello what mines, but a training end is told only once.
func trim(journal []Report) []Report {
	over := len(journal) - maxJournal
	if over <= 0 {
		return journal
	}
	kept := make([]Report, 0, maxJournal)
	for _, r := range journal {
		if over > 0 && r.Job == 0 {
			over--
			continue
		}
		kept = append(kept, r)
	}
	return kept[max(len(kept)-maxJournal, 0):]
}
