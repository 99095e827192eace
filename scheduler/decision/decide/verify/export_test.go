package verify

import (
	"bytes"
	"encoding/binary"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/scheduler/decision/decide/lp"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
)

// foreign solves what write wrote with clp and returns the optimum.
func foreign(t *testing.T, name string, write func(*os.File) error, args ...string) float64 {
	t.Helper()
	dir := t.TempDir()
	file, sol := filepath.Join(dir, name), filepath.Join(dir, "sol")
	f, err := os.Create(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := write(f); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("clp", append([]string{file, "-primalTolerance", "1e-9", "-dualTolerance", "1e-9"}, append(args, "-primalSimplex", "-saveSolution", sol)...)...).CombinedOutput()
	if err != nil || !bytes.Contains(bytes.ToLower(out), []byte("optimal objective")) {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
	b, err := os.ReadFile(sol)
	if err != nil || len(b) < 16 {
		t.Fatalf("%s: no solution: %v\n%s", name, err, out)
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(b[8:]))
}

// exported are problems with every kind of row, also with missed targets and
// with a fleet at work.
func exported(t *testing.T) map[string]decide.Problem {
	out := map[string]decide.Problem{}
	for i, shape := range solve.Shapes {
		out[shape] = solve.Generate(60, 10, shape, uint64(i))
	}
	p := solve.Generate(80, 16, solve.ShapeHardAI, 9)
	r, _ := solve.Solve(&p, nil, decide.Budget{})
	inv := decidetest.InventoryOf(&p)
	placed, _ := solve.Place(inv, decide.Placement{}, &p, r.Plan)
	decidetest.TakeUp(&p, inv, placed)
	p.Policy.MaxMoves = 40
	p.Mining[0].Locked = p.Mining[0].Current
	out["at work"] = p
	out["hall"] = decidetest.Sample()
	rules := solve.Generate(60, 10, solve.ShapeDefault, 5)
	var idle int64
	for _, cl := range rules.Classes {
		idle += cl.Devices * cl.IdleWatts
	}
	rules.Rows = append(rules.Rows,
		decide.Row{Kind: decide.RowShare, Tier: 20, Sense: decide.AtMost, Measure: decide.MeasureRevenue, Part: decide.PartCoin, Coin: rules.Mining[0].Coin, SharePPM: 100_000},
		decide.Row{Kind: decide.RowShare, Tier: 21, Sense: decide.AtLeast, Measure: decide.MeasureOwned, Part: decide.PartMining, SharePPM: 300_000},
		decide.Row{Kind: decide.RowShare, Tier: 22, Sense: decide.AtMost, Measure: decide.MeasurePower, Part: decide.PartTenant, Tenant: rules.Jobs[0].Tenant, SharePPM: 200_000},
		decide.Row{Kind: decide.RowPower, Tier: 23, Sense: decide.AtMost, Limit: idle * 4},
		decide.Row{Kind: decide.RowPreempt, Tier: 24, Sense: decide.AtMost, Limit: 1},
		decide.Row{Kind: decide.RowCash, Tier: 25, Sense: decide.AtLeast, Limit: 1_000_000, Coins: []int{rules.Mining[0].Coin, rules.Mining[1].Coin}})
	out["every rule"] = rules
	return out
}

// The exported program's optimum is the solver's own relaxation: they are built
// by different code from the same problem.
func TestExportIsTheRelaxation(t *testing.T) {
	for name, p := range exported(t) {
		r, _ := solve.Solve(&p, nil, decide.Budget{})
		prog, err := Export(&p, &r)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := lp.Solve(model(prog), nil, 0)
		if got.Status != lp.Optimal {
			t.Fatalf("%s: %s", name, got.Status)
		}
		// The prices are whole numbers, the figure itself is rounded up.
		if d := float64(r.LPObjective) - got.Objective; d < -1e-9*math.Abs(got.Objective)-1 || (!r.Cert.Enumerated && d > 5e-7*math.Abs(got.Objective)+1) {
			t.Errorf("%s: lp_objective %d, exported %.3f", name, r.LPObjective, got.Objective)
		} else {
			t.Logf("%s: lp_objective %d, exported %.3f, relative %.2g", name, r.LPObjective, got.Objective, d/got.Objective)
		}
	}
}

func TestClpReadsTheExport(t *testing.T) {
	if _, err := exec.LookPath("clp"); err != nil {
		t.Skip("clp is not installed (Debian: coinor-clp)")
	}
	all := exported(t)
	for _, name := range []string{"at work", solve.ShapeTightCoin, "hall"} { // together every kind of row and column
		p := all[name]
		r, _ := solve.Solve(&p, nil, decide.Budget{})
		prog, err := Export(&p, &r)
		if err != nil {
			t.Fatal(err)
		}
		own := lp.Solve(model(prog), nil, 0).Objective
		mps := -foreign(t, "p.mps", func(f *os.File) error { return prog.WriteMPS(f) })
		if math.Abs(mps-own) > 1e-9*math.Abs(own) {
			t.Errorf("%s: clp finds %.9g in the MPS file, the own simplex %.9g", name, mps, own)
		}
		text := foreign(t, "p.lp", func(f *os.File) error { return prog.WriteLP(f) })
		if math.Abs(math.Abs(text)-math.Abs(own)) > 1e-9*math.Abs(own) {
			t.Errorf("%s: clp finds %.12g in the LP file, %.12g expected", name, text, own)
		}
		t.Logf("%s: clp %.6f, own %.6f, lp_objective %d", name, mps, own, r.LPObjective)
	}
}

// lp_objective is clp's optimum but for the rounding of prices to whole numbers,
// of which those of coin ceilings are the coarsest: 0.4e-9 to 4e-9 of the value
// on fleets of this size. (The own simplex agrees within 1e-9: see above.)
func TestLPObjectiveIsClpsOptimum(t *testing.T) {
	if _, err := exec.LookPath("clp"); err != nil {
		t.Skip("clp is not installed (Debian: coinor-clp)")
	}
	p := solve.Generate(20_000, 30, solve.ShapeDefault, 1)
	r, _ := solve.Solve(&p, nil, decide.Budget{})
	prog, err := Export(&p, &r)
	if err != nil {
		t.Fatal(err)
	}
	want := -foreign(t, "p.mps", func(f *os.File) error { return prog.WriteMPS(f) })
	if d := float64(r.LPObjective)/want - 1; d < -1e-9 || d > 1e-8 {
		t.Errorf("lp_objective %d, clp %.3f: %.3g apart", r.LPObjective, want, d)
	} else {
		t.Logf("lp_objective %d, clp %.3f: %.3g apart", r.LPObjective, want, d)
	}
}

func TestExportWantsItsResult(t *testing.T) {
	p := decidetest.Sample()
	r, _ := solve.Solve(&p, nil, decide.Budget{})
	p.Zones[0].EnergyMicroPerKWh++
	if _, err := Export(&p, &r); err == nil || !strings.Contains(err.Error(), "verify") {
		t.Errorf("got %v", err)
	}
}

func model(x *Program) *lp.Model {
	m := &lp.Model{Maximize: true}
	x.Fill(m)
	return m
}
