package config

import (
	"cmp"
	"reflect"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Quantity is what a charge counts.
type Quantity string

const (
	QuantityEnergy   Quantity = "energy"
	QuantityPeak     Quantity = "the peak draw"
	QuantityTime     Quantity = "time"
	QuantityPromised Quantity = "promised power"
)

// Price is money per unit. An empty Unit is MW-year, the only one that earlier releases store.
type Price struct {
	Amount
	Unit string `json:"unit,omitempty" since:"12"`
}

const releasedUnit = "MW-year"

// priceUnits lists the units of a Tariff's price, and those of a Calendar's credit.
var priceUnits = map[string][]string{
	"price":  {"kWh", "MWh", "kW", "h", "day", "month", "year", "kW-h", "MW-h", "kW-day", "MW-day", "kW-month", "MW-month", "kW-year", "MW-year"},
	"credit": {"MW-year", "kW-year", "MW-season", "kW-season", "MW-month", "kW-month", "MW-day", "kW-day", "MW-h", "kW-h"},
}

// Per splits the unit of time or of promised power. watts is 0 for time alone.
func (p Price) Per() (watts int64, period string) {
	power, period, both := strings.Cut(cmp.Or(p.Unit, releasedUnit), "-")
	switch {
	case !both:
		return 0, p.Unit
	case power == "kW":
		return 1000, period
	}
	return 1_000_000, period
}

// Quantity returns what the unit counts.
func (p Price) Quantity() Quantity {
	switch p.Unit {
	case "kWh":
		return QuantityEnergy
	case "kW":
		return QuantityPeak
	case "h", "day", "month", "year":
		return QuantityTime
	}
	return QuantityPromised
}

func (p Price) String() string {
	return showDecimal(p.Micro, 6) + " " + p.Currency + "/" + cmp.Or(p.Unit, releasedUnit)
}

func parsePrice(text string, units []string) (Price, error) {
	for _, unit := range units {
		micro, currency, err := workload.ParseRate(text, workload.Per(unit))
		if err != nil {
			continue
		}
		if unit == "MWh" {
			amount, err := parseAmount("energyPrice", "", text)
			return Price{amount, "kWh"}, err
		}
		return Price{Amount{int64(micro), currency}, strings.TrimPrefix(unit, releasedUnit)}, nil
	}
	return Price{}, bad("%q is not an amount with a unit, such as 2.10 USD/%s; the other units are %s", text, units[0], strings.Join(units[1:], ", "))
}

// Threshold bounds a tier. Its Unit is W, Wh (in a month), Wh/day, or Wh/kW (of the month's peak).
type Threshold struct {
	Amount int64  `json:"amount"`
	Unit   string `json:"unit"`
}

func (t Threshold) String() string {
	if per, energy := strings.CutPrefix(t.Unit, "Wh"); energy {
		return showScalar("wattHours", reflect.ValueOf(t.Amount)) + per
	}
	return showScalar("watts", reflect.ValueOf(t.Amount))
}

func parseThreshold(text string) (Threshold, error) {
	if watts, err := workload.ParseWatts(text); err == nil && watts >= 0 {
		return Threshold{watts, "W"}, nil
	}
	for _, per := range []string{"", "/day", "/kW"} {
		if wattHours, err := workload.ParseWattHours(strings.TrimSuffix(text, per)); err == nil && wattHours >= 0 {
			return Threshold{wattHours, "Wh" + per}, nil
		}
	}
	return Threshold{}, bad("%q is not the bound of a tier: write 20000kWh for a month, 30kWh/day, 200kWh/kW or 100kW", text)
}
