package settle

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

var kinds = []string{ledger.Credited, ledger.Paid, ledger.Withdrawn, ledger.Sent, ledger.Other, ledger.Charged}

// Whatever the files say, their order does not matter, income stays within its lot, and no balance is negative.
func FuzzSettle(f *testing.F) {
	f.Add([]byte{0, 1, 200, 1, 2, 9, 150, 1, 1, 10, 149, 0, 5, 11, 90, 1, 3, 20, 7, 3, 1, 21, 7, 3})
	f.Fuzz(func(t *testing.T, data []byte) {
		var reports []Entry
		for b := range slices.Chunk(data[:len(data)/4*4], 4) {
			key := fmt.Sprint(len(reports))
			reports = append(reports, Entry{Key: key, Payment: ledger.Payment{
				Kind: kinds[b[0]%6], At: workload.Instant(b[1]) * workload.HourMillis, Nano: int64(b[2]) + 1, Coin: "BTC",
				Pool: []workload.PoolName{"", "p", "q"}[b[3]%3], Tx: []string{"", "a", "b"}[b[3]/3%3], Import: key,
			}})
		}
		entries := Settle(reports)
		slices.Reverse(reports)
		if got := Settle(reports); !slices.Equal(got, entries) {
			t.Errorf("got %+v in reverse order, want %+v", got, entries)
		}
		for _, e := range entries {
			if income := e.Change.Income; income < 0 || income > e.Nano || (income > 0 && !e.IsLot()) {
				t.Errorf("got %+v, want income only within a lot's amount", e)
			}
			for _, b := range Balances(entries, 0, e.At/day*day+day) {
				if b.Closing < 0 {
					t.Errorf("got %+v, want no negative balance", b)
				}
			}
		}
	})
}

func BenchmarkSettle(b *testing.B) {
	for _, n := range []int{10_000, 100_000} {
		reports := make([]Entry, n)
		for i := range reports {
			kind := kinds[i%len(kinds)]
			reports[i] = Entry{Key: fmt.Sprint(i), Payment: ledger.Payment{Kind: kind, Import: kind, At: workload.Instant(i) * 600_000, Nano: int64(i + 1), Coin: "BTC", Pool: "p"}}
		}
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				Settle(reports)
			}
		})
	}
}

func TestAPayoutWithATimeSettlesNoLaterCredit(t *testing.T) {
	payout := payment(1, ledger.Paid, 10, "p", "tx")
	payout.Fee = 1
	got := Settle([]Entry{payout, payment(2, ledger.Credited, 10, "p", "")})[0].Change
	expect.Equal(t, "the payout", got, Figures{PaidOut: 10, Uncredited: 10, Income: 10, PoolFee: 1})
}
