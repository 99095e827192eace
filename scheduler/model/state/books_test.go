package state

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The sheets add up to the ledger exactly, line by line, whatever happens to devices, jobs and prices.
func TestSheetsAddUpToTheAccounts(t *testing.T) {
	reached := map[string]int{}
	property := func(t *rapid.T) {
		m := &machine{s: New(), t: t, seq: map[workload.NodeID]uint64{}, at: epochOfTests, reached: reached,
			epochs: map[workload.DeviceID]workload.Epoch{}, phases: map[workload.JobID]workload.Phase{}}
		m.s.KeepSheet()
		index, all := uint64(0), &ledger.Sheet{}
		apply := func(c Command) {
			index++
			m.log = append(m.log, c)
			m.s.Apply(index, c)
			if more := m.s.TakeSheet(); more != nil {
				all.Join(more)
			}
		}
		for _, c := range []Command{{Raise: &SchemaRaised{To: SchemaVersion}}, {Policy: &PolicyChanged{Revision: 1, Documents: policy()}}, {Node: registration("n1", 3)}, {Node: registration("n2", 2)}} {
			c.At, c.Wall = m.at, m.at
			apply(c)
		}
		for range rapid.SampledFrom([]int{10, 100, 200}).Draw(t, "steps") {
			apply(m.command())
		}
		got := linesOf(all)
		for _, h := range m.s.Book.Hours {
			for _, l := range h.Lines {
				k := l
				k.Millis, k.Booked = 0, ledger.Booked{}
				sum := got[hourLine{h.At, k}]
				sum.Unpriced, l.Unpriced = 0, 0 // may be overstated where both prices were missing
				sum.UnpricedWork, l.UnpricedWork = ledger.Work{}, ledger.Work{}
				if sum.Millis != l.Millis || sum.Booked != l.Booked {
					t.Fatalf("hour %d: the sheets hold %+v, the accounts %+v", h.At, sum, l)
				}
				delete(got, hourLine{h.At, k})
				reached["lines"]++
			}
		}
		for k, sum := range got {
			sum.UnpricedWork = ledger.Work{}
			if sum.Booked != (ledger.Booked{}) || sum.Millis != 0 {
				t.Fatalf("the sheets hold %+v of %+v, the accounts nothing", sum, k)
			}
		}
		if n := len(all.Corrections); n > 0 {
			reached["corrections"] += n
		}
	}
	for round := range 10 { // few draws meet a correction
		rapid.Check(t, anew(round, property))
		if testing.Short() || reached["lines"] > 0 && reached["corrections"] > 0 {
			return
		}
	}
	t.Errorf("this proves nothing: %v", reached)
}

type hourLine struct {
	hour workload.Instant
	ledger.Line
}

// linesOf groups a sheet's rows and corrections into the ledger's lines.
func linesOf(s *ledger.Sheet) map[hourLine]ledger.Sum {
	out := map[hourLine]ledger.Sum{}
	add := func(k hourLine, more ledger.Sum) {
		sum := out[k]
		sum.Add(more)
		out[k] = sum
	}
	for k, sum := range s.Rows {
		more := *sum
		more.Lost, more.LostMoney = 0, 0
		add(hourLine{k.Hour, ledger.Line{Site: k.Site, Use: k.Use, Coin: k.Coin, Tenant: k.Tenant, Sim: k.Sim}}, more)
	}
	for _, c := range s.Corrections {
		l := c.Was
		l.Millis, l.Booked = 0, ledger.Booked{}
		add(hourLine{c.Hour, l}, ledger.Sum{Booked: c.Got})
	}
	return out
}

// countCoins has 1 GH/s find one KAS an hour, of unknown worth.
func (c *cluster) countCoins() {
	c.t.Helper()
	c.setPolicy(`{kind: Feed, name: net, sources: [{value: 1}]}`, `{kind: Feed, name: usd, sources: [{value: 1}]}`,
		`{kind: Coin, name: KAS, algorithm: kheavyhash, price: {feed: usd}, difficulty: {feed: net},
		  block: {reward: 1, hashesPerDifficulty: 1000000}}`)
	c.quote("net", 3_600_000, market.UnitDifficulty)
}

func (c *cluster) quote(feed string, value int64, unit market.Unit) {
	c.t.Helper()
	c.do(Command{Quotes: &QuotesObserved{Observations: []market.Observation{{Feed: feed, Value: value, Unit: unit, At: c.at}}}})
}

func sumOfUse(sheet *ledger.Sheet, use workload.UseKind) (sum ledger.Sum) {
	for k, row := range sheet.Rows {
		if k.Use == use {
			sum.Add(*row)
		}
	}
	return sum
}

func TestCoinsAreCountedAtTheDifficultyOfTheirHour(t *testing.T) {
	c, _ := minedHour(t, QuotesObserved{})
	c.countCoins()
	c.pass(oneHour)
	c.quote("net", 4_000_000, market.UnitDifficulty)
	c.tick(oneHour)
	got := sumOfUse(c.s.TakeSheet(), workload.Mining)
	expect.Equal(t, "coins", got.Coins, 1e9+0.9e9)
	expect.Equal(t, "without a price", got.UnpricedCoins, got.Coins)
}

func TestRowsFollowANewHallAndANewEntity(t *testing.T) {
	c, _ := minedHour(t, QuotesObserved{})
	for _, step := range []func(){
		func() {},
		func() {
			c.setPolicy(`{kind: Site, name: north, zone: America/New_York, power: {cap: 9kW}, legalEntity: acme}`)
		},
		func() { c.describe("a/0", func(d *Device) { d.Seat.Hall = "h" }) },
	} {
		step()
		c.pass(oneMinute)
		c.startMiner("a/0")
	}
	got := map[string]int64{}
	for k, row := range c.s.TakeSheet().Rows {
		got[fmt.Sprintf("%d/%s/%s", k.Day, k.Entity, k.Hall)] += row.Millis
	}
	expect.Equal(t, "time by day, entity and hall", got, map[string]int64{
		"20231115//": oneMinute, "20231114/acme/": oneMinute, "20231114/acme/h": oneMinute,
	})
}

func TestSeededBooksShowACorrectionInItsLaterMonth(t *testing.T) {
	s := New()
	s.Book = &ledger.Book{}
	m := Moved{Hour: 0, Into: 31 * 24 * oneHour, Site: "north", Use: workload.Mining}
	booked := ledger.Booked{Revenue: 1, Energy: 2, WattMillis: 3, UnpricedWattMillis: 4, UnpricedMining: 5, EstimatedWattMillis: 6}
	m.add(7, booked)
	s.Pricing.Moved = []Moved{m}
	key := ledger.Key{Hour: m.Into, Day: 19700201, Dimensions: ledger.Dimensions{Site: "north", Use: workload.Mining, Fix: 197001}}
	expect.Equal(t, "row", s.SheetOfHours().Rows[key], &ledger.Sum{Millis: 7, Booked: booked})
}

func TestAReplicasLostWorkIsBookedForItsService(t *testing.T) {
	c := raisedCluster(t)
	job := c.readyReplica()
	c.s.KeepSheet()
	c.pass(1000)
	c.ended(job, EventExited, 1, &Told{Lost: 400})
	lost := map[workload.ServiceID]int64{}
	for k, row := range c.s.TakeSheet().Rows {
		lost[k.Service] += row.Lost
	}
	expect.Equal(t, "lost", lost[chat], 400)
}
