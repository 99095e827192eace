package books

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
)

// Older releases booked NiceHash's credits as payouts, and referral rewards as part of a credit.
func TestPaymentsOfOlderReleasesCountOnce(t *testing.T) {
	b := opened(t, t.TempDir())
	credit := ledger.Payment{At: start, Coin: "BTC", Nano: 980, Fee: 20, Kind: ledger.Paid, Pool: "p", File: "old"}
	arrival := ledger.Payment{At: start + hour, Coin: "BTC", Nano: 970, Kind: ledger.Paid, Pool: "p", Tx: "aa"}
	total := ledger.Payment{At: start, Coin: "BTC", Nano: 500, Kind: ledger.Credited, Pool: "q"}
	b.Applied(1, &ledger.Sheet{Payments: []ledger.Payment{credit, arrival, total}})
	balances, _, err := b.Balances(t.Context(), 20261101, 20261130, "")
	if err != nil || len(balances) != 2 || balances[0].Income != 980 || balances[0].Closing != 10 {
		t.Errorf("got %+v and %v, want an income of 980 and a balance of 10 at p", balances, err)
	}

	credit.Kind, credit.File = ledger.Credited, "new"
	mined, reward := total, total
	mined.Nano = 450
	reward.Nano, reward.Kind = 50, ledger.Other
	if got, want := likeness(t, b, "", credit, mined, reward), []Likeness{Known, Twin, New}; !slices.Equal(got, want) {
		t.Errorf("got %v for the same rows as they are read today, want %v", got, want)
	}
}
