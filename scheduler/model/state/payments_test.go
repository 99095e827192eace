package state

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
)

func TestOnlyAFreshCoinPriceEntersTheBooks(t *testing.T) {
	c := newest(t)
	c.countCoins()
	c.quote("usd", 7, market.UnitPrice)
	c.s.KeepSheet()
	c.quote("usd", 7, market.UnitPrice)
	want := map[ledger.CoinHour]ledger.CoinPrice{{Coin: "KAS", At: market.HourOf(c.at)}: {Micro: 7, Feed: "usd"}}
	c.tick(48 * oneHour)
	c.quote("usd", 7, market.UnitEnergy)
	expect.Equal(t, "prices", c.s.TakeSheet().Prices, want)
}

func TestAFullCommandOfPaymentsIsOneImport(t *testing.T) {
	payments := slices.Repeat([]ledger.Payment{{Kind: ledger.Sent, Import: "i", Coin: "KAS", Nano: 1}}, MaxPayments)
	cmd := Command{Actor: "ann", Payments: &PaymentsReported{Payments: payments}}
	s := New()
	expect.NoError(t, s.Apply(1, cmd).Err())
	s.KeepSheet()
	s.Apply(2, cmd)
	expect.Equal(t, "imports", s.TakeSheet().Imports, []ledger.Import{{ID: "i", Index: 2, By: "ann"}})
}
