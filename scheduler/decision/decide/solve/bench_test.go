package solve

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

func benchSolve(b *testing.B, devices, jobs int) {
	p := Generate(devices, jobs, ShapeDefault, 1)
	if issues := decide.Validate(&p); issues != nil {
		b.Fatal(issues)
	}
	var r decide.Result
	for b.Loop() {
		r, _ = Solve(&p, nil, decide.Budget{})
	}
	mustVerify(b, &p, &r)
	b.ReportMetric(float64(r.GapPPM), "gap_ppm")
}

func BenchmarkSolve1k(b *testing.B)  { benchSolve(b, 1000, 120) }
func BenchmarkSolve10k(b *testing.B) { benchSolve(b, 10000, 1000) }

// tick moves every price a little.
func tick(p decide.Problem, rng *splitmix) decide.Problem {
	p.Mining = slices.Clone(p.Mining)
	for k := range p.Mining {
		p.Mining[k].GrossMicroPerHour = p.Mining[k].GrossMicroPerHour * rng.between(995, 1005) / 1000
	}
	return p
}

func BenchmarkHold10k(b *testing.B) {
	p := Generate(10000, 1000, ShapeDefault, 1)
	p.Policy.HoldGapPPM = 80_000
	_, w := Solve(&p, nil, decide.Budget{})
	rng := splitmix(1)
	q := tick(p, &rng)
	var r decide.Result
	for b.Loop() {
		r, _ = Solve(&q, w, decide.Budget{})
	}
	if r.Stage != decide.StageHeld {
		b.Fatalf("stage %s, gap %d", r.Stage, r.GapPPM)
	}
	b.ReportMetric(float64(r.GapPPM), "gap_ppm")
}

func BenchmarkWarm10k(b *testing.B) {
	p := Generate(10000, 1000, ShapeDefault, 1)
	p.Policy.HoldGapPPM = 0
	_, w := Solve(&p, nil, decide.Budget{})
	rng := splitmix(1)
	q := tick(p, &rng)
	var r decide.Result
	for b.Loop() {
		r, _ = Solve(&q, w, decide.Budget{})
	}
	b.ReportMetric(float64(r.GapPPM), "gap_ppm")
}

// coinTick moves each coin as a whole: the sum of twelve even draws is close to
// normal, here with a standard deviation of 1 %.
func coinTick(p decide.Problem, rng *splitmix) decide.Problem {
	factor := make([]int64, p.Coins)
	for m := range factor {
		factor[m] = 1_000_000
		for range 12 {
			factor[m] += rng.between(-5000, 5000)
		}
	}
	p.Mining = slices.Clone(p.Mining)
	for k := range p.Mining {
		c := &p.Mining[k]
		c.GrossMicroPerHour = c.GrossMicroPerHour * factor[c.Coin] / 1_000_000
	}
	return p
}
