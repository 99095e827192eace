package config

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

const tariffHead = "kind: Tariff\nname: t\ncurrency: USD\n"

func TestAWrongChargeGetsOneErrorAtItsKey(t *testing.T) {
	for charge, want := range map[string]string{
		"{name: empty}":                                        "",
		"{price: 1 USD/kVA}":                                   ".price",
		"{price: 1 EUR/kWh}":                                   ".price",
		"{price: -1 USD/kW}":                                   ".price",
		"{price: 13 USD/kW-month}":                             ".price",
		"{price: 1 USD/kW, upTo: 5kWh}":                        ".upTo",
		"{price: 1 USD/kWh, above: 5kW}":                       ".above",
		"{price: 1 USD/kWh, above: 5kWh, upTo: 5kWh}":          ".upTo",
		"{price: 1 USD/kWh, upTo: 5}":                          ".upTo",
		"{price: 1 USD/kW, use: mining}":                       ".use",
		"{price: 1 USD/month, power: 1kW}":                     ".power",
		"{price: 1 USD/kW, per: day, ratchet: {share: 50%}}":   ".ratchet",
		"{feed: spot, upTo: 5kWh}":                             ".feed",
		"{price: 1 USD/kW, days: mon, windows: [{days: tue}]}": ".windows",
	} {
		_, err := Parse("t.yaml", []byte(tariffHead+"charges: [{price: 1 USD/kWh}, "+charge+"]"))
		if list, ok := errors.AsType[*Errors](err); !ok || len(list.List) != 1 || list.List[0].Path != "charges[1]"+want {
			t.Errorf("%s: got %v, want one error at charges[1]%s", charge, err, want)
		}
	}
}

func TestChargesMustPriceEveryHour(t *testing.T) {
	_, err := Parse("t.yaml", []byte(tariffHead+`charges: [{price: 1 USD/kWh, hours: "06:00-22:00"}, {price: 1 USD/kWh, days: mon-sat, hours: "22:00-06:00"}]`))
	if want := "Mondays in January at 00:00"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error that names %s", err, want)
	}
}

func TestReleasedFormsAreStoredAsBefore(t *testing.T) {
	set := contractSet(t, tariffHead+"feed: f\ndemandCharge: [{price: 1 USD/kW, per: month, days: mon}]\n---\n{kind: Calendar, name: c, reduce: {to: 1kW}, credit: 1 USD/MW-year}")
	got, err := json.Marshal(set)
	for _, want := range []string{`"demand_charge":{"price":{"micro":1000000,"currency":"USD"},"per":"month","days":1}`, `"credit":{"micro":1000000,"currency":"USD"}`} {
		if err != nil || !strings.Contains(string(got), want) {
			t.Errorf("got %s, %v; want %s in it", got, err, want)
		}
	}
}

func TestChargesMustPriceEveryTier(t *testing.T) {
	for _, bound := range []string{"above", "upTo"} {
		if _, err := Parse("t.yaml", []byte(tariffHead+"charges: [{price: 1 USD/kWh, "+bound+": 5MWh}]")); err == nil {
			t.Errorf("%s alone: got no error, want a refusal", bound)
		}
	}
}
