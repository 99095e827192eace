package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
)

var siteInEuros = []string{
	`{kind: Site, name: north, zone: UTC, power: {cap: 9kW}, tariff: t}`,
	`{kind: Tariff, name: t, currency: EUR, fx: eur, bands: [{price: 0.1 EUR/kWh}]}`,
	`{kind: Feed, name: eur, currency: USD, unit: EUR/USD, sources: [{file: /rate}]}`,
}

func TestTheEffectivePolicyConvertsContracts(t *testing.T) {
	c := founded(t, siteInEuros...)
	c.quote("eur", 2e6, market.UnitPrice)
	expect.Equal(t, "price", c.s.Effective().Tariff("t").Bands[0].Price.Micro, 200_000)
}

func TestDemandChargesAndPriceHoldsWaitForTheirVersions(t *testing.T) {
	written := policyOfTexts(t, chargedSite[1], `{kind: Cluster, name: default, priceHold: 1h}`)
	for version, want := range map[int][2]bool{Version4: {false, false}, Version11: {true, false}, Version12: {true, true}} {
		s := State{Schema: version, Policy: written, Upgrade: Upgrade{From: Version4}}
		got := s.Effective()
		expect.Equal(t, fmt.Sprint("charge and hold in version ", version), [2]bool{got.Tariff("t").HasDemandCharge(), got.HoldsPrices}, want)
	}
}
