package state

import (
	"reflect"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const (
	oneMinute = 60_000
	oneHour   = workload.HourMillis
)

// busyNode has n1/0 mine for 1 an hour and n1/1 train for 1 an hour, with a lease of 15 minutes
// and a grace of one. A kWh costs 0.10, and the PUE is 1.1. It returns at a full hour.
func busyNode(t *testing.T, version int) (*cluster, workload.JobID) {
	c := newCluster(t)
	c.s.KeepSheet()
	c.at -= c.at%oneHour + oneHour
	c.do(Command{Raise: &SchemaRaised{To: version}})
	c.do(Command{Policy: &PolicyChanged{Revision: 1, Documents: policy()}})
	c.register("n1", 2)
	c.pass(oneHour)
	c.do(Command{Quotes: &QuotesObserved{Energy: energy(100_000), Observations: []market.Observation{hashprice(1_000_000, c.at)}}})
	c.do(Command{Plan: &Plan{Moves: []Move{c.mine("n1/0")}}})
	c.report(c.event(EventStarted, "n1/0"))
	job := c.submit("paid", 1, func(s *workload.Spec) { s.Limits.Lease, s.Checkpoint.Grace = 15*time.Minute, time.Minute })
	c.run(job, "n1/1")
	return c, job
}

// byUse adds up the books from an instant on.
func (c *cluster) byUse(since workload.Instant) map[workload.UseKind]ledger.Sum {
	out := map[workload.UseKind]ledger.Sum{}
	for _, h := range c.s.Book.HoursSince(since) {
		for _, l := range h.Lines {
			sum := out[l.Use]
			sum.Add(ledger.Sum{Millis: l.Millis, Booked: l.Booked})
			out[l.Use] = sum
		}
	}
	return out
}

func (c *cluster) wantBooks(since workload.Instant, want map[workload.UseKind]ledger.Sum) {
	c.t.Helper()
	if got := c.byUse(since); !reflect.DeepEqual(got, want) {
		c.t.Errorf("books:\n got %+v\nwant %+v", got, want)
	}
}

// worked is the sum of a time at a draw in watts at the meter.
func worked(millis, watts int64, revenue workload.Money) ledger.Sum {
	return ledger.Sum{Millis: millis, Booked: ledger.Booked{Revenue: revenue, WattMillis: watts * millis, Energy: workload.Money(watts * millis * 100 / oneHour)}}
}

func (c *cluster) tellWork(id workload.DeviceID, spans ...workload.WorkSpan) Result {
	return c.try(Command{Work: &WorkReported{Node: id.Node(), Until: c.at, Speed: 1, Devices: []workload.DeviceWork{{Device: id, Spans: spans}}}})
}

func TestTimeThatNobodySawIsUnknown(t *testing.T) {
	for name, loss := range map[string]Command{
		"silent node": {Silent: &NodesSilent{Nodes: []workload.NodeID{"n1"}}},
		"no leader":   {Unwatched: &FleetUnwatched{}},
	} {
		t.Run(name, func(t *testing.T) {
			c, _ := busyNode(t, Version12)
			began := c.at
			c.do(loss)
			c.pass(240 * oneHour)
			c.register("n1", 2)
			c.wantBooks(began, map[workload.UseKind]ledger.Sum{workload.Unknown: {Millis: 480 * oneHour}})
			if from, until := c.s.Unseen("n1"); from != began || until != c.at {
				t.Errorf("unseen: got %d to %d, want %d to %d", from, until, began, c.at)
			}
		})
	}
}

func TestSilenceIsBookedAsOrderedUntilTheRaise(t *testing.T) {
	c, _ := busyNode(t, Version11)
	began := c.at
	c.do(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"n1"}}})
	c.pass(oneHour)
	c.do(Command{Raise: &SchemaRaised{To: Version12}})
	c.pass(oneHour)
	c.register("n1", 2)
	want := worked(2*oneHour, 0, 2_000_000)
	want.Millis, want.WattMillis, want.Energy = 4*oneHour, 579*oneHour, 57_900
	c.wantBooks(began, map[workload.UseKind]ledger.Sum{workload.Unknown: want})
}

