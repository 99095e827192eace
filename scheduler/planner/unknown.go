package planner

import (
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// EnergyAhead is EnergySteps with what is decided by wherever no price is known: the
// highest price of the site's last day, be it from before the price was lost or the
// feed's own last word. A site that never had a price borrows that of the dearest
// other. What pays even then pays; what would pay only with free energy is not begun.
func EnergyAhead(v *state.View, set *config.Set, quotes market.Quotes, name workload.SiteName, from, until workload.Instant) []Step {
	steps := EnergySteps(set, quotes, name, from, until)
	if !tariffOf(set, name) || v.Book == nil {
		return steps
	}
	highest := int64(0)
	for i := range steps {
		if steps[i].Known {
			continue
		}
		if highest == 0 {
			highest = highestOf(v.Book, name)
		}
		steps[i].Assumed = max(steps[i].Assumed, highest)
		if steps[i].Assumed == 0 {
			for other := range v.Book.Energy { // the highest of all: order does not matter
				steps[i].Assumed = max(steps[i].Assumed, highestOf(v.Book, other))
			}
		}
	}
	return steps
}

// tariffOf reports whether a site has a tariff. Without one its energy is nobody's
// affair.
func tariffOf(set *config.Set, name workload.SiteName) bool {
	site := set.Site(name)
	return site != nil && set.Tariff(site.Tariff) != nil
}

// highestOf is the highest energy price of a site that its book remembers, a day, and
// at least a millionth; 0 where it knows of none. While a price is unknown it stays
// what it was when the price was lost.
func highestOf(b *ledger.Book, name workload.SiteName) int64 {
	e := b.Energy[name]
	highest := e.Now.Assumed
	for _, s := range e.Past {
		if s.Known {
			highest = max(highest, s.MicroPerKWh, 1)
		}
	}
	return highest
}

// samples is how often an hour's price is looked at: exchanges change it every 5, 15,
// 30 or 60 minutes.
const samples = 12

// HourPrice is the mean price of a kWh at a site in an hour of the past, rounded up.
// read tells what the tariff's feed or exchange rate said at an instant; ok is false unless all of
// the hour has a price.
func HourPrice(set *config.Set, name workload.SiteName, hour workload.Instant, read func(feed string, at workload.Instant) (market.Observation, bool)) (microPerKWh int64, ok bool) {
	if !tariffOf(set, name) {
		return 0, false
	}
	site := set.Site(name)
	sum := int64(0)
	for i := range workload.Instant(samples) {
		at := hour + i*workload.HourMillis/samples
		tariff := set.TariffAt(site, at)
		if tariff == nil {
			return 0, false
		}
		var value *int64
		if tariff.Feed != "" {
			o, ok := read(tariff.Feed, at)
			if !ok || o.Unit != market.UnitEnergy {
				return 0, false
			}
			value = &o.Value
		}
		if tariff.FX != "" {
			rates := market.Quotes{}
			legs, _ := set.Legs(tariff.FX, tariff.Currency)
			for _, l := range legs {
				if o, ok := read(l.Feed, at); ok {
					rates[l.Feed] = market.Quote{Observation: o}
				}
			}
			if tariff, ok = market.TariffIn(set, rates, tariff, at); !ok {
				return 0, false
			}
		}
		micro, ok := tariff.PriceAt(at, site.Location(), value)
		if !ok || micro > maxEnergyMicro || micro < -maxEnergyMicro {
			return 0, false
		}
		sum += micro
	}
	return workload.MulDiv(sum, 1, samples, workload.Up), true
}

// HourYield is the mean that a coin's work earned in an hour of the past, rounded down,
// with the quotes that the hour began with. read tells what a feed said at an instant;
// ok is false unless all of the hour has a price.
func HourYield(set *config.Set, name workload.CoinName, hour workload.Instant, read func(feed string, at workload.Instant) (market.Observation, bool)) (price workload.Hashprice, from []market.Observation, ok bool) {
	if set.Coin(name) == nil {
		return price, nil, false
	}
	var yields []workload.Hashprice
	for i := range workload.Instant(samples) {
		at := hour + i*workload.HourMillis/samples
		quotes := market.Quotes{}
		for _, ref := range set.Earns(name) {
			if ref == nil {
				continue
			}
			o, ok := read(ref.Feed, at)
			if !ok {
				return price, nil, false
			}
			quotes[ref.Feed] = (market.Quote{Observation: o})
			if i == 0 {
				from = append(from, o)
			}
		}
		y, _, ok := market.Yield(set, name, quotes, at)
		if !ok {
			return price, nil, false
		}
		yields = append(yields, y)
	}
	return market.MeanYield(yields), from, true
}
