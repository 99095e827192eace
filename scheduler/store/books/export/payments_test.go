package export

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// A credit and its payout are the same coins: a tax program must get them once.
func TestCoinsCountOnce(t *testing.T) {
	got := csvOf(t, CoinTaxes["koinly"].Rows([]*sluicev1.Payment{
		{Coin: "BTC", Kind: "paid", Nano: 1_000_000},
		{Coin: "BTC", Kind: "paid", Nano: 2_000_000, IncomeNano: 1_500_000, AtMs: 60_000, Tx: "=ab"},
		{Coin: "RVN", Kind: "credited", Nano: 2_000_000_000, IncomeNano: 2_000_000_000},
	}))
	want := `Koinly Date,Amount,Currency,Label,TxHash
1970-01-01 00:01 UTC,0.0015,BTC,mining,'=ab
1970-01-01 00:00 UTC,2,RVN,mining,
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
