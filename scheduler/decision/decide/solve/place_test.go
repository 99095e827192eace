package solve

import (
	"reflect"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
	"github.com/sluice-project/sluice/test/testenv"
)

// checkPlacement compares a placement with its plan.
func checkPlacement(t *testing.T, p *decide.Problem, inv decide.Inventory, cur, got decide.Placement, moves []decide.Move, pl decide.Plan) {
	t.Helper()
	count := make([]int64, len(p.Mining))
	on := map[int]map[int]int64{}
	width := map[int]int64{}
	for d, u := range got.Uses {
		switch u.Kind {
		case decide.UseMining:
			count[u.Index]++
			if p.Mining[u.Index].Class != inv.Devices[d].Class {
				t.Fatalf("device %d of class %d mines cell %d", d, inv.Devices[d].Class, u.Index)
			}
		case decide.UseJob:
			if p.Offers[u.Index].Class != inv.Devices[d].Class {
				t.Fatalf("device %d runs an offer of another class", d)
			}
			if on[u.Index] == nil {
				on[u.Index] = map[int]int64{}
			}
			on[u.Index][inv.Devices[d].Node]++
			width[u.Index]++
		}
	}
	left := map[int]bool{}
	for _, j := range got.Unplaced {
		left[j] = true
	}
	for j, f := range pl.Jobs {
		if f == decide.None || left[j] {
			continue
		}
		o := p.Offers[f]
		if width[f] != o.Width {
			t.Fatalf("job %d has %d of %d devices", j, width[f], o.Width)
		}
		for node, n := range on[f] {
			if o.PerNode > 0 && n != o.PerNode {
				t.Fatalf("job %d has %d devices on node %d, wants %d", j, n, node, o.PerNode)
			}
			if p.Jobs[j].Current != f && j < len(inv.Local) && inv.Local[j] != nil && !slices.Contains(inv.Local[j], node) {
				t.Fatalf("job %d is on node %d without its checkpoint", j, node)
			}
		}
		delete(width, f)
	}
	if len(width) > 0 {
		t.Fatalf("offers outside the plan hold devices: %v", width)
	}
	if len(got.Unplaced) == 0 && len(got.Held) == 0 {
		for k, c := range pl.Cells {
			if count[k] != c.Keep+c.Enter {
				t.Fatalf("cell %d has %d devices, the plan %d", k, count[k], c.Keep+c.Enter)
			}
		}
	}
	n := 0
	for d := range got.Uses {
		was := parkedUse
		if d < len(cur.Uses) {
			was = cur.Uses[d]
		}
		if was != got.Uses[d] {
			if n >= len(moves) || moves[n] != (decide.Move{Device: d, From: was, To: got.Uses[d]}) {
				t.Fatalf("device %d changes without its move", d)
			}
			n++
			if inv.Devices[d].Dwell && (was.Kind == decide.UseParked || (was.Kind == decide.UseMining && !p.Mining[was.Index].Banned)) {
				t.Fatalf("device %d left inside its dwell", d)
			}
		}
	}
	if n != len(moves) {
		t.Fatalf("%d moves for %d changes", len(moves), n)
	}
}

func TestPlaceFollowsThePlanOverRounds(t *testing.T) {
	testenv.LongOnly(t, "solves a large fleet")
	for seed := range uint64(3) {
		p := Generate(400, 40, ShapeDefault, seed)
		inv := decidetest.InventoryOf(&p)
		rng := splitmix(seed)
		inv.Local = make([][]int, len(p.Jobs))
		for j := range inv.Local {
			if rng.below(5) == 0 {
				inv.Local[j] = []int{0, 1, 2, 3}
			}
		}
		var cur decide.Placement
		var warm *Warm
		for round := range 4 {
			r, w := Solve(&p, warm, decide.Budget{})
			if err := verify.Verify(&p, &r); err != nil {
				t.Fatalf("seed %d round %d: %v", seed, round, err)
			}
			got, moves := Place(inv, cur, &p, r.Plan)
			checkPlacement(t, &p, inv, cur, got, moves, r.Plan)
			again, _ := Place(inv, cur, &p, r.Plan)
			if !reflect.DeepEqual(got, again) {
				t.Fatal("the same input gave two placements")
			}
			cur, warm = got, w
			for d, u := range cur.Uses {
				inv.Devices[d].Dwell = u.Kind != decide.UseJob && rng.below(4) == 0
			}
			decidetest.TakeUp(&p, inv, cur)
			for k := range p.Mining { // prices move by up to 10 %
				p.Mining[k].GrossMicroPerHour = p.Mining[k].GrossMicroPerHour * rng.between(90, 110) / 100
			}
		}
	}
}