func TestReportedWorkIsBookedOnceAndWithinItsGrant(t *testing.T) {
	c, _ := busyNode(t, Version12)
	began, miner, job := c.at, c.s.Devices.At("n1/0").Epoch, c.s.Devices.At("n1/1").Epoch
	c.do(Command{Unwatched: &FleetUnwatched{}})
	c.pass(3 * oneHour)
	c.register("n1", 2)
	before := save(t, c.s.Clone())
	snapshot := c.s.Clone()
	for range 2 {
		c.tellWork("n1/0",
			workload.WorkSpan{From: began - oneHour, To: began + oneHour, Epoch: miner, Hashrate: 5e11, Watts: 200},
			workload.WorkSpan{From: began + oneHour, To: began + 2*oneHour, Epoch: 99, Hashrate: 5e11, Watts: 100})
		c.tellWork("n1/1",
			workload.WorkSpan{From: began, To: began + 46*oneMinute, Epoch: job, Watts: 300},
			workload.WorkSpan{From: began + 2*oneHour, To: began + 9*oneHour, Watts: 10})
	}
	unpaid := worked(oneHour, 110, 0)
	unpaid.Add(worked(30*oneMinute, 330, 0))
	c.wantBooks(began, map[workload.UseKind]ledger.Sum{
		workload.Mining:   worked(oneHour, 220, 500_000),
		workload.Training: worked(16*oneMinute, 330, 266_666),
		workload.Draining: unpaid,
		workload.Parked:   worked(oneHour, 11, 0),
		workload.Unknown:  {Millis: 2*oneHour + 14*oneMinute},
	})
	var uses []workload.UseKind
	for _, iv := range c.s.Book.History("n1/0", began) {
		uses = append(uses, iv.Use.Kind)
	}
	if want := []workload.UseKind{workload.Mining, workload.Draining, workload.Unknown, workload.Draining}; !reflect.DeepEqual(uses, want) {
		t.Errorf("intervals: got %v, want %v", uses, want)
	}
	if after := save(t, snapshot); string(after) != string(before) {
		t.Errorf("a snapshot changed:\n got %s\nwant %s", after, before)
	}
}

func TestWorkUnderAnOrderThatNeverArrivedIsPaid(t *testing.T) {
	c, _ := busyNode(t, Version12)
	began, miner := c.at, c.s.Devices.At("n1/0").Epoch
	c.do(Command{Plan: &Plan{Moves: []Move{{Device: "n1/0", Epoch: miner, Use: workload.Use{Kind: workload.Parked}}}}})
	c.do(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"n1"}}})
	c.pass(30 * oneMinute)
	c.register("n1", 2)
	c.tellWork("n1/0", workload.WorkSpan{From: began, To: c.at, Epoch: miner, Hashrate: 1e12, Watts: 200})
	if got, want := c.byUse(began)[workload.Mining], worked(30*oneMinute, 220, 500_000); got != want {
		t.Errorf("mining: got %+v, want %+v", got, want)
	}
}

func TestABadReportOfWorkChangesNothing(t *testing.T) {
	c, _ := busyNode(t, Version12)
	began := c.at
	c.do(Command{Unwatched: &FleetUnwatched{}})
	c.pass(oneHour)
	c.register("n1", 2)
	c.register("n2", 1)
	twice := workload.WorkSpan{From: began, To: began + oneMinute}
	if r := c.tellWork("n1/0", twice, twice); r.Kind != workload.Invalid {
		t.Errorf("overlapping spans: got %+v, want a refusal as invalid", r)
	}
	c.do(Command{Work: &WorkReported{Node: "n2", Until: c.at, Devices: []workload.DeviceWork{{Device: "n1/0", Spans: []workload.WorkSpan{twice}}}}})
	c.wantBooks(began, map[workload.UseKind]ledger.Sum{workload.Unknown: {Millis: 2 * oneHour}})
}

func TestReportedWorkLeavesAClosedMonthAsItWas(t *testing.T) {
	c, job := busyNode(t, Version12)
	began, epoch := c.at, c.s.Devices.At("n1/1").Epoch
	c.do(Command{Unwatched: &FleetUnwatched{}})
	c.pass(20 * 24 * oneHour)
	c.register("n1", 2)
	c.do(Command{Closed: &MonthClosed{Month: 202311, Digest: "signed", Through: c.s.Index}})
	november := func() map[ledger.Key]ledger.Sum {
		rows := map[ledger.Key]ledger.Sum{}
		for k, sum := range c.s.SheetOfHours().Rows {
			if k.Day/100 == 202311 && *sum != (ledger.Sum{}) {
				rows[k] = *sum
			}
		}
		return rows
	}
	signed := november()
	c.s.TakeSheet()
	c.tellWork("n1/1", workload.WorkSpan{From: began, To: began + 6*oneMinute, Epoch: epoch, Watts: 300})
	if got := november(); !reflect.DeepEqual(got, signed) {
		t.Errorf("seeds of the closed month:\n got %v\nwant %v", got, signed)
	}
	var charged workload.Money
	for k, sum := range c.s.TakeSheet().Rows {
		if k.Day/100 != 202312 || k.Fix != 202311 {
			t.Errorf("got a row %+v, want only corrections of November in December", k)
		}
		if k.Job == job && k.Person == "ann" {
			charged += sum.Revenue
		}
	}
	if charged != 100_000 {
		t.Errorf("the job's charge: got %d, want 100000", charged)
	}
}

