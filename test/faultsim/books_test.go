package faultsim

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// newBookedGPU returns a scenario in which one real GPU mines, and tapes record the truth for its books.
func newBookedGPU(t *testing.T) (served, *machine) {
	s := served{scenario: newScenario(t, 1)}
	s.write(realMiners)
	m := s.addNode("n1", s.north("cap: 1MW"), "", g1).machines[0]
	s.start()
	s.recordTapes()
	s.playFor(2 * time.Minute)
	return s, m
}

// playUntilTrue plays in steps that are shorter than a commit, for a minute at most.
func (s scenario) playUntilTrue(what string, holds func() bool) {
	s.t.Helper()
	for end := s.now + time.Minute; !holds(); s.playFor(500 * time.Microsecond) {
		if s.now > end {
			s.t.Fatalf("got a minute without it, want %s", what)
		}
	}
}

func TestAStoppingMinerEarnsNoPlannedRateWhenAJobTakesItsGPU(t *testing.T) {
	s, m := newBookedGPU(t)
	m.proc.deaf = true
	s.pools["kas"].dead = true
	s.order("off", &config.Override{Use: config.OverridePark, Scope: &config.Scope{Node: "n1"}, Reason: "a test"})
	s.playUntilTrue("a stopping miner", func() bool { return m.proc.stopping })
	s.playFor(3 * time.Second)
	s.order("off", nil)
	s.submitEndless(1, payingBid)
	s.playUntilTrue("a job that awaits the miner's end", func() bool { return s.state.MinesOn(new(m.record())) })
	if got := s.state.Book.Open.Of(m.device.ID).Hash; got != 0 {
		t.Errorf("got a booked hashrate of %d, want 0 for a miner without a pool", got)
	}
}

func TestASampleFromBeforeAJobsStartLeavesTheBooksWithTheNextOne(t *testing.T) {
	s, m := newBookedGPU(t)
	s.order("off", &config.Override{Use: config.OverridePark, Scope: &config.Scope{Node: "n1"}, Reason: "a test"})
	s.playFor(time.Minute)
	s.order("off", nil)
	s.submitEndless(1, payingBid)
	s.playUntilTrue("a running job", func() bool { return m.record().Use.Kind == workload.Training })
	m.n.link.stalled = s.now + 8*time.Second
	s.playUntilTrue("the idle draw in the books", func() bool { return m.record().Draw > 0 && float64(m.record().Draw) < 2*m.idle })
	s.playFor(8 * time.Second)
	if got := float64(s.state.Book.Open.Of(m.device.ID).Watts); got < 0.9*m.train {
		t.Errorf("got %.0f W in the books, want about %.0f W", got, m.train)
	}
	s.playFor(time.Minute)
	s.checkBooksOf(m)
}

// The books count a job from the report of its start, so the judge must know of a run that no moment of the tape saw.
func TestTheBooksAgreeWhenANodeLosesPowerAsItsJobStarts(t *testing.T) {
	s, m := newBookedGPU(t)
	s.submitEndless(1, 20*payingBid)
	s.playUntilTrue("a running job", func() bool { return m.record().Use.Kind == workload.Training })
	m.n.crash()
	s.playFor(2 * time.Minute)
	s.advanceBooks()
	s.checkDeviceBooks(m)
	s.check()
}

func TestAJobIsBilledOnlyUntilItsNodeWasLastHeard(t *testing.T) {
	for name, c := range map[string]struct {
		fault func(*node)
		runs  time.Duration // The job goes on for so long after the fault.
	}{
		"a loss of power":   {(*node).crash, 0},
		"a loss of network": {func(n *node) { n.cutFor(20 * time.Second) }, 40 * time.Second},
	} {
		s, m := newBookedGPU(t)
		s.submitEndless(1, 20*payingBid)
		s.playFor(3 * time.Minute)
		// totals returns the job's billed time, and by how many watt-seconds the site's load profile exceeds the lines.
		totals := func() (billed time.Duration, excess int64) {
			s.advanceBooks()
			wattMillis := s.state.LoadOf("north").ClosedAt(s.state.At).WattMillis(workload.Window{Until: s.state.At})
			for _, l := range s.state.Book.HoursSince(0)[0].Lines {
				billed += valueIf(l.Use == workload.Training, time.Duration(l.Millis)*time.Millisecond, 0)
				wattMillis -= l.WattMillis
			}
			return billed, wattMillis / 1000
		}
		billedBefore, excessBefore := totals()
		c.fault(m.n)
		s.playFor(40 * time.Second)
		billed, excess := totals()
		const heartbeat = 2 * time.Second
		if got := billed - billedBefore; got > c.runs || got < c.runs-2*heartbeat {
			t.Errorf("%s: got %v more billed time, want up to two heartbeats less than %v", name, got, c.runs)
		}
		if got := excess - excessBefore; max(got, -got) > 1 {
			t.Errorf("%s: got %d Ws more in the load profile than in the lines, want 0", name, got)
		}
		s.checkBooksOf(m)
	}
}

