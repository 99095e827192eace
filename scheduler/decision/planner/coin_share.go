package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
)

// A coin's maxShare limits a risk. Unlike a target it has no reported cost, so it starts no coin at a loss.

// withPayingCoins returns the classes of a row on which a coin that it counts nets more than rest.
func (rb *rowBuilder) withPayingCoins(row decide.Row) []int {
	pays := make([]bool, len(rb.inventory.classes))
	for k, c := range rb.mining.cells {
		if !c.banned && row.CountsCoin(rb.problem.Mining[k].Coin) && c.money.Net() > -rb.inventory.classes[c.class].idle.Energy {
			pays[c.class] = true
		}
	}
	return slices.DeleteFunc(row.Classes, func(ci int) bool { return !pays[ci] })
}

// ExceededCoins lists the coins that bring more than their maxShare, unless only a dwell delays the change.
func (r *Round) ExceededCoins() (out []Target) {
	for row, n := range r.Board.rows {
		if n.kind != config.KindCoin {
			continue
		}
		t := r.standing(n.name, n.goal)
		r.checkBound(&t, row)
		if t.Missed() && !slices.Equal(t.Limits, []string{LimitDwell}) {
			out = append(out, t)
		}
	}
	return out
}