func TestUnseenDevicesEarnNoPayForUndrawnPower(t *testing.T) {
	c, _ := busyNode(t, Version12)
	began := c.at
	c.do(Command{Quotes: &QuotesObserved{Offers: map[workload.SiteName][]ledger.OfferStep{"north": {{MicroPerKWh: 1_000_000, Baseline: 579}}}}})
	c.do(Command{Unwatched: &FleetUnwatched{}})
	c.pass(oneHour)
	c.register("n1", 2)
	if got := c.byUse(began)[revenue.UseUndrawn].Revenue; got != 0 {
		t.Errorf("pay for undrawn power: got %d, want 0", got)
	}
}

// work is a report on a node's gaps, sensible or not.
func (m *machine) work() *WorkReported {
	c := &WorkReported{Node: m.node(), Until: m.at, Speed: int64(m.n(0, 2))}
	for _, id := range m.s.Nodes.At(c.Node).Devices {
		work := workload.DeviceWork{Device: id}
		for _, gap := range m.s.Devices.At(id).Gaps {
			span := workload.WorkSpan{From: gap.From + workload.Instant(m.n(-1, 9)), To: gap.To + workload.Instant(m.n(-9, 1)),
				Hashrate: oneOf(m, []int64{-1, 0, 1e12, 1 << 62}), Watts: workload.BoardWatts(oneOf(m, []int64{-1, 0, 300, 1 << 62}))}
			if len(gap.Grants) > 0 {
				span.Epoch = oneOf(m, gap.Grants).Epoch
			}
			if span.From < span.To {
				m.reached["work reported"]++
				work.Spans = append(work.Spans, span)
			}
		}
		c.Devices = append(c.Devices, work)
	}
	return c
}

func TestAnOutageLosesWorkOnlyUntilTheLeaseEnds(t *testing.T) {
	for outage, want := range map[workload.Instant]int64{5 * oneMinute: 5 * oneMinute, 48 * oneHour: 16 * oneMinute} {
		c, job := busyNode(t, SchemaVersion)
		c.do(Command{Saved: &CheckpointsSaved{Saves: []JobSave{{Job: job, Attempt: 1, Save: Save{Node: "n1", Step: 1, At: c.at}}}}})
		c.do(Command{Unwatched: &FleetUnwatched{}})
		c.at += outage
		c.do(Command{Node: &NodeRegistered{Node: "n1", Boot: "next"}})
		if got := c.s.Jobs.At(job).Lost.DeviceMillis; got != want {
			t.Errorf("after %d ms: got %d ms of lost work, want %d", outage, got, want)
		}
	}
}

func TestTheUnseenSpanCoversOnlyEndedGaps(t *testing.T) {
	s := New()
	s.Nodes.Put("a", Node{Devices: []workload.DeviceID{"a/0", "a/1", "a/2"}})
	for id, gap := range map[workload.DeviceID]Gap{"a/0": {From: 5, To: 9}, "a/1": {From: 3, To: 6}, "a/2": {From: 1}} {
		s.Devices.Put(id, Device{Gaps: []Gap{gap}})
	}
	from, until := s.Unseen("a")
	expect.Equal(t, "from", from, 3)
	expect.Equal(t, "until", until, 9)
}

func TestAGapLastsFromTheRaiseUntilTheNodeRegisters(t *testing.T) {
	c := upgraded(t, Version11)
	c.silence("a", "b")
	c.do(Command{Raise: &SchemaRaised{To: Version12}})
	c.register("b", 2)
	expect.Equal(t, "gaps without length", len(c.device("b/0").Gaps), 0)
	c.pass(5)
	c.tellWork("a/0")
	c.replans(Command{Node: registration("a", 2)}, "a")
	expect.Equal(t, "gaps", c.device("a/0").Gaps, []Gap{{From: c.at - 5, To: c.at, Site: "north"}})
}

func TestAGapStaysWithTheSiteWhereItBegan(t *testing.T) {
	c := founded(t)
	c.silence("a")
	c.fence("a", "boot-1")
	moved := registration("a", 2)
	moved.Site = "south"
	c.do(Command{Node: moved})
	expect.Equal(t, "site", c.s.Book.Open.Of("a/0").Site, "north")
}

