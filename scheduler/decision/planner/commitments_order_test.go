package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestThePayForACallIsSpreadOverItsWindow(t *testing.T) {
	w := newWorld(t, southSite, `{kind: Calendar, name: c, site: north, reduce: {to: 1kW}, calls: {pay: 6 USD/call}, dates: ["2026-01-15 14:00-17:00"]}`)
	steps := func(site workload.SiteName) []ledger.OfferStep {
		return OfferSteps(w.s.Effective(), site, start, start.Add(9*time.Hour))
	}
	expect.Equal(t, "north", steps("north"), []ledger.OfferStep{{At: start}, {At: start.Add(time.Hour), PerHour: 2e6}, {At: start.Add(4 * time.Hour)}})
	expect.Equal(t, "south", steps("south"), []ledger.OfferStep{{At: start}})
}

func TestAGuaranteeCoversPriorityThenRunningJobsThenTheOldest(t *testing.T) {
	for gpus, want := range map[int]map[workload.JobID]bool{1: {4: true}, 2: {4: true, 2: true}, 3: {4: true, 2: true, 1: true}} {
		w := newWorld(t)
		w.node("n1", "north", "g1", 1)
		w.submit("old", 1, "1")
		w.submit("runs", 1, "2")
		w.run()
		w.submit("young", 1, "1")
		w.submit("urgent", 1, "1", high)
		w.set(tenant("default", gpus, 9))
		w.decide()
		expect.Equal(t, fmt.Sprint(gpus, " GPUs"), w.round.Board.queue.owed, want)
	}
}

func TestAnOpenWindowUsesUpItsTenantsGuarantee(t *testing.T) {
	w := newWorld(t, tenant("default", 1, 9))
	w.node("n1", "north", "g1", 2)
	booked := w.mustReserve(1, time.Hour, time.Hour)
	w.pass(time.Hour)
	w.submit("other", 1, "1", high)
	w.decide()
	expect.Equal(t, "covered jobs", w.round.Board.queue.owed, map[workload.JobID]bool{booked: true})
}

func TestJobsThatStartTogetherLeaveAWindowItsGPUs(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 4)
	w.mustReserve(2, time.Hour, time.Hour)
	for _, bid := range []string{"5", "4", "3", "2", "1"} {
		w.submit("firm", 1, bid, protectedFor(3*time.Hour))
	}
	w.run()
	w.wantUses(map[string]int{"job 2": 1, "job 3": 1, "KAS": 2})
	w.wantJob(6, workload.Queued, workload.CodeReserved)
}

// Two frozen gangs draw 600 W each, and a GPU outside the freeze rests at 20 W.
func TestTheFrozenGangThatPaysLeastYieldsToACap(t *testing.T) {
	for to, want := range map[string]map[string]int{"1220W": {"job 1": 2, "job 2": 2, "parked": 1}, "1219W": {"job 1": 2, "parked": 3}} {
		w := newWorld(t, miningBan)
		w.node("n1", "north", "g1", 4)
		w.submit("dear", 2, "2")
		w.submit("cheap", 2, "1")
		w.run()
		w.node("n2", "north", "g1", 1)
		w.set(`{kind: Override, name: f, reason: r, scope: {node: n1}, freeze: true}`, curtail(to))
		w.run()
		expect.Equal(t, to, w.uses(), want)
	}
}

func TestAJobStartsBeforeACapIfItFitsUnderIt(t *testing.T) {
	w := newWorld(t, announce("{site: north}", "400W"))
	w.node("n1", "north", "g1", 2)
	w.runAhead(2 * time.Minute)
	w.submit("weak", 1, "1", savesWithin(time.Minute))
	w.submit("strong", 1, "2", savesWithin(time.Minute))
	w.run()
	w.wantUses(map[string]int{"job 2": 1, "KAS": 1})
}

// A kW of mining earns 35 USD in the rest of the month. The fleet is too large to try every side of the line.
func TestALargeFleetRaisesItsPeakForMoneyOrATarget(t *testing.T) {
	for _, c := range []struct {
		price, rule string
		want        int
	}{{"30", southSite, 208}, {"40", southSite, 0}, {"40", targetHaving("use: mining, measure: devices, min: 50%"), 104}} {
		w := newBilledWorld(t, peakDoc(c.price))
		w.set(c.rule)
		for n := range 26 {
			w.node(fmt.Sprint("n", n), "north", "g1", 8)
		}
		w.step()
		expect.Equal(t, "miners at "+c.price+" USD/kW", w.uses()["KAS"], c.want)
	}
}
