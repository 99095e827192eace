package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// By their profile, a job and three miners draw 900 W. A miner that stops frees 180 W.
func TestMinersGiveWayFirstToAJobsMeasuredDraw(t *testing.T) {
	for name, c := range map[string]struct {
		bid    string
		watts  workload.BoardWatts
		miners int
	}{
		"within the cap":              {"1", 310, 3},
		"above the cap":               {"1", 311, 2},
		"within noise without miners": {"1", 859, 0},
		"miners earn more per watt":   {"0.035", 520, 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := worldOfG1(t, 4, northHaving("power: {cap: 910W}"))
			id := w.submit("job", 1, c.bid, savesWithin(time.Second))
			w.run()
			w.measureJob(id, c.watts)
			for range 3 {
				w.run()
				expect.Equal(t, "miners", w.uses()["KAS"]+w.uses()["RVN"], c.miners)
				expect.Equal(t, "the job's GPUs and attempts", [2]int{w.uses()["job 1"], len(w.s.Jobs.At(id).Attempts)}, [2]int{1, 1})
				w.pass(11 * time.Minute)
			}
			w.measureJob(id, 300)
			w.run()
			w.wantUses(map[string]int{"job 1": 1, "KAS": 3})
		})
	}
}

func TestJobsAloneKeepACapByTheirMeasuredDraw(t *testing.T) {
	for name, c := range map[string]struct {
		profile []string
		stops   int
		limit   int64
	}{
		"both slow down":   {[]string{paced}, 0, 250},
		"the weaker stops": {nil, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := worldOfG1(t, 2, append(c.profile, northHaving("power: {cap: 610W}"))...)
			weak := w.submit("weak", 1, "1", savesWithin(time.Second))
			w.submit("strong", 1, "2", savesWithin(time.Second))
			w.run()
			w.measureJob(weak, 340)
			expect.Equal(t, "stops", len(w.run().Stops), c.stops)
			if c.limit > 0 {
				w.measureJob(weak, 250)
			}
			for range 3 {
				w.pass(11 * time.Minute)
				plan := w.run()
				expect.Equal(t, "later stops and starts", len(plan.Stops)+len(plan.Starts), 0)
				expect.Equal(t, "the strong job's GPUs", w.uses()["job 2"], 1)
				expect.Equal(t, "power limit", w.s.Devices.At("n1/0").Work.PowerCap, c.limit)
			}
			if c.stops > 0 {
				w.wantJob(weak, workload.Queued, workload.CodePrice) // The other job outbids it for the power.
			}
			w.set(northHaving("power: {cap: 640W}"))
			w.run()
			w.wantUses(map[string]int{"job 1": 1, "job 2": 1})
			expect.Equal(t, "power limit under a higher cap", w.s.Devices.At("n1/0").Work.PowerCap, 0)
		})
	}
}

func TestNoJobStartsOnPowerThatAnotherOverdraws(t *testing.T) {
	w := worldOfG1(t, 2, northHaving("power: {cap: 610W}"))
	first := w.submit("first", 1, "1")
	w.run()
	w.measureJob(first, 340)
	w.run()
	openings := w.leaves()
	second := w.submit("second", 1, "1")
	expect.Equal(t, "immediate starts", w.insert(openings, second), nil)
	w.run()
	w.wantJob(second, workload.Queued, workload.CodeCap)
}

func TestAFloorDoesNotPreferTheJobThatOverdraws(t *testing.T) {
	w := worldOfG1(t, 2, northHaving("power: {cap: 610W}"), "{kind: Calendar, name: heat, site: north, floor: {power: 610W}}")
	weak := w.submit("weak", 1, "1", savesWithin(time.Second))
	strong := w.submit("strong", 1, "2", savesWithin(time.Second))
	w.run()
	w.pass(time.Hour)
	w.measureJob(strong, 300)
	w.measureJob(weak, 340)
	w.run()
	w.wantPhase(workload.Active, strong)
	w.wantPhase(workload.Queued, weak)
}

// By the profiles, two miners earn more with the cheap job's power. Once the other job's overdraw counts, only one would fit.
func TestAJobThatOnlyAnOverdrawKeepsCountsWithItsOwn(t *testing.T) {
	w := worldOfG1(t, 6)
	dear, cheap := w.startNow(1, "1", savesOften), w.startNow(1, "0.038", savesOften)
	w.rest()
	w.measureJob(dear, 310)
	w.measureJob(cheap, 400)
	w.set(northHaving("power: {cap: 1120W}"))
	w.run()
	w.wantUses(map[string]int{"job 1": 1, "job 2": 1, "KAS": 1, "parked": 3})
}