func TestPlaceMakesTheFewestMovesOnSettledCounts(t *testing.T) {
	p := decide.Problem{Zones: []decide.Zone{{Parent: decide.None, CapW: -1}}, Coins: 2, Policy: decide.Policy{HorizonMinutes: 60},
		Classes: []decide.Class{{Devices: 4, Trainable: true}},
		Mining:  []decide.MiningCell{{Option: 0, Current: 2}, {Option: 1, Coin: 1, Current: 2}}}
	inv := decide.Inventory{Devices: make([]decide.Device, 4)}
	a, b := decide.Use{Kind: decide.UseMining, Index: 0}, decide.Use{Kind: decide.UseMining, Index: 1}
	cur := decide.Placement{Uses: []decide.Use{b, a, b, a}}
	got, moves := Place(inv, cur, &p, decide.Plan{Cells: []decide.CellPlan{{Keep: 2}, {Keep: 2}}})
	if len(moves) != 0 || !reflect.DeepEqual(got.Uses, cur.Uses) {
		t.Errorf("settled fleet moved: %v", moves)
	}
	got, moves = Place(inv, cur, &p, decide.Plan{Cells: []decide.CellPlan{{Keep: 2, Enter: 1}, {Keep: 1}}})
	if len(moves) != 1 || moves[0] != (decide.Move{Device: 2, From: b, To: a}) {
		t.Errorf("moves %v, want device 2 from cell 1 to 0; %v", moves, got)
	}
}

func TestPlaceLeavesOutAGangThatDoesNotFit(t *testing.T) {
	p := decide.Problem{Zones: []decide.Zone{{Parent: decide.None, CapW: -1}}, Coins: 1, Tenants: 1, Policy: decide.Policy{HorizonMinutes: 60},
		Classes: []decide.Class{{Devices: 4, NodeSize: 2, Trainable: true}},
		Mining:  []decide.MiningCell{{GrossMicroPerHour: 5, WattsMeter: 1}},
		Jobs:    []decide.Job{{Current: decide.None}}, Offers: []decide.Offer{{Width: 4, PerNode: 2, NetMicroPerHour: 100, WattsMeter: 4}}}
	inv := decide.Inventory{Devices: []decide.Device{{Node: 0}, {Node: 0}, {Node: 1}, {Node: 1}}, Local: [][]int{{0}}}
	pl := decide.Plan{Cells: []decide.CellPlan{{}}, Jobs: []int{0}}
	got, moves := Place(inv, decide.Placement{}, &p, pl)
	if !reflect.DeepEqual(got.Unplaced, []int{0}) || len(moves) != 4 || got.Uses[3] != (decide.Use{Kind: decide.UseMining, Index: 0}) {
		t.Errorf("got %+v, want the gang unplaced and its devices mining", got)
	}
	inv.Local = nil
	if got, _ = Place(inv, decide.Placement{}, &p, pl); len(got.Unplaced) != 0 || got.Uses[0] != (decide.Use{Kind: decide.UseJob, Index: 0}) {
		t.Errorf("got %+v, want the gang on both nodes", got)
	}
}

func TestPlaceHoldsDwellAgainstThePlan(t *testing.T) {
	p := decide.Problem{Zones: []decide.Zone{{Parent: decide.None, CapW: -1}}, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60},
		Classes: []decide.Class{{Devices: 2}}, Mining: []decide.MiningCell{{Current: 2, Locked: 1}}}
	inv := decide.Inventory{Devices: []decide.Device{{}, {Dwell: true}}}
	cur := decide.Placement{Uses: []decide.Use{{Kind: decide.UseMining, Index: 0}, {Kind: decide.UseMining, Index: 0}}}
	got, _ := Place(inv, cur, &p, decide.Plan{Cells: []decide.CellPlan{{}}})
	if got.Uses[1] != cur.Uses[1] || got.Uses[0] != parkedUse || !reflect.DeepEqual(got.Held, []int{1}) {
		t.Errorf("got %+v, want device 1 held and device 0 parked", got)
	}
	// A parked device inside its dwell stays so, also when it is the only one left.
	rest := decide.Problem{Zones: p.Zones, Coins: 1, Policy: p.Policy, Classes: []decide.Class{{Devices: 2, Resting: 1}}, Mining: []decide.MiningCell{{}}}
	if got, _ = Place(inv, decide.Placement{}, &rest, decide.Plan{Cells: []decide.CellPlan{{Enter: 2}}}); got.Uses[1] != parkedUse || got.Uses[0] != (decide.Use{Kind: decide.UseMining, Index: 0}) {
		t.Errorf("got %+v, want device 1 parked and device 0 mining", got)
	}
	p.Mining[0].Banned = true
	if got, _ = Place(inv, cur, &p, decide.Plan{Cells: []decide.CellPlan{{}}}); got.Uses[1] != parkedUse {
		t.Errorf("a ban must end dwell, got %+v", got)
	}
}
