package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// supplyOfNorth returns the lots of the board's first target, for the next ten hours.
func supplyOfNorth(b *Board) []lookahead.Lot {
	rb := rowBuilder{base: b.base, inventory: b.inventory, values: b.values, offering: b.offering, problem: &b.Problem}
	return rb.lots(b.rows[0].goal, "north", b.Now.Add(10*time.Hour))
}

func TestASupplySeatsTheTargetsJobsFirstAndThenTheBestPaid(t *testing.T) {
	w := newWorld(t, "{kind: Tenant, name: lab}", targetHaving("use: tenant/lab, measure: devices, per: day, min: 10%"))
	w.drop(config.KindPool, "rvn")
	w.node("n1", "north", "g1", 4)
	w.submit("outbid", 1, "1")
	w.submit("unlimited", 1, "2")
	w.submitSingles(2, "3", limit(time.Hour))
	w.submit("gainless", 1, "0.03", ofLab(time.Hour))
	kas := lookahead.Work{Watts: 180, Gross: 25_000, Amount: 1, Mines: true}
	job := func(gross int64) lookahead.Work { return lookahead.Work{Watts: 280, Gross: gross, Amount: 1} }
	expect.Equal(t, "lots", supplyOfNorth(w.composed()), []lookahead.Lot{
		{Now: 1e6, Later: 1e6, Other: []lookahead.Work{kas}, Counted: []lookahead.Work{job(30_000)}},
		{Now: 2e6, Later: 0.2e6, Other: []lookahead.Work{kas, job(3e6)}},
		{Now: 1e6, Later: 1e6, Other: []lookahead.Work{kas, job(2e6)}},
		{Later: 1.8e6, Other: []lookahead.Work{kas}},
	})
}

func TestASupplyFillsEachClassUpToItsUsualLoad(t *testing.T) {
	w := newWorld(t, southSite, targetHaving("use: training, measure: devices, per: day, min: 10%"))
	w.node("a1", "north", "a1", 1)
	w.node("n1", "north", "g1", 2)
	w.node("n2", "north", "g2", 2)
	w.node("s1", "south", "g1", 1)
	w.submit("job", 1, "1")
	v := w.s.View()
	v.JobLoads = map[workload.SiteName]state.JobLoad{"north": {Devices: 2, MicroDevices: 2e6, Watts: 600, Pays: 2e6}}
	var got [][2]int64
	for _, lot := range supplyOfNorth(Compose(v, w.docs, w.at, w.at)) {
		got = append(got, [2]int64{lot.Now, lot.Later})
	}
	expect.Equal(t, "a usual job and the other g1, the known job and the other g2", got, [][2]int64{{0, 1e6}, {2e6, 1e6}, {1e6, 1e6}, {1e6, 1e6}})
}
