package planner

import "testing"

// The simpler rule is held to the caps, too: what nets most for a watt mines, the
// rest parks.
func TestAllMiningStaysWithinTheCaps(t *testing.T) {
	for _, tt := range []struct {
		power string
		want  int64
	}{
		// Two g1 net 15 000 each for 180 W more than at rest, an a1 50 000 for 2980 W;
		// idle, each costs 1000.
		{"{cap: 4kW, cooling: {pue: 1.0}}", 2*15_000 + 50_000},
		{"{cap: 3300W, cooling: {pue: 1.0}}", 2*15_000 - 1000},
		{"{cap: 300W, cooling: {pue: 1.0}}", 15_000 - 2*1000},
		{"{cap: 50W, cooling: {pue: 1.0}}", -3 * 1000},
		{"{cooling: {pue: 1.0}, halls: [{name: hot, cap: 100W}]}", 2*15_000 + 50_000}, // nothing stands there
	} {
		w := newWorld(t, "\nkind: Site\nname: north\nzone: Europe/Berlin\nterritory: DE\npower: "+tt.power+"\ntariff: flat\n")
		w.caps = false // devices are registered before a plan could keep them
		w.node("n1", "north", "g1", 2)
		w.node("n2", "north", "a1", 1)
		w.observe()
		w.decide()
		if mining, parked := w.round.Board.Baseline(); int64(mining) != tt.want || parked != -3000 {
			t.Errorf("%s: all mining %d, want %d; all parked %d", tt.power, mining, tt.want, parked)
		}
	}
}
