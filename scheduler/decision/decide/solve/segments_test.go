package solve

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
)

func spanning(seed uint64, racks, nodeSize int) decide.Problem {
	rng := splitmix(seed)
	return decidetest.Spanning(func(n int) int { return int(rng.below(int64(n))) }, racks, nodeSize)
}

func TestSpansEqualBruteForce(t *testing.T) {
	n, started := testenv.Size[uint64](200, 1000), uint64(0)
	for seed := range n {
		p := spanning(seed, 1+int(seed%2), 3)
		r, _ := Solve(&p, nil, decide.Budget{Moves: 1000})
		if err := verify.Verify(&p, &r); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, dump(&p))
		}
		wantShort, want, ok := brute(&p)
		if !ok {
			continue
		}
		short, value, legal := weigh(&p, &r.Plan)
		if !legal || !slices.Equal(short, wantShort) || value != want || value != r.Cert.ValueNano {
			t.Errorf("seed %d: got shortfalls %v and value %d (legal: %v), want %v and %d", seed, short, value, legal, wantShort, want)
		}
		if slices.ContainsFunc(p.Segments, func(s decide.Segment) bool { return slices.Contains(r.Plan.Jobs, s.Offer) }) {
			started++
		}
	}
	if started < n/4 {
		t.Errorf("%d plans have a gang across classes, want at least %d", started, n/4)
	}
}

func TestSpansAreCertifiedAndPlaced(t *testing.T) {
	for seed := range testenv.Size[uint64](60, 400) {
		p := spanning(seed, 2+int(seed%9), 6)
		for r := range p.Rows {
			if p.Rows[r].Kind == decide.RowAIShare && seed%2 == 0 {
				p.Rows[r].Zones = []int{len(p.Zones) - 2}
			}
		}
		inv, rng := decidetest.InventoryOf(&p), splitmix(seed)
		var warm *Warm
		for _, budget := range []decide.Budget{{Pivots: noRelaxation, Moves: 1, Nodes: 1}, {Moves: 1000}, {Moves: 1000}} {
			var r decide.Result
			r, warm = Solve(&p, warm, budget)
			if err := verify.Verify(&p, &r); err != nil {
				t.Fatalf("seed %d: %v\n%s", seed, err, dump(&p))
			}
			placed, _ := Place(inv, decide.Placement{}, &p, r.Plan)
			explainer := NewExplainer(&p, &r)
			for j, f := range r.Plan.Jobs {
				line := explainer.Explain(Query{Job: j}).Lines[0]
				if (line.Code == CodeRunning) != (f != decide.None) {
					t.Errorf("seed %d: job %d has offer %d, but the reason %s", seed, j, f, line.Code)
				}
				// The inventory puts a class without nodes on one node, where shares of several nodes find no room.
				if f != decide.None && (p.Offers[f].PerNode == 0 || len(p.Classes[p.Offers[f].Class].Nodes) > 0) {
					checkSegmentsPlaced(t, &p, inv, placed, f)
				}
			}
			p = tick(p, &rng)
		}
	}
}

func checkSegmentsPlaced(t *testing.T, p *decide.Problem, inv decide.Inventory, placed decide.Placement, f int) {
	t.Helper()
	for _, s := range p.SegmentsOf(f) {
		total, byNode := int64(0), map[int]int64{}
		for d, device := range inv.Devices {
			if device.Class == s.Class && placed.Uses[d] == (decide.Use{Kind: decide.UseJob, Index: f}) {
				total++
				byNode[device.Node]++
			}
		}
		if total != s.Width || slices.ContainsFunc(s.On, func(u decide.NodeUse) bool { return byNode[u.Node] != u.Devices }) {
			t.Errorf("got the devices %v by node, want %+v", byNode, s)
		}
	}
}

func TestSegmentsShareAnOffersPayAndKeepItsOverdraw(t *testing.T) {
	p := cappedRacks(2)
	addWaiting(&p, 1_000_000, 3, 0)
	p.Offers[0].PaidMicroPerHour = 3_000_000
	p.Offers[0].OverdrawWatts = 40
	var got [][2]int64
	for _, s := range compile(&p).segments {
		got = append(got, [2]int64{s.PaidMicroPerHour, s.OverdrawWatts})
	}
	expect.Equal(t, "pay and overdraw on two nodes and on one", got, [][2]int64{{2_000_000, 40}, {1_000_000, 40}})
}
