package solve

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/testenv"
)

// Ten miners of 300 W under a cap that lets six work: a kilowatt more is worth
// four of them, of which the rest of the kilowatt is idle.
func TestMarginalsAreFiniteSteps(t *testing.T) {
	p := decide.Problem{Zones: []decide.Zone{{Parent: decide.None, CapW: 1800, EnergyMicroPerKWh: 50_000}}, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60},
		Classes: []decide.Class{{Devices: 10}}, Mining: []decide.MiningCell{{GrossMicroPerHour: 100_000, WattsMeter: 300}}}
	r, w := Solve(&p, nil, decide.Budget{})
	got := Marginals(&p, &r, w, decide.Budget{}, 2400)
	if len(got) != 1 {
		t.Fatalf("%+v", got)
	}
	m := got[0]
	// A miner nets 0.085 USD/h; the dual alone would say 2400/300 = 8 of them.
	if m.Scope != "zone" || m.MoreMicro != 4*85_000 || m.Saturates < 1200 || m.Saturates > 1350 || m.LessOK {
		t.Errorf("%+v", m)
	}
	if got = Marginals(&p, &r, w, decide.Budget{}, 600); got[0].MoreMicro != 2*85_000 || got[0].LessMicro != 2*85_000 || !got[0].LessOK || got[0].Saturates != 600 {
		t.Errorf("%+v", got)
	}
}

// A step more is never worth more than a step less costs, and a result of the
// other problem never beats what the step promises.
func TestMarginalsBoundWhatReallyHappens(t *testing.T) {
	testenv.LongOnly(t, "solves a large fleet")
	priced := 0
	for seed := range uint64(2) {
		p := Generate(200, 20, ShapeTightPower, seed)
		p.Policy.MaxMoves = 0
		r, w := Solve(&p, nil, decide.Budget{})
		for _, m := range Marginals(&p, &r, w, decide.Budget{}, 1000) {
			if m.MoreMicro > 0 {
				priced++
			}
			if m.LessOK && m.MoreMicro > m.LessMicro+1+r.BoundMicroPerHour/100_000 {
				t.Errorf("seed %d: %+v: more is worth more than less", seed, m)
			}
			if m.Scope != "zone" {
				continue
			}
			q := withMorePower(p, m.Index, m.Step)
			after, _ := Solve(&q, nil, decide.Budget{})
			mustVerify(t, &q, &after)
			if got := after.ObjectiveMicroPerHour - r.BoundMicroPerHour; got > m.MoreMicro+1+r.BoundMicroPerHour/100_000 {
				t.Errorf("seed %d: %+v: the plan really gained %d", seed, m, got)
			}
		}
	}
	if priced == 0 {
		t.Error("no limit had a price")
	}
}
