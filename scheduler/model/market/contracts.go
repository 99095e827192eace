package market

import (
	"math"
	"math/big"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Converted returns a policy with its tariffs and pay in the accounting currency, at the last known rates. A stale
// rate is closer to the truth than a demand charge of zero.
func Converted(set *config.Set, quotes Quotes) *config.Set {
	return set.Converted(func(feed, currency string) config.Convert {
		by, _ := Exchange(set, quotes, feed, currency, 0)
		return by
	})
}

// Exchange converts a currency by the last rate of a feed, and is nil where none is known. fresh
// tells whether that rate counts at an instant.
func Exchange(set *config.Set, quotes Quotes, feed, currency string, now workload.Instant) (by config.Convert, fresh bool) {
	if currency == set.Cluster().Currency {
		return func(micro int64, _ bool) int64 { return micro }, true
	}
	legs, _ := set.Legs(feed, currency)
	rates := Quotes{}
	for _, l := range legs {
		rates[l.Feed] = quotes[l.Feed]
		// A change that adds a constant is priced before the log holds its quote.
		if sources := set.Feed(l.Feed).Sources; len(sources) == 1 && sources[0].Value != "" {
			if micro, err := workload.ParseMicro(sources[0].Value); err == nil {
				rate := Observation{Value: micro, Unit: UnitPrice, At: now}
				if logged := quotes[l.Feed]; logged.Value == micro {
					rate.Exact = logged.Exact
				}
				rates[l.Feed] = Quote{Observation: rate}
			}
		}
	}
	c, err := rateOf(set, rates, feed, currency, 0)
	if err != nil {
		return nil, false
	}
	_, err = rateOf(set, rates, feed, currency, now)
	return func(micro int64, paid bool) int64 {
		r := c.ratio()
		r.Mul(r, new(big.Rat).SetInt64(micro))
		v, rest := new(big.Int).DivMod(r.Num(), r.Denom(), new(big.Int)) // Euclidean division rounds down.
		if paid && rest.Sign() > 0 {
			v.Add(v, big.NewInt(1))
		}
		if !v.IsInt64() {
			return int64(v.Sign()) * math.MaxInt64
		}
		return v.Int64()
	}, err == nil
}

// TariffIn is a tariff in the accounting currency. fresh is false where its exchange rate is too
// old, or unknown, at an instant.
func TariffIn(set *config.Set, quotes Quotes, t *config.Tariff, now workload.Instant) (ours *config.Tariff, fresh bool) {
	if t == nil || t.FX == "" {
		return t, true
	}
	by, fresh := Exchange(set, quotes, t.FX, t.Currency, now)
	return t.Converted(set.Cluster().Currency, by), fresh
}
