package books

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
)

func TestPaymentsAreValuedWithAllDigits(t *testing.T) {
	b := opened(t, t.TempDir())
	at, price := ledger.CoinHour{Coin: "NEXA", At: start + 9*hour}, ledger.CoinPrice{Exact: "0.000000596", Feed: "nexa-price"}
	b.Applied(1, &ledger.Sheet{At: at.At, Prices: map[ledger.CoinHour]ledger.CoinPrice{at: price},
		Payments: []ledger.Payment{{At: at.At + 5, Coin: "NEXA", Nano: 10_000_000_000_000_000, Kind: ledger.Paid, Tx: "aa"}}})

	lots, err := b.Payments(t.Context(), 20261101, 20261130, "", 10)
	if err != nil || len(lots) != 1 || lots[0].Value() != 5_960_000 {
		t.Fatalf("got %+v, %v; want ten million coins worth 5.96", lots, err)
	}
	if hours, err := b.PaidHours(t.Context(), "NEXA"); err != nil || hours[at.At] != price {
		t.Errorf("the hour's price: got %+v, %v; want %+v", hours, err, price)
	}
	told, err := b.ExternalRecords(t.Context())
	restored := new(ledger.Sheet)
	told.Enter(restored)
	if err != nil || restored.Prices[at] != price {
		t.Errorf("after a snapshot: got %+v, %v; want %+v", restored.Prices, err, price)
	}
}
