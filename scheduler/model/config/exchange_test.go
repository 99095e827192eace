package config

import (
	"strings"
	"testing"
)

// An exchange rate's currency decides its direction. An ambiguous or inverted rate is refused, and the
// error lists the choices.
func TestExchangeRates(t *testing.T) {
	for _, tt := range []struct{ ours, power, rate, want string }{
		{"USD", "unit: EUR/MWh, fx: r", "currency: USD, sources: [{value: 1.08}]", ""},
		{"USD", "unit: EUR/MWh, fx: r", "currency: USD, unit: USD/EUR, sources: [{value: 1.08}]", ""},
		{"USD", "unit: EUR/MWh, fx: r", "currency: USD, unit: EUR/USD, sources: [{value: 1.08}]", ""},
		{"USD", "unit: EUR/MWh, fx: r", "currency: EUR, unit: EUR/USD, sources: [{value: 0.92}]", ""},
		{"EUR", "unit: USD/MWh, fx: r", "currency: USD, sources: [{value: 1.08}]", ""}, // per euro, as the ECB has it
		{"USD", "unit: JPY/kWh, fx: r", "currency: JPY, unit: USD/JPY, sources: [{value: 151.2}]", ""},
		{"USD", "unit: USD/MWh, fx: r", "currency: JPY, unit: USD/JPY, sources: [{value: 151.2}]", ""}, // nothing to convert
		{"USD", "unit: EUR/MWh, fx: r", "unit: EUR/USD, sources: [{value: 1.08}]", `"r" does not specify the currency of its value`},
		{"USD", "unit: EUR/MWh, fx: r", "currency: USD, unit: GBP/USD, sources: [{value: 1.3}]", "does not convert EUR into USD"},
		{"USD", "unit: EUR/MWh, fx: r", "currency: GBP, sources: [{value: 1.3}]", "neither EUR nor USD"},
		{"USD", "unit: EUR/MWh, fx: r", "unit: USD/MWh, sources: [{value: 1.3}]", "not an exchange rate"},
		{"USD", "unit: JPY/kWh, fx: r", "currency: USD, sources: [{value: 151.2}]", "1 JPY for 151.200000 USD, which is not plausible"},
		{"USD", "unit: EUR/MWh, fx: r", "currency: USD, sources: [{value: 0}]", "not an exchange rate"},
		{"USD", "unit: KRW/kWh, fx: r", "currency: USD, sources: [{value: 0.000724}]", "too few digits"},
		{"USD", "unit: EUR/MWh, fx: r", "currency: USD, fx: power, sources: [{value: 1.08}]", "sets fx itself"},
		{"USD", "unit: EUR/MWh, fx: power", "currency: USD, sources: [{value: 1.08}]", "is the feed itself"},
		{"USD", "fx: r", "currency: USD, sources: [{value: 1.08}]", "their currency is not given"},
		{"USD", "unit: EUR/MWh", "currency: USD, sources: [{value: 1.08}]", "name the exchange rate's feed in fx"},
		{"USD", "unit: EUR/MWh, currency: USD", "currency: USD, sources: [{value: 1.08}]", "unit: is in EUR but currency says USD"},
	} {
		text := "kind: Cluster\nname: default\ncurrency: " + tt.ours + "\n---\n{kind: Feed, name: power, sources: [{value: 50}], " + tt.power + "}\n---\n{kind: Feed, name: r, " + tt.rate + "}\n"
		docs, err := Parse("x.yaml", []byte(text))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		var got []string
		for _, i := range Validate(NewSet(docs...)) {
			got = append(got, i.String())
		}
		if all := strings.Join(got, "\n"); (all == "") != (tt.want == "") || !strings.Contains(all, tt.want) {
			t.Errorf("%s in %s by %s: %q, want %q", tt.power, tt.ours, tt.rate, all, tt.want)
		}
	}
}

// No amount is silently converted at a rate of 1.
func TestAmountsAreInTheAccountingCurrency(t *testing.T) {
	docs, err := Parse("x.yaml", []byte("kind: Cluster\nname: default\ncashFloor: 5 EUR/h\n"))
	if err != nil {
		t.Fatal(err)
	}
	if issues := Validate(NewSet(docs...)); len(issues) != 1 || issues[0].Path != "cashFloor" {
		t.Errorf("%v", issues)
	}
}