func (s scenario) checkBooksOf(m *machine) {
	s.t.Helper()
	s.advanceBooks()
	s.checkDeviceBooks(m)
	s.check()
}

// While one miner tries a new pool, the others stay at the former one, whose fee is higher.
func TestTheBooksCountTheFeeOfThePoolThatStandsIn(t *testing.T) {
	for _, unseen := range []time.Duration{0, 3 * time.Minute} {
		t.Run(fmt.Sprint("unseen for ", unseen), func(t *testing.T) {
			s := served{scenario: newScenario(t, 1)}
			s.write(realMiners)
			s.addPool("kas", "KAS", 10)
			n := s.addNode("n1", s.north("cap: 1MW"), "", g1.times(2)...)
			s.start()
			s.recordTapes()
			s.playFor(time.Minute)
			s.addPool("kas-new", "KAS", 0)
			s.pools["kas-new"].dead = true
			s.playFor(30 * time.Second)
			m := n.machines[1]
			expect.Equal(t, "the planned and the ordered pool", []workload.PoolName{m.record().Work.Pool, m.order().Pool}, []workload.PoolName{"kas-new", "kas"})
			if unseen > 0 {
				n.cutFor(unseen)
			}
			s.playFor(unseen + 2*time.Minute)
			s.checkBooksOf(m)
		})
	}
}

func TestTheFirstRateCountsAtOnceAfterAnUnseenStart(t *testing.T) {
	s := served{scenario: newScenario(t, 1)}
	s.write(realMiners)
	slow := g1
	slow.precise = true
	slow.modes = map[string]mode{"kheavyhash": {0.96e9, 200}, "kawpow": g1.modes["kawpow"]}
	m := s.addNode("n1", s.north("cap: 1MW"), "", slow).machines[0]
	s.start()
	s.playUntilTrue("a miner", func() bool { return m.record().Use.Kind == workload.Mining })
	s.lose()
	s.playFor(25 * time.Second)
	s.replace()
	s.playFor(leader.DrawsEvery + 5*time.Second)
	if got := m.record().Hashing; got == nil || got.Hashrate == 0 {
		t.Errorf("got the booked rate %+v, want the measured one", got)
	}
}

func (n *node) cutFor(length time.Duration) {
	n.cut = true
	n.closed(n.link)
	n.w.after(length, func() { n.cut = false })
}

func TestTimeThatASilentNodeLosesTakesItsOwnPrice(t *testing.T) {
	s, m := newBookedGPU(t)
	s.submitEndless(1, 20*payingBid)
	s.playFor(3 * time.Minute)
	s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 5 USD/kWh}]}")
	s.playFor(20 * time.Second)
	cost := func() (sum workload.Money) {
		s.advanceBooks()
		for _, l := range s.state.Book.HoursSince(0)[0].Lines {
			sum += l.Energy
		}
		return sum
	}
	before := cost()
	m.n.crash()
	s.playFor(40 * time.Second)
	if got := cost(); got > before {
		t.Errorf("got a cost of %d after the loss of power, want at most the %d before it", got, before)
	}
}

func TestUnseenWorkInACoinsFirstHourTakesTheMeanPriceSoFar(t *testing.T) {
	s, m := newBookedGPU(t)
	s.playFor(3 * time.Minute)
	income, _ := m.margin("KAS")
	m.n.cutFor(3 * time.Minute)
	s.playFor(170 * time.Second)
	s.publish("kas", s.coins["KAS"].unit, 24*time.Hour, constant(s.coins["KAS"].price(0)/4))
	s.playFor(time.Minute)
	var unseen ledger.Interval
	for _, iv := range m.history() {
		if s.spanOf(iv).has(7 * time.Minute) {
			unseen = iv
		}
	}
	want := 1e6 * income * unseen.To.Sub(unseen.From).Hours()
	if got := float64(unseen.Booked.Revenue); want == 0 || math.Abs(got-want) > want/10 {
		t.Errorf("got %.0f millionths for %s, want about %.0f", got, s.describeInterval(unseen), want)
	}
}
