package verify

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
)

// A plan made for an easier question must be refused for the harder one, and
// for the right reason.
func TestVerifyRefusesPlansThatBreakALimit(t *testing.T) {
	easy := decidetest.Hall()
	easy.Jobs[0].Current, easy.Jobs[3].Current = 0, 3
	easy.Rows[0].Limit = 8
	r, _ := solve.Solve(&easy, nil, decide.Budget{})
	if err := Verify(&easy, &r); err != nil {
		t.Fatal(err)
	}
	if r.Plan.Jobs[0] != 0 || r.Plan.Jobs[2] != 2 || r.Plan.Jobs[3] != decide.None || r.Plan.Cells[0].Keep != 4 {
		t.Fatalf("the plan is not the one this test is about: %+v", r.Plan)
	}
	for want, harden := range map[string]func(*decide.Problem){
		"devices used":                func(p *decide.Problem) { p.Classes[0].Devices, p.Classes[0].Nodes = 7, nil; p.Mining[0].Current = 7 },
		"zone 0: draws":               func(p *decide.Problem) { p.Zones[0].CapW = 2000 },
		"tenant 1 holds":              func(p *decide.Problem) { p.Rows[0].Limit = 1 },
		"banned but used":             func(p *decide.Problem) { p.Mining[0].Banned = true },
		"minimum dwell":               func(p *decide.Problem) { p.Mining[0].Locked = 5 },
		"wake inside":                 func(p *decide.Problem) { p.Classes[0].Resting, p.Mining[0].Current = 2, 4 },
		"job 3: pinned":               func(p *decide.Problem) { p.Jobs[3].Pinned = true },
		"gangs do not fit":            func(p *decide.Problem) { p.Offers[0].PerNode, p.Classes[0].Nodes[0].Free = 2, 1 },
		"cannot run jobs":             func(p *decide.Problem) { p.Classes[0].Trainable = false },
		"moves 2 of":                  func(p *decide.Problem) { p.Policy.MaxMoves = 1 },
		"keeps 4 of 3":                func(p *decide.Problem) { p.Mining[0].Current = 3 },
		"value_nano_per_hour":         func(p *decide.Problem) { p.Zones[0].EnergyMicroPerKWh++ },
		"the problem 2 and 4":         func(p *decide.Problem) { p.Mining = p.Mining[:2] },
		"problem invalid: zones[0]":   func(p *decide.Problem) { p.Zones[0].Parent = 0 },
		"enumeration was claimed for": nil,
	} {
		q := easy
		q.Zones, q.Classes, q.Mining = slices.Clone(easy.Zones), slices.Clone(easy.Classes), slices.Clone(easy.Mining)
		q.Jobs, q.Offers, q.Rows = slices.Clone(easy.Jobs), slices.Clone(easy.Offers), slices.Clone(easy.Rows)
		q.Classes[0].Nodes = slices.Clone(easy.Classes[0].Nodes)
		s := r
		if harden != nil {
			harden(&q)
		} else { // a false proof: the bound pulled down to the value
			s.Cert.Enumerated, s.Cert.BoundNano = true, s.Cert.ValueNano
			s.BoundMicroPerHour, s.GapPPM, s.GapMicroPerHour, s.Stage = (s.Cert.ValueNano+999)/1000, 0, 0, decide.StageOptimal
		}
		if err := Verify(&q, &s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want an error with %q, got %v", want, err)
		}
	}
}

// Whatever Solve enumerates, the checker needs no more steps for.
func TestCheckerNeedsNoMoreStepsThanTheSearch(t *testing.T) {
	rng := rand.New(rand.NewPCG(77, 0))
	tried := 0
	see := func(p decide.Problem) {
		r, _ := solve.Solve(&p, nil, decide.Budget{})
		if !r.Cert.Enumerated {
			return
		}
		a, err := newAudit(&p, &r.Plan)
		if err != nil || a.limits(nil) != nil {
			t.Fatal(err)
		}
		tried++
		if e := a.search(r.Work.Nodes); e.left < 0 || e.found != nil {
			t.Fatalf("problem %d: %d steps are not enough to repeat the search: %v", tried, r.Work.Nodes, e.found)
		}
	}
	for range 1000 {
		p := decidetest.Tiny(rng.IntN)
		if rng.IntN(2) == 0 {
			for z := range p.Zones {
				p.Zones[z].CapW = rng.Int64N(2000)
			}
		}
		if decide.Validate(&p) == nil {
			see(p)
		}
	}
	for jobs := range 12 {
		see(decidetest.Capped(jobs))
	}
	if tried < 900 {
		t.Fatalf("only %d searches", tried)
	}
}
