package settle

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAPayoutFindsThePoolWhoseOldestCreditsItMatches(t *testing.T) {
	otherCoin := payment(1, ledger.Credited, 30, "p", "")
	otherCoin.Coin = "KAS"
	first, second := payment(2, ledger.Credited, 10, "p", ""), payment(3, ledger.Credited, 20, "p", "")
	for name, c := range map[string]struct {
		before   []Entry
		pool     workload.PoolName
		accounts int
	}{
		"two of three credits": {[]Entry{otherCoin, first, second, payment(4, ledger.Credited, 5, "p", "")}, "p", 2},
		"another coin":         {[]Entry{otherCoin}, "", 2},
		"a settled account":    {[]Entry{first, payment(3, ledger.Paid, 10, "p", "")}, "", 2},
		"credits of no pool":   {[]Entry{payment(1, ledger.Credited, 7, "", "")}, "", 1},
	} {
		payout := payment(9, ledger.Paid, 30, "", "")
		entries := Settle(append(c.before, payout))
		got := ByKey(entries)[payout.Key]
		expect.Equal(t, name+": pool", got.Pool, c.pool)
		expect.Equal(t, name+": doubt", got.Doubt, NoDoubt)
		expect.Equal(t, name+": accounts", len(Balances(entries, 0, day)), c.accounts)
	}
}
