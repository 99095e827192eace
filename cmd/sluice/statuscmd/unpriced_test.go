package statuscmd

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func TestWordsOfUnknownAndConvertedPrices(t *testing.T) {
	for want, m := range map[string]*sluicev1.MoneyPerHour{
		"":                                    {Revenue: 1, Energy: 1},
		", without 3.03 kWh of unknown price": {UnpricedW: 3031},
		", without the mining of 1 device at an unknown price":                                {UnpricedDevices: 1},
		", without 0.50 kWh of unknown price and the mining of 2 devices at an unknown price": {UnpricedW: 500, UnpricedDevices: 2},
	} {
		if got := describeUnpriced(m); got != want {
			t.Errorf("%v: %q, want %q", m, got, want)
		}
	}
	q := &sluicev1.Quote{Feed: "power", Value: 108_000, Unit: "micro_per_kwh", Currency: "USD", AtMs: 10 * workload.HourMillis, AgeMs: workload.HourMillis,
		Converted: &sluicev1.Conversion{Currency: "EUR", Value: 100_000, RateMicro: 1_080_000, Feed: "ecb", AtMs: 9 * workload.HourMillis}}
	if got, want := describeQuote(q, "USD"), "power  0.1080 USD/kWh = 0.1000 EUR/kWh at 1 EUR = 1.0800 USD (ecb, 2 h old)  1 h old"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	q.Converted.PerOurs, q.Converted.RateMicro = true, 925_900
	if got, want := describeQuote(q, "USD"), "power  0.1080 USD/kWh = 0.1000 EUR/kWh at 1 USD = 0.9259 EUR (ecb, 2 h old)  1 h old"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
