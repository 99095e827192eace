package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAGuaranteeCoversNoSpareReplica(t *testing.T) {
	w := worldOfG1(t, 3, tenant("default", 3, 0))
	runs := w.submit("runs", 1, "1")
	w.run()
	waits, needed := w.submit("waits", 1, "1"), w.submit("needed", 1, "1")
	for _, id := range []workload.JobID{runs, waits} {
		w.patchJob(id, func(j *state.Job) { j.Standing.Spare = true })
	}
	expect.Equal(t, "covered", w.composed().queue.owed, map[workload.JobID]bool{needed: true})
}

func TestOnlyAGuaranteedJobStartsAgainstAnyDemandCharge(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 0), peakDoc("5000"))
	w.submit("covered", 1, "0.1", of("lab"))
	w.submit("borrows", 1, "0.1")
	w.run()
	w.wantUses(map[string]int{"job 1": 1, "parked": 1})
}

func TestOnlyAGuaranteedJobStartsAgainstAnOfferOfTheGrid(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 0), "kind: Calendar\nname: relief\nsite: north\noffer: {baseline: 5kW, pay: 2 USD/kWh}\n")
	w.submit("covered", 1, "0.1", of("lab"))
	w.submit("borrows", 1, "0.1")
	w.run()
	w.wantUses(map[string]int{"job 1": 1, "parked": 1})
}

func TestAGuaranteedJobTakesThePowerOfAnASIC(t *testing.T) {
	w := worldOfG1(t, 1, tenant("lab", 1, 0), overrideNamed("call", "scope: {site: north}, power: {to: 3250W}"))
	w.node("n2", "north", "a1", 1)
	w.submit("covered", 1, "0.001", of("lab"))
	w.run()
	w.wantUses(map[string]int{"job 1": 1, "parked": 1})
}

// At a width of two, the job would hand its cover to the waiting one, which would preempt it.
func TestAPreemptedJobResumesWithinAGuaranteeThatAnotherWouldInherit(t *testing.T) {
	for heirs, want := range map[int]int{0: 2, 1: 1} {
		w := worldOfG1(t, 2, tenant("lab", 1, 1))
		id := w.startNow(1, "5", of("lab"), stretching(1, 2))
		w.set(curtail("100W"))
		w.run()
		w.submitSingles(heirs, "1", of("lab"))
		w.set(curtail("9kW"))
		w.run()
		expect.Equal(t, "width", len(w.current(id).Devices), want)
	}
}

// At a width of two, the job would lose its cover, and stop for its price again.
func TestAJobThatStoppedForItsPriceResumesWithinItsGuarantee(t *testing.T) {
	w := worldOfG1(t, 3, tenant("lab", 1, 1), northHaving("power: {cap: 660W}"), hashprice("1.3"))
	w.run()
	id := w.submit("job", 1, "0.06", of("lab"), stretching(1, 2), savesOften)
	for range 8 {
		w.run()
		w.pass(20 * time.Minute)
	}
	w.wantPhase(workload.Active, id)
	expect.Equal(t, "width", len(w.current(id).Devices), 1)
}
