package market

import (
	"maps"
	"math"
	"math/big"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Conversion records a converted value's original amount, and the exchange rate that was applied.
type Conversion struct {
	Currency string `json:"currency"` // Currency is the currency of Value.
	Value    int64  `json:"value"`    // It is in the observation's unit, for 10^Scale hashes/s.
	Scale    uint8  `json:"scale,omitempty"`
	// Rate is millionths of the accounting currency for one unit of Currency or, where
	// PerOurs is set, of Currency for one unit of the accounting currency.
	Rate    int64            `json:"rate"`
	PerOurs bool             `json:"per_ours,omitempty"`
	Feed    string           `json:"feed"` // This feed gave the rate, from Source.
	At      workload.Instant `json:"at"`
	Source  string           `json:"source,omitempty"`
	// Exact and ExactRate are Value and Rate as decimals, where those cannot hold them.
	Exact     string `json:"exact,omitempty" since:"12"`
	ExactRate string `json:"exact_rate,omitempty" since:"12"`
}

// RateNumber returns the exchange rate with all its digits.
func (c Conversion) RateNumber() *big.Rat { return UnitPrice.number(c.Rate, c.ExactRate) }

// ratio returns the value of one foreign unit in the accounting currency.
func (c Conversion) ratio() *big.Rat {
	r := c.RateNumber()
	if c.PerOurs {
		return r.Inv(r)
	}
	return r
}

// RateOf finds the exchange rate that a feed is converted by. Its Value is not set.
// Errors: Unavailable while no fresh rate is known, Invalid where it cannot be right.
func RateOf(set *config.Set, quotes Quotes, f *config.Feed, now workload.Instant) (Conversion, error) {
	return rateOf(set, quotes, f.FX, set.Foreign(f), now)
}

func rateOf(set *config.Set, quotes Quotes, feed, currency string, now workload.Instant) (Conversion, error) {
	c := Conversion{Currency: currency, Feed: feed}
	legs, err := set.Legs(feed, c.Currency)
	if err != nil {
		return c, err
	}
	for i, l := range legs {
		q, fresh := quotes.Fresh(set, l.Feed, now)
		if !fresh || q.Unit != UnitPrice {
			return c, workload.Errorf(workload.Unavailable, "%q has no recent exchange rate, so prices in %s cannot be converted to %s", l.Feed, c.Currency, set.Cluster().Currency)
		}
		if err := checkRate(l, q.Observation); err != nil {
			return c, workload.Errorf(workload.Invalid, "%q says %w", l.Feed, err)
		}
		if i == 0 {
			c.Rate, c.ExactRate, c.PerOurs, c.At, c.Source = q.Value, q.Exact, l.Inverse, q.At, q.Source
		} else {
			c.chain(Conversion{Rate: q.Value, ExactRate: q.Exact, PerOurs: l.Inverse, Feed: l.Feed})
		}
	}
	return c, nil
}

// checkRate refuses an implausible rate. A small exact rate is checked by its reciprocal, as millionths would keep
// too few of its digits.
func checkRate(l config.Leg, rate Observation) error {
	err := l.Plausible(rate.Value)
	if r := rate.Number(); err != nil && rate.Exact != "" && r.Sign() > 0 {
		reciprocal, _ := UnitPrice.toFixed(r.Inv(r))
		l.Inverse = !l.Inverse
		if l.Plausible(reciprocal) == nil {
			return nil
		}
	}
	return err
}

// chain adds a second conversion. The combined rate is rounded to the nearest millionth, in the direction in which
// it is at least 1 and so keeps seven digits.
func (c *Conversion) chain(second Conversion) {
	r := c.ratio()
	r.Mul(r, second.ratio())
	if c.PerOurs = r.Cmp(big.NewRat(1, 1)) < 0; c.PerOurs {
		r.Inv(r)
	}
	r.Add(r.Mul(r, big.NewRat(1_000_000, 1)), big.NewRat(1, 2))
	c.Rate, c.ExactRate = math.MaxInt64, ""
	if n := new(big.Int).Quo(r.Num(), r.Denom()); n.IsInt64() {
		c.Rate = n.Int64()
	}
	c.Source += ", via " + second.Feed
}

// Convert brings an observation of a foreign-currency feed into the accounting currency, at the present rate. It
// rounds costs up and income down. Other observations stay as they are.
func Convert(set *config.Set, quotes Quotes, o Observation, now workload.Instant) (Observation, error) {
	f := set.Feed(o.Feed)
	if f == nil || !o.Unit.IsMoney() || set.Foreign(f) == "" {
		return o, nil
	}
	c, err := RateOf(set, quotes, f, now)
	if err != nil {
		return o, err
	}
	c.Value, c.Scale, c.Exact = o.Value, o.Scale, o.Exact
	r := c.ratio()
	r.Mul(r, new(big.Rat).SetInt64(o.Value))
	fits := true
	switch o.Unit {
	case UnitHashprice:
		var p workload.Hashprice
		p, fits = hashprice(r, o.Scale)
		o.Value, o.Scale = p.MicroPerHour, p.Scale
	case UnitPrice:
		price := o.Number()
		fits = o.set(price.Mul(price, c.ratio()))
	default:
		v, rest := new(big.Int).DivMod(r.Num(), r.Denom(), new(big.Int)) // Euclidean division rounds down.
		if o.Unit == UnitEnergy && rest.Sign() > 0 {
			v.Add(v, big.NewInt(1))
		}
		o.Value, fits = v.Int64(), v.IsInt64()
	}
	if !fits {
		return o, workload.Errorf(workload.Invalid, "feed %s: %d x %s is out of range", o.Feed, c.Value, r.RatString())
	}
	o.FX = c
	return o, nil
}

// Rates returns the quotes by which other feeds are converted: the present quotes, updated with fresh observations
// of the feeds that need no conversion, such as exchange rates.
func Rates(set *config.Set, quotes Quotes, fresh []Observation) Quotes {
	rates := maps.Clone(quotes)
	if rates == nil {
		rates = Quotes{}
	}
	for _, o := range fresh {
		if f := set.Feed(o.Feed); f != nil && set.Foreign(f) == "" {
			old, seen := quotes[o.Feed]
			rates[o.Feed] = Observe(old, seen, o, f.Gate)
		}
	}
	return rates
}

// FormatRate formats a conversion's exchange rate, such as "1 EUR = 1.0850 USD".
func (c Conversion) FormatRate(ours string) string {
	money, of := ours, c.Currency
	if c.PerOurs {
		money, of = of, money
	}
	return "1 " + of + " = " + workload.FormatPrice(c.RateNumber()) + " " + money
}

// Misquoted reports whether a feed's quote is in another currency than the feed says. Either the feed has changed
// since, or the quote was counted one for one before prices were converted.
func (quotes Quotes) Misquoted(set *config.Set, name string) bool {
	q, seen := quotes[name]
	f := set.Feed(name)
	return seen && f != nil && q.Unit.IsMoney() && set.Foreign(f) != q.FX.Currency
}
