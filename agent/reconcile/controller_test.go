package reconcile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTrimKeepsWhatIsToldOnce(t *testing.T) {
	var journal []Report
	for i := range maxJournal + 10 {
		journal = append(journal, Report{Seq: uint64(i + 1), Job: workload.JobID(i % 2)})
	}
	kept := trim(journal)
	if len(kept) != maxJournal || kept[0].Seq != 2 || kept[9].Seq != 20 || kept[10].Seq != 21 {
		t.Errorf("%d kept, from %d", len(kept), kept[0].Seq)
	}
}

// A state file that is older than what was sent by one report: the first report
// of the next process must not bear the number that the leader has seen.
func TestOlderMemoryDoesNotRepeatNumbers(t *testing.T) {
	d := NewController(node, "b1", Memory{Durable: Durable{Seq: 5}, Journal: []Report{{Seq: 5}}}, nil)
	d.State.Seq = 6
	d.Journal = append(d.Journal, Report{Seq: 6, Kind: "exited"})
	welcome := func(last uint64) bool {
		d.Open(time.Hour)
		return d.Welcomed(last, 1000, 1000, 1, Reading{BootID: "b1", Boot: time.Hour, Wall: 1000})
	}
	if !welcome(6) {
		t.Error("the numbers are kept")
	}
	if j := d.Journal; len(j) != 1 || j[0].Seq != 7 || j[0].Kind != "exited" || d.State.Seq != 7 || d.Durable.Seq != 7 {
		t.Errorf("%+v, newest %d", j, d.State.Seq)
	}
	if welcome(6) || d.Journal[0].Seq != 7 { // of the same process: the leader knows what it was sent
		t.Errorf("%+v", d.Journal)
	}
}

// What was sent in a session is sent again only in the next one, a window at a
// time, until the leader has taken it.
func TestReportsArePostedOncePerSession(t *testing.T) {
	d := NewController(node, "b1", Memory{}, nil)
	for i := range window + 10 {
		d.Journal = append(d.Journal, Report{Seq: uint64(i + 1)})
	}
	begin := func() {
		d.Open(time.Hour)
		d.Welcomed(0, 1000, 1000, 1, Reading{BootID: "b1", Boot: time.Hour, Wall: 1000})
	}
	if begin(); len(d.Post(10)) != 10 || len(d.Post(1000)) != window-10 || len(d.Post(1000)) != 0 {
		t.Error("the window is not kept")
	}
	d.Taken(5)
	if got := d.Post(1000); len(got) != 5 || got[0].Seq != window+1 {
		t.Errorf("%+v", got)
	}
	d.Close()
	if len(d.Post(1000)) != 0 {
		t.Error("posted to nobody")
	}
	if begin(); len(d.Post(1000)) != window || d.Journal[0].Seq != 6 {
		t.Errorf("%d left", len(d.Journal))
	}
}

const day = 24 * time.Hour

func ms(d time.Duration) workload.Instant { return workload.Instant(d.Milliseconds()) }

// Within a boot the node's real clock moves neither market clock nor expiry, and
// what is not certain grows with the time since a leader spoke.
func TestClockIsCarriedOnByTheBootClock(t *testing.T) {
	r := Reading{BootID: "b1", Boot: time.Hour, Wall: 1_000_000}
	c := word(r, time.Hour-2*time.Second, 5_000_000, 7_000_000, 2)
	r.Boot, r.Wall = r.Boot+2*time.Minute, 9_000_000_000
	now := c.now(r)
	if lo, hi := now.Market, now.Market+now.Late; lo > 5_238_000 || lo < 5_237_990 || hi < 5_246_000 || hi > 5_246_010 {
		t.Errorf("market clock from %d to %d", lo, hi)
	}
	if now.Real < 7_122_000 || now.Real > 7_123_010 || now.Wall != r.Wall {
		t.Errorf("real clock of the leader %d, own %d", now.Real, now.Wall)
	}
	if c.now(Reading{BootID: "b1", Boot: time.Minute, Wall: r.Wall}).Market != 0 {
		t.Error("a boot clock that has gone back is believed")
	}
}

// After a reboot the real clock is all there is. It counts from where somebody
// last set it; where it has gone back nothing is certain.
func TestClockAcrossABoot(t *testing.T) {
	r := Reading{BootID: "b1", Boot: time.Hour, Wall: 100_000_000}
	c := word(r, r.Boot, 5_000_000, 7_000_000, 1)
	after := func(wall workload.Instant) Now { return c.now(Reading{BootID: "b2", Boot: time.Minute, Wall: wall}) }
	if now := after(100_600_000); now.Market > 5_600_000 || now.Market < 5_590_000 || now.Real < 7_600_000 {
		t.Errorf("ten minutes later: market %d, real %d", now.Market, now.Real)
	}
	if now := after(99_999_000); now.Market != 0 || now.Real < 1<<60 {
		t.Errorf("its clock has gone back: market %d, real %d", now.Market, now.Real)
	}
	// Set back by an hour while it ran: the hour is not counted twice.
	r.Boot, r.Wall = r.Boot+time.Minute, r.Wall+ms(time.Minute-time.Hour)
	var set bool
	if c, set = c.follow(r); !set {
		t.Error("that the clock was set is not noticed")
	}
	if now := after(r.Wall + 60_000); now.Market > 5_120_000 || now.Market+now.Late < 5_120_000 {
		t.Errorf("after it was set: market %d, late %d", now.Market, now.Late)
	}
	if _, set = c.follow(r); set {
		t.Error("set twice")
	}
}

