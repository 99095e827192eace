package faultsim

import (
	"fmt"
	"math"
	"testing"
	"time"
)

// incomeWithRejects returns the income of an ASIC's second hour, of which no leader sees a part. The pool rejects one of oneOf
// shares, or none with 0.
func incomeWithRejects(t *testing.T, oneOf int64, unseen time.Duration) (income float64) {
	h := newMiningHall(t, 1, hallSpec{asics: stockASIC.times(1), power: 0.04})
	h.asics.machines[0].driver = &driverFaults{refusesOneOf: oneOf}
	h.state.KeepSheet()
	h.start()
	h.playFor(time.Hour)
	h.advanceBooks()
	h.state.TakeSheet()
	if unseen > 0 {
		h.asics.cutFor(unseen)
	}
	h.playFor(time.Hour)
	h.advanceBooks()
	for _, sum := range h.state.TakeSheet().Rows {
		income += float64(sum.Revenue)
	}
	return income
}

func TestRejectedSharesEarnNothing(t *testing.T) {
	const want, tolerance = 0.9, 0.02
	for _, unseen := range []time.Duration{0, 50 * time.Minute} {
		t.Run(fmt.Sprint("unseen for ", unseen), func(t *testing.T) {
			got := incomeWithRejects(t, 10, unseen) / incomeWithRejects(t, 0, unseen)
			if math.IsNaN(got) || math.Abs(got-want) > tolerance {
				t.Errorf("got %.3f of the income without rejects, want %.1f", got, want)
			}
		})
	}
}
