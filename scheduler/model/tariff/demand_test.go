package tariff

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
)

func TestASupposedPeakReplacesTheMeasuredOne(t *testing.T) {
	d := winterContract(t, `{price: 1 USD/kW}`).demands(february)[0]
	d.Suppose(7000)
	expect.Equal(t, "peak", d.Watts(), 7000)
	expect.Equal(t, "free draw", d.Free(), 7000)
}

func TestEachPricedAveragingTimeHasItsOwnPeak(t *testing.T) {
	c := winterContract(t, `{price: 1 USD/kW}, {price: 1 USD/kW, peak: 2h}, {price: 0 USD/kW, peak: 1h}`)
	expect.Equal(t, "peaks", len(c.demands(february)), 2)
	expect.Equal(t, "a month that the load just reaches is measured", c.DemandsAt(february.Until)[0].Measured, true)
}

func TestAMinimumOutlastsAChangeOfAnotherCharge(t *testing.T) {
	const charge = `{price: 1 USD/kW, minimum: 46kW}`
	expect.Equal(t, "February", februaryBill(winterContract(t, charge, charge+`, {price: 1 USD/day}`)), "60.00")
}

func TestAMeanOfDaysCountsOnlyRecordedDays(t *testing.T) {
	c := winterContract(t, `{price: 1 USD/kW, meanOf: 3}`)
	c.load.Until = february.From + 48*hour
	expect.Equal(t, "two days", c.demands(february)[0].Watts(), 25_000)
	expect.Equal(t, "none", c.DemandsAt(february.Until)[0].Watts(), 0)
}

// An earlier release has measured 50 kW in January and 20 kW in February, without their times.
func TestWhichChargesBillACarriedPeak(t *testing.T) {
	load := ledger.Load{Carried: []ledger.CarriedPeak{
		{From: newYear, Until: february.From, Watts: 50_000}, {From: february.From, Until: february.Until, Watts: 20_000},
	}}
	for keys, want := range map[string]string{
		`charges: [{price: 1 USD/kW}]`:                                                    "20.00",
		`charges: [{price: 1 USD/kW, hours: "12:00-18:00"}]`:                              "0.00",
		`charges: [{price: 1 USD/kW, days: mon-fri}]`:                                     "0.00",
		`charges: [{price: 1 USD/kW, months: feb, ratchet: {share: 80%}}]`:                "40.00",
		`demandCharge: {price: 1 USD/kW, per: month, hours: "12:00-18:00"}`:               "20.00",
		`demandCharge: {price: 1 USD/kW, per: month, months: jul, minimum: 45kW}`:         "45.00",
		`demandCharge: {price: 1 USD/kW, per: month, ratchet: {share: 80%, season: jul}}`: "20.00",
	} {
		set := policyWith(t, "{kind: Tariff, name: t, currency: USD, bands: [{price: 0 USD/kWh}], "+keys+"}")
		expect.Equal(t, keys, februaryBill(Source{View: viewOf(set, load)}.Contract("s", february.From)), want)
	}
}
