package market

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// ConvertQuote turns a feed's decimal into an Observation. unit is the feed's;
// a plain number without unit is a price in the feed's currency.
func ConvertQuote(feed, decimal, unit, currency string, at workload.Instant, source string) (Observation, error) {
	o := Observation{Feed: feed, At: at, Source: source}
	wrong := func(err error) (Observation, error) {
		return Observation{}, workload.Errorf(workload.Invalid, "feed %s: %s: %w", feed, source, err)
	}
	switch {
	case unit == config.UnitDifficulty:
		o.Unit = UnitDifficulty
	case unit == config.UnitCoins:
		o.Unit = UnitCoins
	case strings.HasSuffix(unit, "/kWh") || strings.HasSuffix(unit, "/MWh"):
		v, of, err := workload.ParseEnergyPrice(strings.TrimSpace(decimal) + " " + unit)
		if err != nil {
			return wrong(err)
		}
		if currency != "" && of != currency {
			return wrong(fmt.Errorf("unit %q is not in the feed's currency %s", unit, currency))
		}
		o.Unit, o.Value = UnitEnergy, v
	case strings.Count(unit, "/") >= 2:
		p, of, err := workload.ParseHashprice(strings.TrimSpace(decimal), unit)
		if err != nil {
			return wrong(err)
		}
		if currency != "" && of != currency {
			return wrong(fmt.Errorf("unit %q is not in the feed's currency %s", unit, currency))
		}
		o.Unit, o.Value, o.Scale = UnitHashprice, p.MicroPerHour, p.Scale
	default:
		if _, _, pair := config.Pair(unit); unit != "" && unit != currency && !pair {
			return wrong(fmt.Errorf("unit %q is not known", unit))
		}
		o.Unit = UnitPrice
	}
	if o.Unit == UnitEnergy || o.Unit == UnitHashprice {
		return o, nil
	}
	number, err := workload.ParseDecimal(strings.TrimSpace(decimal))
	switch {
	case err != nil:
		return wrong(fmt.Errorf("%q is not a decimal number", decimal))
	case o.Unit == UnitDifficulty && number.Sign() <= 0:
		return wrong(fmt.Errorf("difficulty %q is not positive", decimal))
	case o.Unit == UnitCoins && number.Sign() < 0:
		return wrong(fmt.Errorf("block reward %q is negative", decimal))
	case number.Sign() < 0:
		return wrong(fmt.Errorf("price %q is negative", decimal))
	case !o.set(number):
		return wrong(fmt.Errorf("%q is out of range", decimal))
	}
	return o, nil
}
