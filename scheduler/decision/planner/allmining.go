package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// minersUnderCaps returns how many devices of each class can mine at once under the caps of the zones while all others
// rest. best and watts give one device's net and draw for each class. The best net per watt goes first.
func (b *Board) minersUnderCaps(best []market.PerHour, watts []int64) []int64 {
	zones := b.Problem.Zones
	room := make([]int64, len(zones))
	for i, z := range zones {
		room[i] = z.CapW
	}
	capped := func(i int, f func(z int)) { // It visits the capped zones above a class.
		for z := b.Problem.Classes[i].Zone; z != decide.None; z = zones[z].Parent {
			if zones[z].CapW >= 0 {
				f(z)
			}
		}
	}
	order, worth := make([]int, len(b.inventory.classes)), make([]int64, len(b.inventory.classes))
	for i, c := range b.inventory.classes {
		order[i] = i
		capped(i, func(z int) { room[z] -= int64(len(c.devices)) * c.idle.Watts })
		gain := int64(best[i].Net() + c.idle.Energy)
		worth[i] = workload.MulDiv(gain, 1000, max(watts[i]-c.idle.Watts, 1), workload.Down)
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(worth[j], worth[i]) })
	out := make([]int64, len(b.inventory.classes))
	for _, i := range order {
		n, more := int64(len(b.inventory.classes[i].devices)), watts[i]-b.inventory.classes[i].idle.Watts
		if more > 0 {
			capped(i, func(z int) { n = min(n, max(room[z], 0)/more) })
			capped(i, func(z int) { room[z] -= n * more })
		}
		out[i] = n
	}
	return out
}
