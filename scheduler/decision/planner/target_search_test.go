package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Mining draws 200 W beside a job's 300 W, so a share of 50 % lacks 50 W and one of 40 % holds exactly.
func TestTheSearchForAShareFollowsTheSecant(t *testing.T) {
	point := func(amount, slack int64) *sharePoint { return &sharePoint{amount, slack * decide.PPM} }
	w := worldOfG1(t, 2, targetHaving("use: mining, measure: power, min: 40%"))
	w.submit("job", 1, "1")
	w.decide()
	b, miss := w.round.Board, point(200, -50)
	for name, c := range map[string]struct {
		share         workload.PPM
		limit         int64
		refine        bool
		before, after shareSearch
		want          int64
	}{
		"a first miss":     {500_000, 0, true, shareSearch{}, shareSearch{miss, nil}, 250},
		"a second miss":    {500_000, 0, true, shareSearch{point(0, -150), nil}, shareSearch{miss, nil}, 300},
		"no more slack":    {500_000, 0, true, shareSearch{point(0, -50), nil}, shareSearch{miss, nil}, 250},
		"no more work":     {500_000, 0, true, shareSearch{point(200, -60), nil}, shareSearch{miss, nil}, 250},
		"out of reach":     {500_000, 900, true, shareSearch{}, shareSearch{miss, nil}, 900},
		"a bracket":        {500_000, 0, true, shareSearch{nil, point(400, 50)}, shareSearch{miss, point(400, 25)}, 300},
		"a late bracket":   {500_000, 0, false, shareSearch{nil, point(400, 50)}, shareSearch{miss, point(400, 50)}, 400},
		"an empty bracket": {500_000, 0, true, shareSearch{nil, point(200, 50)}, shareSearch{miss, point(200, 50)}, 250},
		"kept at once":     {400_000, 0, true, shareSearch{}, shareSearch{}, 0},
		"kept with room":   {300_000, 200, true, shareSearch{point(0, -50), nil}, shareSearch{point(0, -50), point(200, 50)}, 100},
		"kept late":        {300_000, 200, false, shareSearch{point(0, -50), nil}, shareSearch{point(0, -50), nil}, 200},
		"kept again":       {300_000, 200, true, shareSearch{point(0, -50), point(200, 9)}, shareSearch{point(0, -50), point(200, 9)}, 200},
	} {
		b.rows[0].seeks, b.Problem.Rows[0].Limit = c.share, c.limit
		expect.Equal(t, name, c.before.next(b, 0, w.round.Result.Plan, c.refine), c.want)
		expect.Equal(t, name+": the miss", c.before.missed, c.after.missed)
		expect.Equal(t, name+": the hit", c.before.kept, c.after.kept)
	}
}

func TestTheSearchForACeilingCountsDevicesAndKeepsItsFirstPlan(t *testing.T) {
	w := worldOfG1(t, 4, peakDoc("1"), targetHaving("use: mining, measure: power, max: 50%"))
	w.submitSingles(4, "0.01")
	r := w.composed().recompose(terms{sides: map[workload.SiteName]side{"north": {beyond: 1}}}).solveShares(nil, decide.Budget{})
	expect.Equal(t, "GPUs for other work", r.Board.Problem.Rows[0].Limit, 2)
	first := r.withoutShares
	expect.Equal(t, "the draw without the share", first.draw, []int64{800})
	var s shareSearch
	expect.Equal(t, "the first step for 400 W too much", s.next(first.Board, 0, first.Result.Plan, true), 2)
}

func TestASearchStopsAtPresentWorkThatKeepsItsShare(t *testing.T) {
	for share, keeps := range map[string]bool{"40%": true, "90%": false} {
		w := worldOfG1(t, 4)
		w.startNow(1, "1")
		w.set(targetHaving("use: mining, measure: devices, of: active, min: " + share))
		b := w.composed()
		expect.Equal(t, share+": a limit below the three miners", b.stopAtPresentAmount(0, 2), 2)
		expect.Equal(t, share+": a limit above them falls to 3", b.stopAtPresentAmount(0, 4) == 3, keeps)
	}
}
