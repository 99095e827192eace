package tariff

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAYearlyChargeLooksAtEarlierTariffs(t *testing.T) {
	for charge, want := range map[string]bool{`{price: 1 USD/kW, per: year}`: true, `{price: 1 USD/kW}`: false} {
		expect.Equal(t, charge, winterContract(t, charge).HasYearlyPeak(), want)
	}
}

func TestACreditIsSpreadOverItsPeriod(t *testing.T) {
	for keys, want := range map[string]workload.Rate{
		`credit: 8760 USD/kW-year`:                                                   1e6,
		`credit: 744 USD/kW-month`:                                                   1e6,
		`credit: 48 USD/kW-season, from: 2026-01-01, until: 2026-01-02`:              1e6,
		`credit: 1000 USD/MW-h, calls: {hours: 12h}, window: {hours: "00:00-09:00"}`: 1e6,
		`credit: 1000 USD/MW-h, calls: {hours: 12h}, window: {hours: "05:00-09:00"}`: 0,
	} {
		set := policyWith(t, "{kind: Calendar, name: c, reduce: {by: 1kW}, "+keys+"}")
		d, _ := set.Get(config.Key{Kind: config.KindCalendar, Name: "c"})
		expect.Equal(t, keys, Credit(d.Calendar, set.Site("s"), newYear), want)
	}
}

func TestHalfAMonthGetsHalfOfATier(t *testing.T) {
	c := winterContract(t, `{price: 1 USD/kWh, upTo: 1MWh}`)
	c.load.Until = february.From + 14*24*hour
	expect.Equal(t, "bills", c.Bills(february), ledger.Bills{{Use: ledger.Tiered, From: february.From, Until: c.load.Until, Amount: 500e6}})
}

// The site has drawn 3,390 kWh by the middle of February. Another 10 kW add 3,360 kWh, half of them in the tier.
func TestATiersPriceIsTheMeanOverTheEnergyToCome(t *testing.T) {
	c := winterContract(t, `{price: 1 USD/kWh, upTo: 5070kWh}`)
	c.load.Until = february.From + 14*24*hour
	expect.Equal(t, "at 10 kW", c.TierPrice(c.load.Until, 0, 10_000), 500_000)
	expect.Equal(t, "without any device", c.TierPrice(c.load.Until, 0, 0), 1e6)
}
