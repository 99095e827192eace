package solve

import (
	"runtime"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/testenv"
)

// Packing by counts of kinds must say what the rule says gang by gang, whoever
// runs, with gangs that stay on their nodes and without.
func TestPackingByKindsIsTheRule(t *testing.T) {
	refused, allowed, held := 0, 0, 0
	for seed := range uint64(400) {
		rng := splitmix(seed)
		p := decide.Problem{Zones: []decide.Zone{{Parent: decide.None, CapW: -1}}, Tenants: 1, Policy: decide.Policy{HorizonMinutes: 60}}
		c := decide.Class{NodeSize: 12, Trainable: true}
		for n := range 3 + rng.below(6) {
			size := []int64{4, 6, 8, 12}[rng.below(4)]
			c.Nodes = append(c.Nodes, decide.NodeShape{Node: int(n), Free: rng.between(size/2, size), Total: size})
			c.Devices += size
		}
		p.Classes = []decide.Class{c}
		left := make([]int64, len(c.Nodes))
		for n := range left {
			left[n] = c.Nodes[n].Free
		}
		for j := range 14 {
			per := 1 + rng.below(6)
			o := decide.Offer{Job: j, Class: 0, Width: per * (1 + rng.below(3)), PerNode: per, NetMicroPerHour: 1000}
			job := decide.Job{Current: decide.None}
			if n := rng.below(int64(len(left))); rng.below(3) == 0 && left[n] >= o.PerNode {
				o.Width = o.PerNode
				left[n] -= o.PerNode
				job.Current, job.On = len(p.Offers), []decide.NodeUse{{Node: int(n), Devices: o.PerNode}}
			}
			p.Jobs, p.Offers = append(p.Jobs, job), append(p.Offers, o)
		}
		in := compile(&p)
		s := newState(in)
		for range 60 {
			j := int(rng.below(14))
			f := in.offLo[j]
			if s.offer[j] != decide.None {
				s.setOffer(j, decide.None)
				continue
			}
			if !in.usable[f] {
				continue
			}
			want := in.packs(0, append(slices.Clone(s.runs[0]), f))
			if got := s.packsWith(0, f); got != want {
				t.Fatalf("seed %d: by kinds %v, by the rule %v: %v and %d on %v", seed, got, want, s.runs[0], f, c.Nodes)
			}
			if want {
				allowed++
				if p.Jobs[j].Current != decide.None {
					held++
				}
				s.setOffer(j, f)
			} else {
				refused++
			}
		}
	}
	if refused < 1000 || allowed < 1000 || held < 200 {
		t.Errorf("%d refused, %d allowed, %d of them where they were: the draw shows too little", refused, allowed, held)
	}
}

// The first certified plan of a large fleet is within four percent, by a fixed
// amount of work.
func TestFirstPlanOfALargeFleet(t *testing.T) {
	testenv.LongOnly(t, "solves a large fleet")
	for seed := uint64(1); seed <= testenv.Size[uint64](1, 2); seed++ {
		p := Generate(100_000, 5000, ShapeDefault, seed)
		r, _ := Solve(&p, nil, Quick)
		if r.GapPPM > 40_000 {
			t.Errorf("seed %d: gap %d ppm", seed, r.GapPPM)
		}
		if r.Work.Pivots > 0 || r.Work.PriceSweeps > 160 || r.Work.Moves > 1500 {
			t.Errorf("seed %d: work %+v", seed, r.Work)
		}
	}
}

// A small budget buys less than a large one, but never a useless bound.
func TestSmallBudgetsKeepTheirPrices(t *testing.T) {
	p := Generate(10_000, 1000, ShapeDefault, 3)
	for _, units := range []int64{1, 100, 1000} {
		r, _ := Solve(&p, nil, BudgetOf(units))
		mustVerify(t, &p, &r)
		if r.GapPPM > 40_000 {
			t.Errorf("%d units: gap %d ppm", units, r.GapPPM)
		}
	}
}

// A round that is held must not pay for what only a solve needs: what it
// allocates is the columns of the offers, 21 bytes each, and little beside.
func TestHoldAllocatesColumnsOnly(t *testing.T) {
	p := Generate(10_000, 1000, ShapeDefault, 1)
	p.Policy.HoldGapPPM = 80_000
	_, w := Solve(&p, nil, Quick)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r, _ := Solve(&p, w, decide.Budget{})
	runtime.ReadMemStats(&after)
	if r.Stage != decide.StageHeld {
		t.Fatalf("stage %s, gap %d", r.Stage, r.GapPPM)
	}
	if got, most := after.TotalAlloc-before.TotalAlloc, uint64(30*len(p.Offers)+2_000_000); got > most {
		t.Errorf("%d bytes for %d offers, at most %d", got, len(p.Offers), most)
	}
}

// Jobs sent on earn more than they did, each by itself, and what they run on is
// allowed.
func TestSpreadOnlyGains(t *testing.T) {
	for seed := range uint64(4) {
		p := Generate(2000, 200, ShapeDefault, seed)
		in := compile(&p)
		g := newPricer(in)
		g.run(160, 0.15, 0.0005)
		s := newState(in)
		s.promises()
		order := g.candidates(1)
		s.admit(order)
		worth := func() float64 { // at what mining pays for a device
			prices := slices.Clone(g.price.all)
			for c, x := range g.price.class {
				g.price.class[c] = min(x, g.floor[c])
			}
			clear(g.price.place)
			g.priceKinds()
			v := 0.0
			for j, f := range s.offer {
				if f != decide.None {
					v += g.offerRC(f, g.tenantPrice(j), p.Jobs[j].Current) - float64(in.out[j])
				}
			}
			copy(g.price.all, prices)
			g.priceKinds()
			return v
		}
		before := worth()
		s.spread(g)
		if after := worth(); after <= before {
			t.Errorf("seed %d: %g before, %g after", seed, before, after)
		}
		pl := s.plan()
		if !newState(in).load(&pl) {
			t.Errorf("seed %d: what spread made is not allowed", seed)
		}
	}
}
