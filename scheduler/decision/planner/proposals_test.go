package planner

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// cappedRacks builds a hall with one rack for each cap. A g1 draws 300 W in a job.
func cappedRacks(t tester, nodes, gpus int, caps ...int) *world {
	var racks []string
	for r, watts := range caps {
		racks = append(racks, fmt.Sprintf("{name: r%d, cap: %dW}", r+1, watts))
	}
	w := newWorld(t, "{kind: Site, name: north, zone: UTC, tariff: flat, power: {cooling: {pue: 1.0}, halls: [{name: air, racks: ["+
		strings.Join(racks, ", ")+"]}]}}")
	for n := range nodes { // The nodes' names alternate between the racks.
		for r := range caps {
			w.node(fmt.Sprintf("n%d-%d", n, r+1), fmt.Sprintf("north/air/r%d", r+1), "g1", gpus)
		}
	}
	w.run()
	return w
}

type byRack map[workload.RackName]int

func (w *world) racksOf(id workload.JobID) byRack {
	racks := byRack{}
	for _, d := range w.s.Devices.All() {
		if d.Assigned.Job == id {
			racks[d.Rack]++
		}
	}
	return racks
}

const ample = 20_000

func TestAGangTakesTheFewestRacksThatTheirCapsAllow(t *testing.T) {
	for name, c := range map[string]struct {
		caps          []int
		gpus, perNode int
		want          byRack
	}{
		"64 GPUs":          {[]int{ample, ample, ample, ample, ample, ample}, 64, 0, byRack{"r1": 16, "r2": 16, "r3": 16, "r4": 16}},
		"whole nodes":      {[]int{ample, ample, ample}, 24, 8, byRack{"r1": 16, "r2": 8}},
		"a weak rack":      {[]int{2600, ample, ample}, 32, 0, byRack{"r2": 16, "r3": 16}},
		"only weak racks":  {[]int{2600, 2600, 2600}, 16, 0, byRack{"r1": 8, "r2": 8}},
		"no whole node":    {[]int{2000, ample, 2600}, 24, 8, byRack{"r2": 16, "r3": 8}},
		"one rack will do": {[]int{2600, ample}, 12, 0, byRack{"r2": 12}},
	} {
		w := cappedRacks(t, 2, 8, c.caps...)
		id := w.submit("gang", c.gpus, "1", gangPerNode(c.perNode))
		expect.Equal(t, name+": refusal", CapacityOf(w.s.View(), w.s.Effective()).CheckFits(w.s.Jobs.At(id).Spec), nil)
		w.run()
		expect.Equal(t, name, w.racksOf(id), c.want)
		w.settled()
	}
}

