package market

import (
	"math/big"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// swingMemory is how far back a feed's swing looks: older moves count for less
// by 1/e in each of it.
const swingMemory = 24 * workload.HourMillis

// maxSwing is the greatest swing kept: a price that doubles or halves within an
// hour says no more about the next one.
const maxSwing = 1_000_000_000_000

// swing updates the mean square of a feed's moves, in ppm^2 per hour, by the
// move from one observation to the next. It starts from nothing, so that for the
// first day a feed is taken for calmer than it is.
func swing(old Quote, o Observation) int64 {
	if o.Unit == UnitEnergy || o.Unit != old.Unit || o.At < old.At {
		return old.Swing
	}
	gone := int64(o.At - old.At)
	if gone > swingMemory { // a gap of days says nothing about an hour
		return old.Swing
	}
	move := change(old.Observation, o)
	return min(maxSwing, workload.MulDiv(old.Swing, swingMemory, swingMemory+gone, workload.Down)+
		workload.MulDiv(move*move, workload.HourMillis, swingMemory+gone, workload.Down))
}

// change is the relative move from a to b in ppm, at most one million; from
// zero every move is that.
func change(a, b Observation) int64 {
	if a.Value == b.Value && a.Scale == b.Scale && a.Exact == b.Exact && a.Unit == b.Unit {
		return 0
	}
	x, y := amount(a), amount(b)
	diff := y.Sub(y, x)
	if diff.Sign() == 0 {
		return 0
	}
	if x.Sign() == 0 {
		return int64(workload.One)
	}
	diff.Quo(diff.Mul(diff, big.NewRat(int64(workload.One), 1)), x)
	ppm := new(big.Int).Quo(diff.Num(), diff.Denom())
	if ppm.CmpAbs(big.NewInt(int64(workload.One))) > 0 {
		return int64(workload.One)
	}
	return ppm.Int64()
}

// Swing is how much what a coin's work earns moves: the mean square of relative
// moves, in ppm^2 per hour. Price and difficulty are taken to move by
// themselves. 0: not known yet.
func Swing(set *config.Set, coin workload.CoinName, quotes Quotes) int64 {
	c := set.Coin(coin)
	if c == nil {
		return 0
	}
	sum := int64(0)
	for _, ref := range c.Earns() {
		if ref != nil {
			sum += quotes[ref.Feed].Swing
		}
	}
	return sum
}

// PayBack is within what time a switch has to pay itself back: as long as the
// advantage may be hoped to last. lost is the working time that a switch costs,
// swing that of Swing, most the operator's own limit, which also stands where
// either is not known.
//
// An advantage over another use wanders with twice the swing v of one price.
// Whoever switches as soon as it reaches b, of what the device grosses, pays
// lost every b^2/v or so and forgoes b or so of the gross in between; the sum of
// both is least near b = (lost x v)^(1/3). So the time is lost/b, the cube root
// of lost^2/v: cheap switches and wild prices have to pay back sooner.
func PayBack(lost time.Duration, swing int64, most time.Duration) time.Duration {
	seconds := min(lost.Milliseconds()/1000, 1_000_000)
	if seconds <= 0 || swing <= 0 {
		return most
	}
	// Hours^3 are lost^2/(2 x swing): in seconds, with swing in ppm^2.
	const perHour = 3600
	cube := new(big.Int).Mul(big.NewInt(seconds*seconds), big.NewInt(perHour*1_000_000_000_000))
	cube.Quo(cube, big.NewInt(2*swing))
	return min(most, max(time.Minute, time.Duration(cubeRoot(cube))*time.Second))
}

// cubeRoot is the greatest integer whose cube is at most n, found bit by bit.
func cubeRoot(n *big.Int) int64 {
	root := int64(0)
	for bit := int64(1) << 30; bit > 0; bit >>= 1 {
		x := big.NewInt(root | bit)
		if new(big.Int).Exp(x, big.NewInt(3), nil).Cmp(n) <= 0 {
			root |= bit
		}
	}
	return root
}
