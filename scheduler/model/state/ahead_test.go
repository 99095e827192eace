package state

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestCurvesAreKeptForThePolicysFeeds(t *testing.T) {
	c := founded(t)
	hour := market.HourOf(c.at)
	c.do(Command{Quotes: &QuotesObserved{Curves: map[string]market.Curve{"kas": {From: hour, Micro: []int64{1, 2}}}}})
	news := market.Curve{From: hour + oneHour, Micro: []int64{3, 4}}
	c.replans(Command{Quotes: &QuotesObserved{Curves: map[string]market.Curve{"kas": news, "deleted": news}}})
	expect.Equal(t, "curves", c.s.Curves, map[string]market.Curve{"kas": {From: hour, Micro: []int64{1, 3, 4}}})
}

const siteWithQuota = `{kind: Site, name: north, zone: UTC, power: {cap: 9kW}, energyQuota: {amount: 80kWh, per: day}}`

func TestAJobLoadIsTheLastWeekOfASiteThatLooksAhead(t *testing.T) {
	s := New()
	s.Policy = policyOfTexts(t, siteWithQuota, strings.Replace(siteWithQuota, "north", "idle", 1),
		`{kind: Site, name: south, zone: UTC, power: {cap: 9kW}}`)
	s.Book = &ledger.Book{}
	for range loadHours + 2 {
		s.Book.Hours = append(s.Book.Hours, ledger.Hour{Millis: oneHour, Lines: []ledger.Line{
			{Site: "north", Use: workload.Training, Millis: 2 * oneHour},
			{Site: "south", Use: workload.Training, Millis: oneHour},
		}})
	}
	s.Book.Hours[0].Lines = nil
	loads := s.View().JobLoads
	expect.Equal(t, "sites", len(loads), 1)
	expect.Equal(t, "millionths of devices", loads["north"].MicroDevices, 2e6)
}

func TestAForkGoesOnWithoutChangingItsOrigin(t *testing.T) {
	c, job := busyNode(t, Version12)
	c.do(Command{Quotes: &QuotesObserved{Intervals: map[workload.SiteName]int64{"north": oneMinute}}})
	start := c.at
	c.tick(oneHour + oneMinute)
	before := string(save(t, c.s))
	fork := Fork(c.s.View(), c.s.Book.Hours, c.at)
	cancel := Command{Request: "r", At: start + 2*oneHour, Cancel: &JobCancelled{Job: job}}
	expect.NoError(t, fork.Apply(fork.Index+1, cancel).Err())
	expect.Equal(t, "version", fork.Agreed(), SchemaVersion)
	expect.Equal(t, "books unpriced time apart", fork.Book.Parted, true)
	expect.Equal(t, "load interval", fork.LoadOf("north").Interval, oneMinute)
	expect.Equal(t, "earlier hours", fork.Book.Hours[:2], c.s.Book.Hours[:2])
	expect.Equal(t, "the miner's watts", fork.Book.Open.Of("n1/0").Watts, 279)
	expect.Equal(t, "the origin", string(save(t, c.s)), before)
}