func TestAnOrderIsRememberedWhileTheDeviceStillWorksOnIt(t *testing.T) {
	for _, end := range []EventKind{EventFreed, EventStarted} {
		c := founded(t)
		c.startMiner("a/0")
		epoch := c.device("a/0").Epoch
		c.park("a/0")
		c.do(Command{Plan: &Plan{Moves: []Move{c.mine("a/0")}}})
		expect.Equal(t, "after two orders", c.device("a/0").Superseded.Epoch, epoch)
		c.report(c.event(end, "a/0"))
		expect.Equal(t, "once "+string(end), c.device("a/0").Superseded, nil)
	}
	old := miningCluster(t)
	old.park("n1/0")
	expect.Equal(t, "before version 12", old.device("n1/0").Superseded, nil)
}

func TestOnlyAJobsOwnLongGapEndsItsWork(t *testing.T) {
	for name, tc := range map[string]struct {
		version        int
		job            workload.JobID
		from, to, want workload.Instant
	}{
		"longer than the lease": {Version13, 1, 100, 0, 1100},
		"shorter":               {Version13, 1, 100, 200, 9000},
		"before its start":      {Version13, 1, 99, 0, 9000},
		"another job's":         {Version13, 2, 100, 0, 9000},
		"before version 13":     {Version12, 1, 100, 0, 9000},
	} {
		s := New()
		s.Schema, s.At = tc.version, 9000
		grant := Grant{Use: workload.Use{Job: tc.job}, Lease: time.Second}
		s.Devices.Put("a/0", Device{Gaps: []Gap{{From: tc.from, To: tc.to, Grants: []Grant{grant}}}})
		expect.Equal(t, name, s.lastWork(1, Attempt{Started: 100, Devices: onA}), tc.want)
	}
}

func TestASilentNodesWorkCountsOnlyUntilItWasLastHeard(t *testing.T) {
	const (
		seen   = 15 * oneMinute
		unseen = 15 * oneMinute
	)
	type outcome struct {
		books  map[workload.UseKind]ledger.Sum
		target TargetTally
		peak   int64
		gap    workload.Instant
	}
	play := func(noticedAfter int64) outcome {
		c, _ := busyNode(t, SchemaVersion)
		c.do(Command{Quotes: &QuotesObserved{Intervals: map[workload.SiteName]int64{"north": seen}}})
		c.reportBooked("2099-01-01", config.MeasurePower, TargetFilter{Use: "mining", Total: allWork})
		began := c.at
		c.pass(seen + noticedAfter)
		c.do(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"n1"}, Heard: map[workload.NodeID]workload.Instant{"n1": began + seen}}})
		c.tick(unseen - noticedAfter)
		load := c.s.LoadOf("north")
		peak := load.Peak(began, seen, workload.Window{From: began + seen, Until: c.at})
		return outcome{c.byUse(began), c.s.Targets["t"].Until(c.at).Today.Tally, peak, c.device("n1/0").Gaps[0].From}
	}
	expect.Equal(t, "if the silence is noticed late", play(unseen), play(0))
}

func TestUnseenWorkForAStrangerEarnsNothing(t *testing.T) {
	for user, want := range map[string]bool{"me.1": true, "thief.1": false} {
		c, _ := busyNode(t, SchemaVersion)
		c.setPolicy(payeePolicy{}.documents()...)
		c.describe("n1/0", func(d *Device) { d.Slots = asicWith("me.1").Slots })
		span := workload.WorkSpan{From: c.at, To: c.at + oneMinute, Epoch: c.device("n1/0").Epoch, Hashrate: 1e12, User: user}
		node := registration("n1", 2)
		node.Devices[0] = c.device("n1/0").Device
		c.silence("n1")
		c.pass(oneMinute)
		c.do(Command{Node: node})
		expect.NoError(t, c.tellWork("n1/0", span).Err())
		expect.Equal(t, user+" earns", c.byUse(span.From)[workload.Mining].Revenue > 0, want)
	}
}

func TestWorkSinceANodeWasLastHeardIsTakenBackAtItsFormerPrice(t *testing.T) {
	c, _ := busyNode(t, SchemaVersion)
	began := c.at
	c.pass(15 * oneMinute)
	heard := c.at
	c.pass(15 * oneMinute)
	c.do(Command{Quotes: &QuotesObserved{Observations: []market.Observation{hashprice(1_200_000, c.at)}}})
	c.do(Command{Silent: &NodesSilent{Nodes: []workload.NodeID{"n1"}, Heard: map[workload.NodeID]workload.Instant{"n1": heard}}})
	expect.Equal(t, "a quarter of an hour at 1 USD", c.byUse(began)[workload.Mining].Revenue, 250_000)
}
