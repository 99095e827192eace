package market

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

func TestConvert(t *testing.T) {
	docs, err := config.Parse("x.yaml", []byte(`{kind: Feed, name: power, sources: [{file: /p}], unit: EUR/MWh, fx: eur}
---
{kind: Feed, name: coin, sources: [{file: /p}], currency: EUR, fx: eur}
---
{kind: Feed, name: yen, sources: [{file: /p}], unit: JPY/kWh, fx: jpy}
---
{kind: Feed, name: hash, sources: [{file: /p}], unit: BTC/PH/day, fx: btc}
---
{kind: Feed, name: dollars, sources: [{file: /p}], unit: USD/MWh}
---
{kind: Feed, name: eur, sources: [{file: /p}], currency: USD, gate: {stale: 48h}}
---
{kind: Feed, name: jpy, sources: [{file: /p}], currency: JPY, unit: USD/JPY}
---
{kind: Feed, name: btc, sources: [{file: /p}], currency: USD}
`))
	if err != nil {
		t.Fatal(err)
	}
	set := config.NewSet(docs...)
	if issues := config.Validate(set); len(issues) > 0 {
		t.Fatal(issues)
	}
	rates := Quotes{}
	for name, micro := range map[string]int64{"eur": 1_085_000, "jpy": 151_230_000, "btc": 64_000_000_000} {
		rates[name] = Quote{Observation: Observation{Feed: name, Value: micro, Unit: UnitPrice, At: now}}
	}
	hash, _, _ := workload.ParseHashprice("0.00053", "BTC/PH/day")
	for _, tt := range []struct {
		feed  string
		unit  Unit
		value int64
		scale uint8
		want  int64 // by hand
	}{
		{"power", UnitEnergy, 100_001, 0, 108_502},                // 108501.085: what is paid goes up
		{"power", UnitEnergy, -100_001, 0, -108_501},              // and so does what is paid to us
		{"coin", UnitPrice, 100_001, 0, 108_501},                  // what is earned goes down
		{"yen", UnitEnergy, 30_000_000, 0, 198_374},               // 30 JPY / 151.23
		{"hash", UnitHashprice, hash.MicroPerHour, hash.Scale, 0}, // see below
		{"dollars", UnitEnergy, 100_001, 0, 100_001},
	} {
		o := Observation{Feed: tt.feed, Value: tt.value, Scale: tt.scale, Unit: tt.unit, At: now}
		got, err := Convert(set, rates, o, now)
		if tt.feed == "hash" {
			if p := (workload.Hashprice{MicroPerHour: got.Value, Scale: got.Scale}); err != nil || p.Gross(1e18) != 1_413_333 { // 1 PH/s, in milli-hashes
				t.Errorf("hashprice in BTC: %+v, %d an hour for 1 PH/s, %v", got, p.Gross(1e18), err)
			}
			continue
		}
		if err != nil || got.Value != tt.want || (tt.feed != "dollars" && (got.FX.Value != tt.value || got.FX.Currency == "" || got.FX.At != now)) {
			t.Errorf("%s %d: %+v, %v, want %d", tt.feed, tt.value, got, err, tt.want)
		}
	}

	// A price is known for as long as its rate is.
	o, _ := Convert(set, rates, Observation{Feed: "power", Value: 1, Unit: UnitEnergy, At: now}, now)
	o.At += 72 * workload.HourMillis
	quotes := Quotes{"power": {Observation: o}}
	for hours, want := range map[workload.Instant]bool{47: true, 49: false} {
		if _, fresh := quotes.Fresh(set, "power", now+hours*workload.HourMillis); fresh != want {
			t.Errorf("a price %d hours after its exchange rate: fresh %t", hours, fresh)
		}
	}
	if _, err := Convert(set, rates, Observation{Feed: "power", Value: 1, Unit: UnitEnergy}, now+49*workload.HourMillis); err == nil || !strings.Contains(err.Error(), "no recent exchange rate") {
		t.Errorf("converted by an old rate: %v", err)
	}
	if _, err := Convert(set, Quotes{}, Observation{Feed: "power", Value: 1, Unit: UnitEnergy}, now); err == nil {
		t.Error("converted without a rate")
	}
}

// A central bank tells both currencies for 1 of its own.
func TestARateOfTwoSteps(t *testing.T) {
	const policy = `{kind: Feed, name: power, sources: [{value: 80}], unit: GBP/MWh, fx: pound}
---
{kind: Feed, name: pound, sources: [{value: 0.876}], currency: GBP, unit: EUR/GBP, via: dollar}
---
{kind: Feed, name: dollar, sources: [{value: 1.178}], currency: USD}
`
	for change, want := range map[[2]string]string{
		{"", ""}: "1 GBP = 1.3447 USD",
		{"0.876}], currency: GBP", "1.14155}], currency: EUR"}: "1 GBP = 1.3447 USD",
		{"1.178", "0.438"}:      "1 USD = 2.0000 GBP",
		{"1.178", "1178"}:       "not plausible",
		{", via: dollar", ""}:   "let via name the feed with the second step",
		{"via:", "fx:"}:         "via: dollar instead of fx",
		{", unit: EUR/GBP", ""}: "needs the pair",
		{"currency: USD", "currency: USD, unit: CHF/USD"}: "does not convert EUR into USD",
	} {
		docs, err := config.Parse("x.yaml", []byte(strings.Replace(policy, change[0], change[1], 1)))
		if err != nil {
			t.Fatal(err)
		}
		set, rates, got := config.NewSet(docs...), Quotes{}, ""
		for _, issue := range config.Validate(set) {
			got += issue.Text + issue.Next
		}
		for _, name := range []string{"pound", "dollar"} {
			micro, _ := workload.ParseMicro(set.Feed(name).Sources[0].Value)
			rates[name] = Quote{Observation: Observation{Feed: name, Value: micro, Unit: UnitPrice, At: now}}
		}
		if c, err := RateOf(set, rates, set.Feed("power"), now); got == "" && err == nil {
			got = c.FormatRate("USD")
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", change, got, want)
		}
	}
}
