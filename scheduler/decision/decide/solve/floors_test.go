package solve

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/testenv"
)

// Without gangs nothing keeps a plan from its relaxation but targets: a job that
// leaves the site whose floor it fills for a better place costs the whole plan.
func TestSpreadingKeepsFloors(t *testing.T) {
	testenv.LongOnly(t, "solves a large fleet")
	p := Generate(10_000, 1000, ShapeDefault, 3)
	var offers []decide.Offer
	for _, o := range p.Offers {
		o.NetMicroPerHour, o.WattsMeter, o.Width, o.PerNode = o.NetMicroPerHour/o.Width, o.WattsMeter/o.Width, 1, 0
		if n := len(offers); n == 0 || offers[n-1].Job != o.Job || offers[n-1].Class != o.Class {
			offers = append(offers, o)
		}
	}
	p.Offers = offers
	r, _ := Solve(&p, nil, decide.Budget{})
	mustVerify(t, &p, &r)
	if r.GapPPM > 1000 {
		t.Errorf("gap of %d ppm", r.GapPPM)
	}
}
