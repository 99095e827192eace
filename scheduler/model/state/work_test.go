package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAReportOfWorkHasBoundedSpansWithALength(t *testing.T) {
	spans := make([]workload.WorkSpan, workload.MaxWorkSpans)
	for i := range spans {
		spans[i].From, spans[i].To = workload.Instant(i), workload.Instant(i+1)
	}
	for name, tc := range map[string]struct {
		spans []workload.WorkSpan
		valid bool
	}{
		"at the limit with its device": {spans[1:], true},
		"above":                        {spans, false},
		"empty":                        {[]workload.WorkSpan{{From: 1, To: 1}}, false},
	} {
		expect.Equal(t, name, WorkReported{Devices: []workload.DeviceWork{{Spans: tc.spans}}}.validate() == nil, tc.valid)
	}
}

func TestUnseenMiningCountsWithAPlausibleRateAndItsGrant(t *testing.T) {
	for name, tc := range map[string]struct {
		granted      bool
		hashrate     int64
		use          workload.UseKind
		coins, watts int64
	}{
		"half the rate":  {true, 0.5e12, workload.Mining, 0.5e9, 279 + 33},
		"no hashes":      {true, 0, workload.Mining, 0, 279 + 33},
		"an absurd rate": {true, 1e18, workload.Mining, 1e9, 279 + 33},
		"no grant":       {false, 1e12, workload.Draining, 0, 22 + 11},
	} {
		t.Run(name, func(t *testing.T) {
			c, _ := minedHour(t, QuotesObserved{})
			c.countCoins()
			c.do(Command{Quotes: &QuotesObserved{Intervals: map[workload.SiteName]int64{"north": oneMinute}}})
			span := workload.WorkSpan{From: c.at, To: c.at + oneHour, Epoch: 1, Hashrate: tc.hashrate, Watts: -1}
			if tc.granted {
				span.Epoch = c.device("a/0").Epoch
			}
			c.describe("a/0", func(d *Device) { d.Sim = false })
			c.silence("a")
			c.pass(oneHour)
			c.register("a", 1)
			c.describe("a/0", func(d *Device) { d.Sim, d.NodeDraw = false, workload.NodeDraw{Idle: 10, Busy: 30} })
			c.s.TakeSheet()
			c.tellWork("a/0", span)
			sheet := c.s.TakeSheet()
			got := sumOfUse(sheet, tc.use)
			expect.Equal(t, "coins", got.Coins, tc.coins)
			expect.Equal(t, "without a price", got.UnpricedCoins, tc.coins)
			expect.Equal(t, "energy", got.WattMillis, tc.watts*oneHour)
			for k := range sheet.Rows {
				expect.Equal(t, "marked as", k.Fix, ledger.InMonth)
			}
			expect.Equal(t, "the last late change", c.s.Late, c.s.Index)
			expect.Equal(t, "moved to a later month", c.s.Pricing.Moved, nil)
			expect.Equal(t, "revision of the bills", c.s.LoadOf("north").Revision, 1)
		})
	}
}

func TestUnseenWorkOfTheRunningHourIsNoCorrection(t *testing.T) {
	c := founded(t)
	c.silence("a")
	c.pass(5)
	c.register("a", 2)
	expect.NoError(t, c.tellWork("a/0", workload.WorkSpan{From: c.at - 5, To: c.at}).Err())
	expect.Equal(t, "the last late change", c.s.Late, 0)
}
