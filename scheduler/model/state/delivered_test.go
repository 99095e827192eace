package state

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
)

func TestDeliveredWorkSplitsIntoSlowAndRefusedCoins(t *testing.T) {
	c, _ := minedHour(t, QuotesObserved{})
	c.countCoins()
	unmeasured := MinerWork{Device: "a/0", Coin: "KAS", Pool: "p", Millis: oneHour, Hash: 1e12}
	slow := unmeasured
	slow.Real, slow.Accepted, slow.Rejected = 0.8e12, 3, 1
	report := Command{Handed: &WorkDelivered{Miners: []MinerWork{unmeasured, slow}}}
	c.do(report)
	row := func(f ledger.Figures) ledger.DeliveredWork {
		return ledger.DeliveredWork{Day: 20231114, Coin: "KAS", Pool: "p", Worker: "a-0", Figures: f}
	}
	expect.Equal(t, "rows of the day that just ended", c.s.TakeSheet().Handed, []ledger.DeliveredWork{
		row(ledger.Figures{Millis: oneHour, Expected: 1e9}),
		row(ledger.Figures{Millis: oneHour, Expected: 1e9, Slow: 0.2e9, Refused: 0.2e9, Accepted: 3, Rejected: 1}),
	})
}

func TestAReportOfDeliveredWorkIsBounded(t *testing.T) {
	for n, want := range map[int]bool{MaxDeliveredRows: true, MaxDeliveredRows + 1: false} {
		miners := slices.Repeat([]MinerWork{{Device: "a/0", Coin: "KAS", Millis: 1, Hash: 1}}, n)
		expect.Equal(t, fmt.Sprint(n, " accepted"), New().Apply(1, Command{Handed: &WorkDelivered{Miners: miners}}).Error == "", want)
	}
}
