package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// mayMine is how many devices of each class can mine at once under the caps of
// power while all others rest, when one of a class nets best and draws watts.
// Those that net most for a watt come first.
func (b *Board) mayMine(best []market.PerHour, watts []int64) []int64 {
	room := make([]int64, len(b.Problem.Zones))
	for i, z := range b.Problem.Zones {
		room[i] = z.CapW
	}
	capped := func(i int, f func(z int)) { // the zones above a class that have a cap
		for z := b.Problem.Classes[i].Zone; z != decide.None; z = b.Problem.Zones[z].Parent {
			if b.Problem.Zones[z].CapW >= 0 {
				f(z)
			}
		}
	}
	order, worth := make([]int, len(b.stock.classes)), make([]int64, len(b.stock.classes))
	for i, c := range b.stock.classes {
		order[i] = i
		capped(i, func(z int) { room[z] -= int64(len(c.devices)) * c.idle.Watts })
		gain := int64(best[i].Net() + c.idle.Energy)
		worth[i] = workload.MulDiv(gain, 1000, max(watts[i]-c.idle.Watts, 1), workload.Down)
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(worth[j], worth[i]) })
	out := make([]int64, len(b.stock.classes))
	for _, i := range order {
		n, more := int64(len(b.stock.classes[i].devices)), watts[i]-b.stock.classes[i].idle.Watts
		if more > 0 {
			capped(i, func(z int) { n = min(n, max(room[z], 0)/more) })
			capped(i, func(z int) { room[z] -= n * more })
		}
		out[i] = n
	}
	return out
}
