package config

import (
	"strings"
	"testing"
)

const contracts = `kind: Site
name: north
zone: Europe/Berlin
power: {cap: 1MW}
tariff: next
---
kind: Tariff
name: next
currency: USD
from: 2027-01-01
until: 2027-12-31
otherwise: old
bands:
  - {price: 0.18 USD/kWh, days: mon-fri, hours: "16:00-21:00", months: jun-sep}
  - {price: 0.09 USD/kWh}
demandCharge: {price: 21 USD/kW, per: month, hours: "16:00-21:00", ratchet: {share: 80%}}
fixed: 500 USD/month
---
kind: Tariff
name: old
currency: USD
bands: [{price: 0.05 USD/kWh}]
`

func contractSet(t *testing.T, text string) *Set {
	t.Helper()
	docs, err := Parse("contracts.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return NewSet(docs...)
}

func TestWrongContractsAreRefused(t *testing.T) {
	for _, c := range [][3]string{
		{"{price: 0.09 USD/kWh}", "{price: 0.09 USD/kWh, months: jan-nov}", "without a price"},
		{"jun-sep", "summer", "are not months"},
		{"per: month", "per: year", "counts months"},
		{"share: 80%", "share: 80%, months: 12", "at most 11"},
		{"until: 2027-12-31", "until: 2026-12-31", "is before from"},
		{"otherwise: old", "otherwise: next", "circle"},
		{"otherwise: old", "otherwise: older", "no Tariff named"},
	} {
		docs, err := Parse("contracts.yaml", []byte(strings.Replace(contracts, c[0], c[1], 1)))
		said := ""
		if err != nil {
			said = err.Error()
		} else if issues := Validate(NewSet(docs...)); len(issues) > 0 {
			said = issues[0].String()
		}
		if !strings.Contains(said, c[2]) {
			t.Errorf("%s: %q, want %q", c[1], said, c[2])
		}
	}
}
