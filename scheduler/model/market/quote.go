// Package market knows what things earn and cost: quotes and their gate,
// tariffs, yields, energy and switching costs. It is pure and counts in
// integers; where a number must be rounded, what we may earn goes down and what
// we must pay goes up.
package market

import (
	"math/big"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Unit says what the integer of a quote counts.
type Unit string

const (
	UnitEnergy     Unit = "micro_per_kwh"
	UnitHashprice  Unit = "micro_per_hour" // for 10^Scale hashes/s
	UnitPrice      Unit = "micro"          // for one coin
	UnitDifficulty Unit = "difficulty"
	UnitCoins      Unit = "micro_coins" // for one block
)

// IsMoney reports whether a number of this unit has a currency.
func (u Unit) IsMoney() bool { return u != UnitDifficulty && u != UnitCoins }

// Observation is one value as a feed read it, converted to fixed point and to
// the accounting currency at the edge.
type Observation struct {
	Feed   string           `json:"feed"`
	Value  int64            `json:"value"`
	Scale  uint8            `json:"scale,omitempty"`
	Unit   Unit             `json:"unit"`
	At     workload.Instant `json:"at"` // market clock
	Source string           `json:"source,omitempty"`
	// Exact is the price, difficulty or reward as a decimal, where Value cannot hold it.
	Exact string `json:"exact,omitempty" since:"12"`
	// FX is how the value was converted; empty where it was not.
	FX Conversion `json:"fx,omitzero"`
}

// Quote is the value in force for a feed. Pending is a value that jumped too
// far to be believed at once and waits to be seen again. Swing is the mean square
// of its relative moves of late, in ppm^2 per hour; see swing.go.
type Quote struct {
	Observation
	Pending *Observation `json:"pending,omitempty"`
	Swing   int64        `json:"swing,omitempty"`
}

// DefaultStale is how old a quote may be where its feed sets no limit.
const DefaultStale = 36 * workload.HourMillis

// Stale reports whether a quote is too old to decide by.
func (q Quote) Stale(feed *config.Feed, now workload.Instant) bool {
	return q.At < now-staleAfter(feed) // not now-q.At, which a hostile instant could overflow
}

// staleAfter returns the age from which a feed's quote is stale.
func staleAfter(feed *config.Feed) workload.Instant {
	if feed != nil && feed.Gate.Stale > 0 {
		return workload.Instant(feed.Gate.Stale.Milliseconds())
	}
	return DefaultStale
}

// Observe takes a new value under the feed's gate and returns the quote now in
// force. A value that jumps further than the gate allows is held until a second
// observation lies near it; a value older than the one in force is dropped.
func Observe(old Quote, seen bool, o Observation, gate config.Gate) Quote {
	if !seen {
		return Quote{Observation: o}
	}
	if o.At < old.At {
		return old
	}
	if gate.Jump == nil || o.Unit != old.Unit || near(old.Observation, o, *gate.Jump) {
		return Quote{Observation: o, Swing: swing(old, o)}
	}
	if old.Pending != nil && o.At > old.Pending.At && near(*old.Pending, o, *gate.Jump) {
		return Quote{Observation: o, Swing: swing(old, o)}
	}
	if old.Pending != nil && o.At <= old.Pending.At {
		return old
	}
	old.Pending = &o
	return old
}

// near reports whether b lies within the share of a, comparing exactly across
// scales. From zero every value but zero is a jump.
func near(a, b Observation, jump workload.PPM) bool {
	x, y := amount(a), amount(b)
	diff := new(big.Rat).Sub(x, y)
	limit := new(big.Rat).Mul(new(big.Rat).Abs(x), big.NewRat(int64(jump), int64(workload.One)))
	return diff.Abs(diff).Cmp(limit) <= 0
}

// amount returns the observation in steps of its Value, for one hash/s where it has a scale.
func amount(o Observation) *big.Rat {
	if o.Exact != "" {
		r := o.Number()
		return r.Mul(r, o.Unit.steps())
	}
	r := new(big.Rat).SetInt64(o.Value)
	if o.Scale > 0 {
		r.Quo(r, new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(o.Scale)), nil)))
	}
	return r
}

// Quotes looks up the quote in force of a feed.
type Quotes map[string]Quote

// Fresh is a feed's quote if it may be decided by: neither it nor the exchange rate
// behind it is too old.
func (quotes Quotes) Fresh(set *config.Set, name string, now workload.Instant) (Quote, bool) {
	q, seen := quotes[name]
	if !seen || q.Stale(set.Feed(name), now) {
		return q, false
	}
	rate := Quote{Observation: Observation{At: q.FX.At}}
	return q, q.FX.Feed == "" || !rate.Stale(set.Feed(q.FX.Feed), now)
}

// hashprice rounds down what 10^scale hashes/s earn, for as many hashes more or less
// as it takes to keep six digits, and not many more than that.
func hashprice(r *big.Rat, scale uint8) (workload.Hashprice, bool) {
	ten := big.NewRat(10, 1)
	for ; r.Sign() > 0 && r.Cmp(big.NewRat(1_000_000, 1)) < 0 && scale < 30; scale++ {
		r.Mul(r, ten)
	}
	for ; r.Cmp(big.NewRat(1_000_000_000, 1)) >= 0 && scale > 0; scale-- {
		r.Quo(r, ten)
	}
	v := new(big.Int).Quo(r.Num(), r.Denom())
	return workload.Hashprice{MicroPerHour: v.Int64(), Scale: scale}, v.IsInt64()
}

// MeanYield is the mean of some prices of hashes, rounded down.
func MeanYield(yields []workload.Hashprice) workload.Hashprice {
	sum := new(big.Rat)
	for _, y := range yields {
		sum.Add(sum, perHash(y))
	}
	if len(yields) == 0 {
		return workload.Hashprice{}
	}
	p, _ := hashprice(sum.Quo(sum, big.NewRat(int64(len(yields)), 1)), 0)
	return p
}
