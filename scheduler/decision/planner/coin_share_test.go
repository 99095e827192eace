package planner

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

// RVN pays up to 0.08 USD/kWh and a little more, and KAS beyond 0.12.
func TestMaxShareStartsNoCoinAtALoss(t *testing.T) {
	for _, c := range []struct {
		price         string
		kas, exceeded int
	}{{"0.02", 5, 0}, {"0.11", 10, 1}, {"0.30", 0, 0}} {
		w := newWorld(t, "{kind: Coin, name: KAS, algorithm: kheavyhash, hashprice: {feed: kas}, risk: {maxShare: 60%}}",
			"{kind: Tariff, name: flat, currency: USD, bands: [{price: "+c.price+" USD/kWh}]}")
		w.node("n1", "north", "g1", 10)
		w.run()
		if got := w.census("coin/KAS").ofUse; got != c.kas {
			t.Errorf("at %s USD/kWh: got %d GPUs on KAS, want %d", c.price, got, c.kas)
		}
		if got := w.round.ExceededCoins(); len(got) != c.exceeded {
			t.Errorf("at %s USD/kWh: got %+v, want %d coins above their share", c.price, got, c.exceeded)
		}
	}
}

func TestACoinIsNotReportedWhileOnlyADwellKeepsItAboveItsShare(t *testing.T) {
	w := worldOfG1(t, 4, targetHaving("use: training, measure: devices, min: 50%"))
	w.run()
	w.set("{kind: Coin, name: KAS, algorithm: kheavyhash, hashprice: {feed: kas}, risk: {maxShare: 60%}}")
	expect.Equal(t, "coins", w.decidedRound().ExceededCoins(), nil)
}
