package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAGuaranteeLiftsAJobOverTheBestJobThatCouldYield(t *testing.T) {
	w := worldOfG1(t, 4, tenant("lab", 2, 0))
	w.submit("yields", 2, "1.2")
	w.submit("covered-and-running", 1, "9", of("lab"))
	w.run()
	w.submit("covered", 1, "5", of("lab"))
	b := w.composed()
	const coin, energy, gang, lostWork = 15_000, 15_000, 2_400_000, 2_400_000 * (30 + 60) / 3600
	expect.Equal(t, "lifts", []int64{b.uplift(0), b.uplift(1), b.uplift(2)}, []int64{0, 0, coin + energy + gang + lostWork + 1})
	expect.Equal(t, "place of the gang", b.Problem.Jobs[0].On, []decide.NodeUse{{Devices: 2}})
	expect.Equal(t, "guarantees kept", w.decidedRound().guaranteesKept(b), 2)
	w.set(curtail("400W"))
	expect.Equal(t, "guarantees kept under a cap", w.decidedRound().guaranteesKept(b), 1)
}

func TestAJobInItsWindowGoesBeforeAGuarantee(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 0))
	w.mustReserve(1, time.Hour, time.Hour)
	w.pass(time.Hour)
	w.submit("covered", 1, "0.1", of("lab"))
	b := w.composed()
	if got := b.uplift(0) - b.uplift(1); got < windowLift {
		t.Errorf("got a lead of %d, want at least %d", got, windowLift)
	}
}

func TestABookedNodeIsClosedToLongJobsAndTakesItsGang(t *testing.T) {
	w := worldOfG1(t, 2)
	w.node("n2", "north", "g1", 2)
	gang := w.mustReserve(2, time.Hour, time.Hour, gangPerNode(2))
	w.submit("long", 1, "1", protectedFor(9*time.Hour))
	b := w.composed()
	booked := b.inventory.nodeAt[w.s.Jobs.At(gang).Reserved[0].Node()]
	expect.Equal(t, "nodes before the window", b.Inventory.Local, [][]int{{1 - booked}})
	w.pass(time.Hour)
	expect.Equal(t, "nodes of the gang", w.composed().Inventory.Local[0], []int{booked})
}

func TestANarrowWidthNeedsNoMoreOfANodeThanItself(t *testing.T) {
	w := worldOfG1(t, 2)
	id := w.submit("elastic", 2, "1", gangPerNode(2))
	w.patchJob(id, func(j *state.Job) { j.Spec.Gang.Elastic = &workload.Elastic{Min: 1, Max: 2, Step: 1} })
	expect.Equal(t, "GPUs per node", w.composed().Problem.Offers[0].PerNode, 1)
}

func TestAnIncompleteElasticRangeLeavesTheGangsOwnWidth(t *testing.T) {
	expect.Equal(t, "no step", widths(workload.Gang{GPUs: 2, Elastic: &workload.Elastic{Min: 1, Max: 4}}, 8), []int{2})
	noMinimum := workload.Gang{GPUs: 2, Elastic: &workload.Elastic{Max: 4, Step: 1}}
	expect.Equal(t, "no minimum", widths(noMinimum, 8), []int{2})
	expect.Equal(t, "narrowest", narrowest(noMinimum), 2)
}

func TestAJobIsProtectedForItsDwellOrWhileThePriceIsLost(t *testing.T) {
	w := worldOfG1(t, 2)
	w.submitSingles(2, "1")
	w.run()
	w.patchJob(2, func(j *state.Job) { j.Standing.Spare = true })
	expect.Equal(t, "new", w.composed().Problem.Jobs[0].Protected, true)
	expect.Equal(t, "new but spare", w.composed().Problem.Jobs[1].Protected, false)
	w.pass(10 * time.Minute)
	expect.Equal(t, "after the dwell", w.composed().Problem.Jobs[0].Protected, false)
	w.set(lostPrice)
	expect.Equal(t, "without a price", w.composed().Problem.Jobs[0].Protected, true)
}

func TestDrainsAndRequeuesAreNoPreemptions(t *testing.T) {
	for code, want := range map[workload.Code]int{workload.CodeCap: 1, workload.CodeDrain: 0, workload.CodeRequeued: 0} {
		a := state.Attempt{Phase: workload.Preempted, Preempted: true, Reason: workload.Why(code)}
		expect.Equal(t, string(code), preemptions(&state.Job{Attempts: []state.Attempt{a}}), want)
	}
}
