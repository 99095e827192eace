package statuscmd

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestQuotesShowTheirDigitsAndTradeUnits(t *testing.T) {
	inBitcoin := &sluicev1.Conversion{Currency: "BTC", Exact: "0.00000007", RateMicro: 84_000_000_000, Feed: "btc"}
	for want, q := range map[string]*sluicev1.Quote{
		"0.000000596 USD":    {Unit: "micro", Exact: "0.000000596"},
		"48.0000 USD/PH/day": {Unit: "micro_per_hour", Value: 2_000_000, Scale: 15, HashUnit: "PH"},
		"difficulty 0.025":   {Unit: "difficulty", Exact: "0.025"},
		"3.14 coins a block": {Unit: "micro_coins", Value: 3_140_000},
		"0.00588 USD = 0.00000007 BTC at 1 BTC = 84000.0000 USD (btc, 0 ms old)": {Unit: "micro", Value: 5880, Converted: inBitcoin},
	} {
		q.Feed, q.Currency = "f", "USD"
		if got, want := describeQuote(q, "USD"), "f  "+want+"  0 ms old"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
