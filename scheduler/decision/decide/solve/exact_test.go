package solve

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/decidetest"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
)

// A search that is too long ends within its budget, is not called a proof, and
// leaves the certified plan; a short one is repeated by Verify.
func TestExactSearchIsBounded(t *testing.T) {
	for _, jobs := range []int{4, 12, 28, 60} {
		for _, nodes := range []int64{1, 1000, 0, 1 << 40} {
			p := decidetest.Capped(jobs)
			r, _ := Solve(&p, nil, decide.Budget{Nodes: nodes})
			mustVerify(t, &p, &r)
			limit := min(max(nodes, 1), decide.MaxEnumeration)
			if nodes == 0 {
				limit = defaultNodes
			}
			if r.Work.Nodes > limit {
				t.Errorf("%d jobs: %d nodes of %d", jobs, r.Work.Nodes, limit)
			}
			if (r.Cert.Enumerated && nodes == 1) || (jobs == 4 && nodes == 0 && !r.Cert.Enumerated) {
				t.Errorf("%d jobs, budget %d: enumerated is %v", jobs, nodes, r.Cert.Enumerated)
			}
		}
	}
}

// On a tiny fleet a worse plan that claims to be the best is found out by
// enumeration.
func TestVerifyFindsTheBetterPlan(t *testing.T) {
	p := decide.Problem{Zones: []decide.Zone{{Parent: decide.None, CapW: -1}}, Coins: 1, Policy: decide.Policy{HorizonMinutes: 60},
		Classes: []decide.Class{{Devices: 2}}, Mining: []decide.MiningCell{{Option: 0, GrossMicroPerHour: 5}, {Option: 1, GrossMicroPerHour: 7}}}
	in := compile(&p)
	s := newState(in)
	s.addCell(0, 2)
	d := newPricer(in).duals()
	r := report(in, s, &d, in.bound(&d, s.shorts()), nil, s.shorts(), decide.StageOptimal, true)
	if err := verify.Verify(&p, &r); err == nil || !strings.Contains(err.Error(), "a plan is worth 14000") {
		t.Errorf("got %v", err)
	}
}