// An agent that begins after a reboot reads the real clock once: who sets it while
// no leader is there opens no ban.
func TestClockSetAfterABoot(t *testing.T) {
	r := Reading{BootID: "b1", Boot: time.Hour, Wall: 100_000_000}
	memory := Memory{Clock: word(r, r.Boot, 5_000_000, 7_000_000, 1)}
	r = Reading{BootID: "b2", Boot: time.Minute, Wall: 100_060_000}
	d := NewController(node, "b2", memory, nil)
	d.Apply(Restarted{Boot: "b2"}, r)
	before := d.Now(r)
	if before.Market > 5_060_000 || before.Market+before.Late < 5_060_000 || before.Real < 7_060_000 {
		t.Errorf("after the boot: %+v", before)
	}
	r.Boot, r.Wall = r.Boot+time.Second, r.Wall+ms(2*time.Hour)
	d.Apply(Tick{}, r)
	if now := d.Now(r); now.Market-before.Market > 1000 || now.Real-before.Real > 1020 {
		t.Errorf("after it was set: %+v", now)
	}
	// One that had gone back is not believed later either.
	d = NewController(node, "b3", d.Memory, nil)
	r = Reading{BootID: "b3", Boot: time.Minute, Wall: 5}
	d.Apply(Restarted{Boot: "b3"}, r)
	r.Wall = 300_000_000
	d.Apply(Tick{}, r)
	if now := d.Now(r); now.Market != 0 || now.Real < 1<<60 {
		t.Errorf("a clock that went back and was set: %+v", now)
	}
}

// A plan ends by the leader's clock, whatever the node's shows.
func TestExpiryIgnoresTheNodesRealClock(t *testing.T) {
	r := Reading{BootID: "b1", Boot: time.Hour, Wall: 1_000_000}
	d := NewController(node, "b1", Memory{}, nil)
	d.Apply(Restarted{Boot: "b1"}, r)
	d.Open(r.Boot)
	d.Welcomed(0, 5_000_000, 50_000_000, 1, r)
	p := plan(5, mine(0, 5))
	p.ExpiresAt = 50_000_000 + ms(day)
	effects, ok := d.Planned(p, r)
	if !ok || tell(effects) != "persist\nstart m0-e5-s1 [n1/0] epochs [5] until 24h48m0s" {
		t.Fatalf("%v %s", ok, tell(effects))
	}
	d.Apply(Started{Run: "m0-e5-s1"}, r)
	d.Close()
	r.Boot, r.Wall = r.Boot+day/(Drift+1)*Drift-time.Second, r.Wall-ms(day) // set back every hour of it
	if got := tell(d.Apply(Tick{}, r)); strings.Contains(got, "stop") {
		t.Errorf("early: %s", got)
	}
	r.Boot += 2 * time.Second
	if got := tell(d.Apply(Tick{}, r)); got != "stop m0-e5-s1 SIGTERM 5s: the plan has expired" {
		t.Errorf("late: %q", got)
	}
}

// welcomed returns a controller whose leader has told it the time 1000.
func welcomed() (*Controller, Reading) {
	c, r := NewController(node, "b", Memory{}, nil), Reading{BootID: "b", Boot: time.Hour}
	c.Open(r.Boot)
	c.Welcomed(0, 1000, 1000, 1, r)
	return c, r
}

func TestASessionIsUpFromItsWelcomeToItsClose(t *testing.T) {
	c, r := welcomed()
	expect.Equal(t, "welcomed", c.Up(), true)
	c.Close()
	expect.Equal(t, "closed", c.Up(), false)
	c.Open(r.Boot)
	expect.Equal(t, "opened", c.Up(), false)
}

func TestAPlanMayBeRepeatedUntilItExpires(t *testing.T) {
	for expires, want := range map[workload.Instant]bool{1000: false, 1001: true} {
		c, r := welcomed()
		c.Planned(plan(5), r)
		p := plan(5)
		p.ExpiresAt = expires
		_, taken := c.Planned(p, r)
		expect.Equal(t, fmt.Sprint("until ", int64(expires)), taken, want)
	}
}

func TestOnlyTheFirstAnswerToARecentHeartbeatCounts(t *testing.T) {
	c, r := welcomed()
	c.Planned(plan(5, mine(0, 5)), r)
	for range 65 {
		c.Beat(r.Boot, time.Minute)
	}
	c.Acked(3, 0, 0, r)
	r.Boot += time.Hour // The next step stops the miner, whose plan has expired.
	for name, seq := range map[string]uint64{"too old": 1, "repeated": 3, "never sent": 66} {
		expect.Equal(t, name, c.Acked(seq, 0, 0, r), nil)
	}
	expect.Equal(t, "recent", tell(c.Acked(2, 0, 0, r)), "stop m0-e5-s1 SIGTERM 5s: the plan has expired")
}

func TestRenumberingLeavesAnEarlierCopyOfTheMemoryAlone(t *testing.T) {
	for last, want := range map[uint64]bool{0: false, 4: true} {
		c := NewController(node, "b", Memory{Journal: []Report{{Seq: 1}}}, nil)
		before := c.Memory
		expect.Equal(t, "renumbered", c.renumber(last), want)
		expect.Equal(t, "the journal", c.Journal, []Report{{Seq: last + 1}})
		expect.Equal(t, "the copy", before.Journal, []Report{{Seq: 1}})
	}
}

func TestTheJournalIsSavedOnlyIfAReportWasTaken(t *testing.T) {
	for through, want := range map[uint64]bool{4: false, 5: true} {
		c := NewController(node, "b", Memory{Journal: []Report{{Seq: 5}}}, nil)
		c.Taken(through)
		expect.Equal(t, fmt.Sprint("through ", through), c.Dirty, want)
	}
}
