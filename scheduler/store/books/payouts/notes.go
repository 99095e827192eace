package payouts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/report/settle"
	"github.com/sluice-project/sluice/workload"
)

// maxDoubts bounds the doubtful receipts that get a note of their own.
const maxDoubts = 5

// Notes returns what a person should check before the income of a period goes into a tax return.
func Notes(balances []settle.Balance, doubts []settle.Entry) []string {
	var notes []string
	for _, e := range doubts[:min(len(doubts), maxDoubts)] {
		cause := "which pool paid it? Import that pool's payouts, or this file again with --pool NAME and --where"
		if e.Doubt == settle.NearbyDeparture {
			cause = "a similar amount left a pool or wallet at about that time. If it is the same, write its transaction into both files, and import them with --replace"
		}
		notes = append(notes, fmt.Sprintf("%s (%s) may count twice: %s", describePayment(e.Payment), e.File, cause))
	}
	if len(doubts) > maxDoubts {
		notes = append(notes, fmt.Sprintf("%d more may count twice", len(doubts)-maxDoubts))
	}
	for _, b := range balances {
		if b.Other > 0 {
			notes = append(notes, fmt.Sprintf("%s %s at %s are referral rewards, deposits or other coins that were not mined: the tax exports leave them out", FormatCoins(b.Other), b.Coin, cmp.Or(b.Pool, "a pool")))
		}
	}
	return notes
}

// describeEffect returns notes on how an import changes the settlement. before holds the earlier entries by key.
func describeEffect(before map[string]settle.Entry, after []settle.Entry) []string {
	var notes []string
	var doubts []settle.Entry
	transfers := 0
	settled := map[workload.CoinName]int64{}
	for _, e := range after {
		old, booked := before[e.Key]
		switch {
		case e.Transfer && !booked:
			transfers++
		case e.Transfer && !old.Transfer:
			notes = append(notes, fmt.Sprintf("%s (import %s) came from this wallet, and counts no more: a transfer is no income", describePayment(e.Payment), e.Import))
		case e.Kind == ledger.Paid:
			settled[e.Coin] = workload.AddClamped(settled[e.Coin], (e.Nano-e.Change.Income)-(old.Nano-old.Change.Income))
		}
		if e.Doubt != settle.NoDoubt && old.Doubt == settle.NoDoubt {
			doubts = append(doubts, e)
		}
	}
	if transfers > 0 {
		notes = append(notes, fmt.Sprintf("%d more came from a wallet whose income is booked: a transfer is no income", transfers))
	}
	for _, coin := range slices.Sorted(maps.Keys(settled)) {
		if settled[coin] > 0 {
			notes = append(notes, fmt.Sprintf("payouts of %s %s settle credits, and are no income of their own", FormatCoins(settled[coin]), coin))
		}
	}
	return append(notes, Notes(nil, doubts)...)
}
