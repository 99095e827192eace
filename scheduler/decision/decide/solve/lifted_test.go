package solve

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
)

// A price that an earlier round proved its plan with means nothing once the limit is
// gone: neither a held plan nor a new proof may lean on it.
func TestALiftedLimitLeavesNoPrice(t *testing.T) {
	for seed := range 300 {
		rng := splitmix(seed)
		p := decidetest.Tiny(func(n int) int { return int(rng.below(int64(n))) })
		_, w := Solve(&p, nil, decide.Budget{})
		for z := range p.Zones {
			p.Zones[z].CapW = decide.None
		}
		p.Policy.MaxMoves = 0
		r, _ := Solve(&p, w, decide.Budget{})
		if err := verify.Verify(&p, &r); err != nil {
			t.Fatalf("seed %d, %s: %v", seed, r.Stage, err)
		}
	}
}