func TestAGangThatAllRacksCannotPowerIsRefused(t *testing.T) {
	w := cappedRacks(t, 2, 8, 2600, 2600)
	err := CapacityOf(w.s.View(), w.s.Effective()).CheckFits(workload.Spec{Gang: workload.Gang{GPUs: 17}}.Default())
	if want := "the racks' power caps supply only 16 together"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestSeveralGangsSpanRacksInOneRound(t *testing.T) {
	w := cappedRacks(t, 1, 4, ample, ample, ample, ample, ample)
	for _, bid := range []string{"1", "3", "2", "4"} {
		w.submit("gang", 6, bid)
	}
	w.run()
	w.wantUses(map[string]int{"job 2": 6, "job 3": 6, "job 4": 6, "KAS": 2})
}

func TestAGangAcrossRacksPreemptsAndIsPreempted(t *testing.T) {
	w := cappedRacks(t, 1, 4, ample, ample, ample)
	for _, bid := range []string{"0.2", "0.9", "0.1"} {
		w.submit("rack", 4, bid)
	}
	w.run()
	w.submit("gang", 8, "1")
	w.run()
	w.wantUses(map[string]int{"job 2": 4, "job 4": 8})
	w.submit("hall", 12, "50")
	w.run()
	w.wantUses(map[string]int{"job 5": 12})
}

func TestAGangSpansFreeGPUsBeforeItPreempts(t *testing.T) {
	w := cappedRacks(t, 1, 4, ample, ample)
	w.submit("a", 3, "0.1")
	w.submit("b", 3, "0.1")
	w.run()
	w.submit("pair", 2, "5")
	w.run()
	w.wantUses(map[string]int{"job 1": 3, "job 2": 3, "job 3": 2})
}

func TestOneRacksCurtailmentStopsTheGangUntilItEnds(t *testing.T) {
	w := cappedRacks(t, 1, 4, ample, ample, ample)
	id := w.submit("gang", 8, "1", ckpt("ck/{job}"), protectedFor(time.Hour))
	w.run()
	w.set(`{kind: Override, name: pdu, scope: {site: north, hall: air, rack: r2}, power: {to: 500W}, reason: test}`)
	w.run()
	w.run()
	w.wantJob(id, workload.Queued, workload.CodeCap)
	expect.Equal(t, "zone", w.s.Jobs.At(id).Reason.Text(workload.FigZone), "north/air/r2")
	w.drop(config.KindOverride, "pdu")
	w.run()
	w.run()
	expect.Equal(t, "racks, although the miners of r1 are new", w.racksOf(id), byRack{"r1": 4, "r2": 4})
}

func TestAWaitingGangHoldsGPUsInAllItsRacks(t *testing.T) {
	w := cappedRacks(t, 1, 4, ample, ample)
	w.submit("firm", 1, "1", protectedFor(time.Hour), limit(time.Hour))
	w.run()
	gang, long := w.submit("gang", 8, "2"), w.submit("long", 2, "1")
	short := w.submit("short", 6, "1", limit(10*time.Minute))
	w.run()
	w.wantJob(long, workload.Queued, workload.CodeReserved)
	w.wantPhase(workload.Active, short)
	expect.Equal(t, "forecast", w.round.Forecast()[gang].Start, freeAfterHours(1))
	w.pass(time.Hour)
	w.run()
	w.wantPhase(workload.Active, gang)
}

func TestAWindowSpansTheRacksThatCanPowerIt(t *testing.T) {
	w := cappedRacks(t, 1, 4, 700, ample, ample)
	booked := w.mustReserve(8, time.Hour, time.Hour)
	firm, tooWide := w.submit("firm", 2, "9", protectedFor(5*time.Hour)), w.submit("wide", 3, "8", protectedFor(5*time.Hour))
	w.submit("leaves", 8, "1")
	for range 61 {
		w.run()
		w.pass(time.Minute)
	}
	expect.Equal(t, "the window", w.racksOf(booked), byRack{"r2": 4, "r3": 4})
	expect.Equal(t, "the protected job", w.racksOf(firm), byRack{"r1": 2})
	w.wantPhase(workload.Queued, tooWide)
}

// The fixture proves each plan, and checks each rack's cap by its own sums.
func TestAGangStartsExactlyIfItsRacksHaveRoom(t *testing.T) {
	for seed := range testenv.Size[uint64](10, 60) {
		random := rand.New(rand.NewPCG(seed, 0))
		caps, room := make([]int, 2+random.IntN(3)), 0
		for r := range caps {
			gpus := 1 + random.IntN(8)
			caps[r], room = 300*gpus+200, room+gpus
		}
		w := cappedRacks(t, 2, 4, caps...)
		for room > 0 {
			gpus := 1 + random.IntN(room+1)
			id := w.submit("gang", gpus, "1", protectedFor(time.Hour))
			w.run()
			if got := w.s.Jobs.At(id); (got.Phase == workload.Active) != (gpus <= room) {
				t.Fatalf("seed %d: got %s (%s) for %d GPUs, want a start up to %d", seed, got.Phase, got.Reason.Code, gpus, room)
			}
			room -= gpus
		}
		w.settled()
	}
}

func TestAGangTakesItsRacksBackWhenTheirPowerReturns(t *testing.T) {
	w := cappedRacks(t, 1, 4, ample, ample)
	w.set(`{kind: Override, name: pdu, scope: {site: north, hall: air, rack: r2}, power: {to: 100W}, reason: test}`)
	big := w.submit("big", 8, "2")
	w.submit("small", 2, "1")
	w.run()
	w.wantJob(big, workload.Queued, workload.CodeCap)
	w.drop(config.KindOverride, "pdu")
	w.run()
	w.run()
	w.wantPhase(workload.Active, big)
}

func TestAGangThatAWindowsNodesKeepOffHearsOfTheWindow(t *testing.T) {
	w := cappedRacks(t, 1, 4, ample, ample, ample)
	w.mustReserve(8, time.Hour, time.Hour, gangPerNode(4))
	id := w.submit("firm", 8, "1", protectedFor(5*time.Hour))
	w.run()
	w.wantJob(id, workload.Queued, workload.CodeReserved)
}

func TestAGangReturnsToItsFailedNodeIfNoOtherRackHasThePower(t *testing.T) {
	w := cappedRacks(t, 1, 2, 9000, 450)
	id := w.submit("gang", 2, "1")
	w.failedJustNowOn(id, "n0-1")
	expect.Equal(t, "its GPUs", len(w.decidedRound().devicesOf(id)), 2)
}

func TestAGangReturnsToItsFailedNodeIfOtherJobsHaveTheOtherRacksPower(t *testing.T) {
	w := cappedRacks(t, 2, 2, 9000, 1000)
	w.set(overrideNamed("o", "use: park, scope: {node: n1-1}"))
	first := w.submit("first", 2, "3")
	w.failedJustNowOn(first, "n0-1")
	w.run()
	expect.Equal(t, "the first gang's racks", w.racksOf(first), byRack{"r2": 2})
	second := w.submit("second", 2, "1")
	w.failedJustNowOn(second, "n0-1")
	w.run()
	expect.Equal(t, "the second gang's racks", w.racksOf(second), byRack{"r1": 2})
}
