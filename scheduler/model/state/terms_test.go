package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTermsKeepTheTariffsOfTheirTime(t *testing.T) {
	tariff := func(name, price, more string) string {
		return "{kind: Tariff, name: " + name + ", currency: USD, bands: [{price: " + price + " USD/kWh}]" + more + "}"
	}
	const fallsBack = ", from: 2020-01-01, otherwise: old"
	for version, fallback := range map[int]int64{Version11: 4e6, Version12: 2e6} {
		c := upgraded(t, version, chargedSite[0], tariff("t", "1", fallsBack), tariff("old", "2", ""))
		start := c.at
		c.pass(10)
		c.setPolicy(chargedSite[0], tariff("t", "3", fallsBack), tariff("old", "4", ""))
		span := Backdate{Of: config.Key{Kind: config.KindSite, Name: "north"}, From: start + 2, Until: start + 4}
		c.do(Command{Backdated: &TermsBackdated{Tariff: "old", Spans: []Backdate{span}}})
		got := map[workload.Instant][]int64{}
		for _, terms := range c.s.Pricing.Terms["Site/north"] {
			for _, contract := range terms.Contracts(c.s.Policy) {
				got[terms.From-start] = append(got[terms.From-start], contract.Bands[0].Price.Micro)
			}
		}
		expect.Equal(t, "prices", got, map[workload.Instant][]int64{0: {1e6, fallback}, 2: {4e6}, 4: {1e6, fallback}, 10: {3e6, 4e6}})
		expect.Equal(t, "the first policy's price", c.s.Pricing.Terms["Site/north"][0].Over(c.s.Policy).Tariff("t").Bands[0].Price.Micro, 1e6)
		expect.Equal(t, "load profiles", len(c.s.Book.Loads), 0)
	}
}

func TestAForkConvertsItsOwnTerms(t *testing.T) {
	c := founded(t, siteInEuros...)
	c.quote("eur", 2e6, market.UnitPrice)
	fork := Fork(c.s.View(), nil, c.at)
	fork.ConvertTerms()
	price := func(s *State) int64 {
		return s.Pricing.Terms["Site/north"][0].Contracts(s.Policy)[0].Bands[0].Price.Micro
	}
	expect.Equal(t, "the fork's", price(fork), 200_000)
	expect.Equal(t, "the origin's", price(c.s), 100_000)
}
