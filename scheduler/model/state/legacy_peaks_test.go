package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestABookedAmountTellsItsPeakOnlyUnderAPlainMonthlyCharge(t *testing.T) {
	for keys, want := range map[string]int64{
		`demandCharge: {price: 2 USD/kW, per: month}`:                        5000,
		`demandCharge: {price: 2 USD/kW, per: year}`:                         0,
		`demandCharge: {price: 2 USD/kW, per: month, minimum: 5kW}`:          0,
		`demandCharge: {price: 2 USD/kW, per: month, ratchet: {share: 50%}}`: 0,
		`demandCharge: {price: 2 USD/kW, per: month}, fx: rate`:              0,
		`fixed: 1 USD/month`: 0,
	} {
		set := policyOfTexts(t, "{kind: Tariff, name: t, currency: USD, bands: [{price: 0 USD/kWh}], "+keys+"}")
		expect.Equal(t, keys, billedWatts(set.Tariff("t"), 10e6), want)
	}
	expect.Equal(t, "no tariff", billedWatts(nil, 10e6), 0)
}

func TestEachPastMonthCarriesItsOwnPeak(t *testing.T) {
	const february, march, april = 31 * 24 * oneHour, 59 * 24 * oneHour, 90 * 24 * oneHour
	want := []ledger.CarriedPeak{{Until: february, Watts: 1000}, {From: february, Until: march, Watts: 2000}}
	s := New()
	s.At, s.Policy, s.Book = april, policyOfTexts(t, chargedSite...), &ledger.Book{At: april}
	docs := s.Policy.Prices(config.Key{Kind: config.KindSite, Name: "north"}, "")
	s.Pricing.Terms = map[string][]Terms{"Site/north": {{Documents: docs}, {From: march, Documents: docs, Backdated: 1}}}
	for i, end := range []workload.Instant{february, march, april} {
		s.Book.Hours = append(s.Book.Hours, ledger.Hour{At: end - oneHour, Lines: []ledger.Line{
			{Site: "north", Use: ledger.Peaked, Booked: ledger.Booked{Energy: 5e6 + 2e6*workload.Money(i+1)}},
			{Site: "north", Use: workload.Mining, Booked: ledger.Booked{Energy: 1e6}},
			{Site: "south", Use: ledger.Peaked, Booked: ledger.Booked{Energy: 1e6}},
		}})
	}
	for at, months := range map[workload.Instant]int{march - 1: 1, march: 2, april: 2} {
		s.At = at
		expect.Equal(t, "by the amounts", s.bookedPeaks("north"), want[:months])
	}
	expect.Equal(t, "of a deleted site", s.bookedPeaks("south"), nil)
	peak := ledger.Peak{PeakTerms: ledger.PeakTerms{From: february, Until: march}, Watts: 2000, Earlier: [11]int64{1000}}
	s.Book.Peaks = map[workload.SiteName]ledger.Peak{"north": peak, "south": peak}
	expect.Equal(t, "by the running peak", s.LoadOf("north"), ledger.Load{Until: april, Carried: []ledger.CarriedPeak{want[1], want[0]}})
	expect.Equal(t, "a deleted site's load", s.LoadOf("south"), ledger.Load{})
}
