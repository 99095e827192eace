package solve

import (
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
)

func TestExplainOrdersReasons(t *testing.T) {
	p := decidetest.Hall()
	if issues := decide.Validate(&p); issues != nil {
		t.Fatal(issues)
	}
	r, _ := Solve(&p, nil, decide.Budget{})
	mustVerify(t, &p, &r)
	for _, c := range []struct {
		name string
		q    Query
		want string
	}{
		{"running job", Query{Job: 0}, "[RUNNING]"},
		{"gang beside another", Query{Job: 1}, "[NO_FIT BID]"},
		{"tenant limit", Query{Job: 2}, "[QUOTA BID]"},
		{"low bid", Query{Job: 3}, "[PRICE BID]"},
		{"miner with a better coin", Query{Device: true, Class: 0, Cell: 0, Job: decide.None}, "[NOW STABLE PARK]"},
		{"miner and a job of another class", Query{Device: true, Class: 1, Cell: decide.None, Job: 0}, "[NOW PRICE ELIGIBILITY]"},
		{"nonsense", Query{Device: true, Class: 7}, "[]"},
	} {
		var codes []Code
		for _, l := range NewExplainer(&p, &r).Explain(c.q).Lines {
			codes = append(codes, l.Code)
		}
		if got := fmt.Sprint(codes); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
	lines := NewExplainer(&p, &r).Explain(Query{Device: true, Class: 0, Cell: 0, Job: decide.None}).Lines
	now, next, at := lines[0], lines[1], lines[2]
	if now.Gross != 73_100 || now.Risk != 2924 || now.Energy != 29_000 || now.Net != 41_176 {
		t.Errorf("ledger of the device: %+v", now)
	}
	// 1824 micro/h more for a switch of 8000 micro: 264 minutes.
	if next.Cell != 1 || next.SwitchMicro != 8000 || next.PaybackMinutes != 264 || next.HorizonMinutes != 60 {
		t.Errorf("best alternative: %+v", next)
	}
	// Parks when gross x 0.96 <= 270 W x 0.1: 28125; tariff 70176/270 W.
	if at.ParkBelowGross != 28_125 || at.ParkAboveKWh != 259_911 {
		t.Errorf("thresholds: %+v", at)
	}
	fit := NewExplainer(&p, &r).Explain(Query{Job: 1}).Lines[0]
	if fit.Need != 8 || fit.Have != 6 {
		t.Errorf("NO_FIT needs %d has %d, want 8 and 6", fit.Need, fit.Have)
	}
	if quota := NewExplainer(&p, &r).Explain(Query{Job: 2}).Lines[0]; quota.Row != 0 {
		t.Errorf("QUOTA names row %d", quota.Row)
	}
}

func TestBreakEvenBidIsWhereTheJobStarts(t *testing.T) {
	p := decidetest.Hall()
	r, w := Solve(&p, nil, decide.Budget{})
	line := NewExplainer(&p, &r).Explain(Query{Job: 3}).Lines[1]
	if line.Code != CodeBid || line.BidMicro <= 20_000 {
		t.Fatalf("no break-even bid: %+v", line)
	}
	for _, c := range []struct {
		bid  int64
		runs bool
	}{{line.BidMicro * 8 / 10, false}, {line.BidMicro * 13 / 10, true}} {
		q := decidetest.Hall()
		for i, o := range q.Offers {
			if o.Job == 3 {
				q.Offers[i].NetMicroPerHour = c.bid * o.Width
			}
		}
		after, _ := Solve(&q, w, decide.Budget{})
		if got := after.Plan.Jobs[3] != decide.None; got != c.runs {
			t.Errorf("at a bid of %d (break-even %d) runs: %v", c.bid, line.BidMicro, got)
		}
	}
}

// withMorePower returns a problem in which a zone's cap is higher.
func withMorePower(p decide.Problem, zone int, watts int64) decide.Problem {
	p.Zones = slices.Clone(p.Zones)
	p.Zones[zone].CapW += watts
	return p
}

func TestInt128MatchesBig(t *testing.T) {
	rng := splitmix(7)
	for range 5000 {
		var x int128
		want := new(big.Int)
		for range 4 {
			a, b := int64(rng.next())>>rng.below(40), int64(rng.next())>>(8+rng.below(50))
			x.addMul(a, b)
			want.Add(want, new(big.Int).Mul(big.NewInt(a), big.NewInt(b)))
		}
		d := rng.between(1, 1<<40)
		got := x.divCeil(d)
		if up := new(big.Int).Neg(new(big.Int).Div(new(big.Int).Neg(want), big.NewInt(d))); up.IsInt64() && up.Int64() != got {
			t.Fatalf("%s / %d: got %d, want %s", want, d, got, up)
		}
		if x.positive() != (want.Sign() > 0) {
			t.Fatalf("sign of %s", want)
		}
	}
}

// What would mine but for the dwell says so, and how many devices it holds.
func TestExplainNamesTheDwell(t *testing.T) {
	p := decide.Problem{Zones: []decide.Zone{{Parent: decide.None, CapW: -1}}, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60}, Classes: []decide.Class{{Devices: 3, Resting: 1}},
		Mining: []decide.MiningCell{{GrossMicroPerHour: 1000, Current: 2, Locked: 2}, {Option: 1, GrossMicroPerHour: 5000}}}
	r, _ := Solve(&p, nil, decide.Budget{})
	mustVerify(t, &p, &r)
	for cell, held := range map[int]int64{decide.None: 1, 0: 2} {
		l := NewExplainer(&p, &r).Explain(Query{Device: true, Cell: cell, Job: decide.None}).Lines
		if len(l) < 2 || l[1].Code != CodeDwell || l[1].Have != held || l[1].Cell != 1 {
			t.Errorf("cell %d: %+v, want %d held back from cell 1", cell, l, held)
		}
	}
	p.Mining[1].EnterMicro, p.Mining[1].HorizonMinutes = 8000, 30 // an hour would do, half an hour does not
	l := NewExplainer(&p, &r).Explain(Query{Device: true, Cell: decide.None, Job: decide.None}).Lines
	if l[1].Code != CodeStable || l[1].HorizonMinutes != 30 {
		t.Errorf("%+v, want a switch that pays back too late", l[1])
	}
}
