package market

import (
	"math"
	"math/big"

	"github.com/sluice-project/sluice/workload"
)

// An observation's Value has a fixed step: a millionth of the currency or of a coin, or a whole
// difficulty. Real figures are finer or larger, so Exact keeps a number that Value would cut.

// exactDigits are the significant digits of Exact. Sources compute in float64, which has no more.
const exactDigits = 15

// steps returns how many steps of Value make a whole.
func (u Unit) steps() *big.Rat {
	if u == UnitDifficulty {
		return big.NewRat(1, 1)
	}
	return big.NewRat(1_000_000, 1)
}

// number returns the number that a value and its exact form stand for.
func (u Unit) number(value int64, exact string) *big.Rat {
	if u == UnitDifficulty && exact == "" {
		return big.NewRat(value, 1)
	}
	return workload.ExactOr(exact, value)
}

// toFixed splits a number into its value, rounded down, and its exact form where the value differs.
func (u Unit) toFixed(number *big.Rat) (value int64, exact string) {
	r := new(big.Rat).Mul(number, u.steps())
	floor := new(big.Int).Div(r.Num(), r.Denom())
	switch {
	case !floor.IsInt64():
		return math.MaxInt64, workload.Digits(number, exactDigits)
	case !r.IsInt():
		return floor.Int64(), workload.Digits(number, exactDigits)
	}
	return floor.Int64(), ""
}

// Number returns the price of one coin, the difficulty or the block reward with all its digits.
func (o Observation) Number() *big.Rat { return o.Unit.number(o.Value, o.Exact) }

// set stores a price, difficulty or block reward that is not negative. It reports whether the
// number fits: a price or reward must fit Value, and a number above 0 must stay above 0.
func (o *Observation) set(number *big.Rat) bool {
	o.Value, o.Exact = o.Unit.toFixed(number)
	if o.Exact == "" {
		return true
	}
	kept, err := workload.ParseDecimal(o.Exact)
	return err == nil && kept.Sign() > 0 && (o.Value < math.MaxInt64 || o.Unit == UnitDifficulty)
}

// Times returns the observation with its money multiplied by a factor.
func (o Observation) Times(factor workload.PPM) Observation {
	switch o.Unit {
	case UnitDifficulty, UnitCoins:
	case UnitPrice:
		price := o.Number()
		o.set(price.Mul(price, big.NewRat(int64(factor), int64(workload.One))))
	default:
		o.Value = factor.Of(o.Value, workload.Down)
	}
	return o
}

// Rounded returns the observation as servers before version 12 read it, without exact forms.
func (o Observation) Rounded() Observation {
	o.Exact, o.FX.Exact, o.FX.ExactRate = "", "", ""
	return o
}

// NeedsExact reports whether nothing is left of the number without its exact form.
func (o Observation) NeedsExact() bool {
	return o.Exact != "" && (o.Value == 0 || o.Value == math.MaxInt64)
}

// Float returns the observation in steps of its Value, to compare it with others of its feed.
func (o Observation) Float() float64 {
	f, _ := amount(o).Float64()
	return f
}
