package proof

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAPauseSplitsACallsTime(t *testing.T) {
	c := Call{Steps: []Edge{{At: 1}, {At: 2}, {At: 3, Ends: true}, {At: 5}}, Until: 8}
	expect.Equal(t, "windows", c.windows(), []stretch{{workload.Window{From: 1, Until: 3}, 0}, {workload.Window{From: 5, Until: 8}, 3}})
}

func TestABaselineIsOneHourOfWholeQuietMinutes(t *testing.T) {
	earlier := Call{Steps: []Edge{stepAt(Called, -1800, 0)}, Until: afterNoon(-1230)}
	later := Call{Steps: []Edge{stepAt(Called, 600, 0)}}
	later.Steps[0].Lead = 20 * minute
	r := Report{Call: Call{Steps: []Edge{stepAt(Ban, 0, 0)}}, Minutes: 60}
	// The draw has recovered 930 s before noon.
	expect.Equal(t, "periods", r.quietPeriods(baselineRules[0], []Call{earlier, later}), []Period{
		{From: afterNoon(-4500), Until: afterNoon(-3600)}, {From: afterNoon(-3600), Until: afterNoon(-1800)}, {From: afterNoon(-900), Until: noon},
	})
	expect.Equal(t, "a ban measures it", r.MeasuresBaseline(), true)
	r.Steps[0].Baseline = 1
	expect.Equal(t, "beside the contract's", r.MeasuresBaseline(), false)
}
