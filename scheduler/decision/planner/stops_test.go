package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// causes lists why a job's attempts were stopped.
func (w *world) causes(id workload.JobID) (causes []state.StopCause) {
	for _, a := range w.s.Jobs.At(id).Attempts {
		if a.Preempted {
			causes = append(causes, a.StopCause())
		}
	}
	return causes
}

// The running job bids 2 USD for one of eight GPUs, and never saves.
func TestOnlyAHigherBidThatRepaysTheLostWorkStopsAJob(t *testing.T) {
	for name, c := range map[string]struct {
		bid        string
		ran, limit time.Duration
		want       workload.Phase
	}{
		"equal":                {"2", time.Hour, 0, workload.Active},
		"lower":                {"1", time.Hour, 0, workload.Active},
		"higher":               {"3", 4 * time.Hour, 0, workload.Queued},
		"higher, too short":    {"3", 4 * time.Hour, 20 * time.Minute, workload.Active},
		"higher, long enough":  {"3", 4 * time.Hour, 25 * time.Minute, workload.Queued},
		"higher, too far gone": {"3", 12 * time.Hour, 100 * time.Hour, workload.Active},
	} {
		w := worldOfG1(t, 8)
		id := w.submit("training", 1, "2")
		w.run()
		w.pass(c.ran)
		w.submit("gang", 8, c.bid, limit(c.limit))
		w.run()
		w.settled()
		expect.Equal(t, name, w.s.Jobs.At(id).Phase, c.want)
	}
}

func TestAHigherBidOpensNoDoorForAnEqualGang(t *testing.T) {
	w := worldOfG1(t, 8)
	w.submitSingles(6, "2", savesOften)
	w.run()
	w.pass(time.Hour)
	gang, rich := w.submit("gang", 5, "2"), w.submit("rich", 3, "3")
	expect.Equal(t, "stops", len(w.run().Stops), 1)
	w.settled()
	w.wantPhase(workload.Active, rich)
	w.wantPhase(workload.Queued, gang)
}

func TestAStopNamesItsCause(t *testing.T) {
	for _, c := range []struct {
		policy, sentence string
		want             state.StopCause
	}{
		{curtail("100W"), "It was preempted, because power in north is curtailed to 100 W by grid.", state.StopLimit},
		{tenant("default", 0, 1), "It was preempted to keep to Tenant/default.", state.StopLimit},
		{target("measure: devices\nmax: 50%"), "It was preempted to keep to Target/ai.", state.StopTarget},
		{price("9"), "It was preempted, because another use earns more than its bid of 1.00 USD/GPU-h.", state.StopPrice},
		{"", "Job 3 preempted it.", state.StopRank},
	} {
		w := worldOfG1(t, 2)
		id := w.submit("job", 2, "1", savesOften)
		w.run()
		w.submit("equal", 1, "1")
		w.pass(time.Hour)
		if c.policy == "" {
			w.submit("rich", 2, "5")
		} else {
			w.set(c.policy)
		}
		w.run()
		expect.Equal(t, c.sentence, w.causes(id), []state.StopCause{c.want})
		expect.Equal(t, "reason", w.s.Jobs.At(id).Attempts[0].Reason.Sentence("USD"), c.sentence)
	}
}

func TestNoLowerBidTakesANeededReplicaByItsDeadline(t *testing.T) {
	for bid, want := range map[string]workload.Phase{"0.5": workload.Active, "2.1": workload.Queued} {
		w := worldOfG1(t, 1)
		replica := w.serve(1, 2_000_000)[0]
		w.run()
		w.pass(time.Hour)
		w.submit("late", 1, bid, limit(time.Hour), func(s *workload.Spec) { s.Value.Deadline = w.at.Add(time.Hour) })
		w.run()
		expect.Equal(t, bid, w.s.Jobs.At(replica).Phase, want)
	}
}

func TestATurnOutlastsOnlyTheBidsThatItPassed(t *testing.T) {
	w := worldOfG1(t, 1)
	cheap := w.submit("cheap", 1, "1", savesOften)
	w.submit("first", 1, "3")
	w.run()
	w.pass(turnAfter)
	w.submit("passed", 1, "3")
	w.finishOldest()
	w.run()
	w.pass(time.Hour)
	w.submit("as-high", 1, "3")
	w.settled()
	w.wantPhase(workload.Active, cheap)
	w.submit("higher", 1, "4")
	w.run()
	expect.Equal(t, "causes", w.causes(cheap), []state.StopCause{state.StopRank})
}

// Each job of the tenant lab needs the only GPU for the target.
func TestStopsForATargetBackOff(t *testing.T) {
	w := worldOfG1(t, 1, tenant("lab", 0, 1), targetHaving("use: tenant/lab, measure: devices, min: 1 GPUs"))
	id := w.submit("job", 1, "2", savesOften)
	var runs []time.Duration
	for range 4 {
		w.run()
		began := w.at
		w.submit("lab", 1, "1", of("lab"))
		for w.run(); w.s.Jobs.At(id).Phase == workload.Active && w.at.Sub(began) < turnAfter; w.run() {
			w.pass(30 * time.Minute)
		}
		runs = append(runs, w.at.Sub(began))
		w.finishOldest()
	}
	expect.Equal(t, "runs", runs, []time.Duration{0, time.Hour, 2 * time.Hour, 4 * time.Hour})
}

func TestJobsThatMeetADailyCeilingExactlyNeverStop(t *testing.T) {
	w := worldOfG1(t, 8, targetHaving("use: training, measure: devices, max: 50%, per: day"))
	for i := range 8 {
		w.submit("job", 1, fmt.Sprint(1+i), savesOften)
	}
	stops := 0
	for range 3 * 24 * 3 {
		stops += len(w.run().Stops)
		w.logTargets()
		w.pass(19 * time.Minute)
	}
	expect.Equal(t, "stops and mining GPUs", []int{stops, w.uses()["KAS"]}, []int{0, 4})
}

func TestACurtailmentLeavesAnElasticJobItsWidth(t *testing.T) {
	w := worldOfG1(t, 8, tenant("lab", 2, 6))
	id := w.submit("wide", 8, "2", of("lab"), func(s *workload.Spec) { s.Gang.Elastic = &workload.Elastic{Min: 2, Max: 8, Step: 1} })
	w.run()
	w.set(curtail("400W"))
	w.run()
	w.drop(config.KindOverride, "grid")
	w.run()
	expect.Equal(t, "causes", w.causes(id), []state.StopCause{state.StopLimit})
	w.wantUses(map[string]int{"job 1": 8})
}

func TestUnderSteadyLimitsOnlyHigherBidsStopJobs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, rapid.SampledFrom([]string{
			price("0.05"), curtail("2kW"), tenant("default", 0, 7), target("measure: devices\nmax: 60%"),
		}).Draw(t, "limit"))
		for i := range 3 {
			w.node(fmt.Sprint("n", i), "north", rapid.SampledFrom([]string{"g1", "g2"}).Draw(t, "model"), 4)
		}
		for range testenv.Size(3, 12) {
			for range 3 {
				hours := time.Duration(rapid.IntRange(0, 9).Draw(t, "hours")) * time.Hour
				w.submit("job", rapid.IntRange(1, 4).Draw(t, "gpus"), fmt.Sprint(rapid.IntRange(1, 3).Draw(t, "bid")), savesOften, limit(hours))
			}
			p := w.run()
			for _, stop := range p.Stops {
				outbids := func(s state.Start) bool {
					return w.s.Jobs.At(s.Job).Spec.Value.Bid > w.s.Jobs.At(stop.Job).Spec.Value.Bid
				}
				if stop.Reason.Code != workload.CodeTimeLimit && (stop.Cause != state.StopRank || !slices.ContainsFunc(p.Starts, outbids)) {
					t.Fatalf("got the stop %+v, want only stops for a higher bid", stop)
				}
			}
			w.pass(rapid.SampledFrom([]time.Duration{time.Minute, time.Hour, 13 * time.Hour}).Draw(t, "pause"))
		}
	})
}

// The job draws 300 W. Without it, two GPUs mine at 200 W each, or an ASIC at 3 kW.
func TestAMissedFloorStopsAJobOnlyForARealGain(t *testing.T) {
	for name, c := range map[string]struct {
		model      string
		cap, floor int
		want       workload.Phase
	}{
		"a few watts":        {"g1", 440, 440, workload.Active},
		"the floor is met":   {"g1", 440, 400, workload.Queued},
		"met within noise":   {"g1", 440, 325, workload.Active},
		"ten times the draw": {"a1", 3100, 3100, workload.Queued},
	} {
		w := worldOfG1(t, 1, curtail(fmt.Sprint(c.cap, "W")))
		w.node("n2", "north", c.model, 1)
		id := w.submit("job", 1, "1")
		w.run()
		w.pass(time.Hour)
		w.set(fmt.Sprintf("{kind: Calendar, name: heat, site: north, floor: {power: %dW}}", c.floor))
		w.run()
		expect.Equal(t, name, w.s.Jobs.At(id).Phase, c.want)
	}
}

func TestAHighBidStopsOnlyTheJobWhoseGPUItTakes(t *testing.T) {
	for waited, want := range map[time.Duration]int{30 * time.Minute: 1, 5 * time.Hour: 1, 30 * time.Hour: 1} {
		w := worldOfG1(t, 8)
		var cheap []workload.JobID
		for i := range 16 {
			cheap = append(cheap, w.submit(fmt.Sprint("cheap", i), 1, "0.5"))
		}
		w.run()
		w.pass(waited)
		w.run()
		rich := w.submit("rich", 1, "50")
		for range 6 {
			w.run()
			w.pass(5 * time.Minute)
		}
		stops := 0
		for _, id := range cheap {
			stops += preemptions(w.s.Jobs.Ref(id))
		}
		if starts := len(w.s.Jobs.Ref(rich).Attempts); stops != want || starts != want {
			t.Errorf("after a wait of %s: got %d stops and %d starts of the high bidder, want %d of each", waited, stops, starts, want)
		}
	}
}

// Each job of the tenant lab needs one of the two GPUs for the target.
func TestNoHigherBidStopsInThePlaceOfAJobThatBacksOff(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 0, 1), targetHaving("use: tenant/lab, measure: devices, min: 1 GPUs"))
	w.set(tenant("other", 0, 1))
	cheap, rich := w.submit("cheap", 1, "2"), w.submit("rich", 1, "9", of("other"))
	for range 2 {
		w.run()
		id := w.submit("lab", 1, "1", of("lab"))
		w.run()
		w.run()
		w.do(state.Command{Cancel: &state.JobCancelled{Job: id}})
		w.obey()
	}
	expect.Equal(t, "causes", slices.Concat(w.causes(cheap), w.causes(rich)), []state.StopCause{state.StopTarget})
}

func TestOnlyATargetTakesACoveredJobForAHigherBid(t *testing.T) {
	w := worldOfG1(t, 1, tenant("lab", 1, 0), targetHaving("use: tenant/default, measure: devices, min: 1 GPUs"))
	id := w.submit("covered", 1, "1", of("lab"))
	w.run()
	w.submit("rich", 1, "50")
	w.run()
	expect.Equal(t, "causes", w.causes(id), []state.StopCause{state.StopTarget})
}

func TestNoLowerBidStartsOnWhatAVictimWillTakeBack(t *testing.T) {
	w := worldOfG1(t, 4)
	w.submit("victim", 4, "2", func(s *workload.Spec) { s.Gang.Elastic = &workload.Elastic{Min: 1, Max: 4, Step: 1} })
	w.run()
	w.submit("filler", 1, "1")
	w.submit("rich", 1, "50")
	expect.Equal(t, "starts", len(w.run().Starts), 1)
	w.run()
	w.wantUses(map[string]int{"job 1": 3, "job 3": 1})
}

func TestAHigherBidStartsWhenAProtectionEnds(t *testing.T) {
	w := worldOfG1(t, 1)
	victim := w.submit("protected", 1, "2", func(s *workload.Spec) { s.Limits.Protected = 10 * time.Second })
	w.run()
	rich := w.submit("rich", 1, "9")
	w.settled()
	w.pass(11 * time.Second)
	w.decide()
	expect.Equal(t, "stops by a trial behind the leader", w.round.TryQueued(w.s.View(), rich, w.at, w.at).Settle().Stops, []workload.JobID{victim})
	w.run()
	w.wantPhase(workload.Active, rich)
}

// The job loses money, and runs whenever no better one meets the minimum.
func TestAJobThatResumesForAMinimumStaysForAHorizon(t *testing.T) {
	w := worldOfG1(t, 2, targetHaving("use: training, measure: devices, min: 1 GPUs"))
	id := w.submit("loses", 1, "0.002", savesOften, func(s *workload.Spec) { s.Limits.Protected = time.Minute })
	for _, want := range []workload.Phase{workload.Queued, workload.Active} {
		w.run()
		w.submit("pays", 1, "1", limit(2*time.Hour))
		w.run()
		w.pass(11 * time.Minute)
		w.run()
		w.wantPhase(want, id)
		w.pass(time.Hour)
		w.run()
		w.wantPhase(workload.Queued, id)
		w.pass(time.Hour)
		w.run()
	}
}

func TestAGuaranteeStartsIfAnotherJobKeepsTheMinimum(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 0), targetHaving("use: training, measure: devices, min: 2 GPUs"))
	victim := w.submit("victim", 2, "1", limit(10*time.Hour))
	w.run()
	filler, covered := w.submit("filler", 1, "1", limit(time.Hour)), w.submit("covered", 1, "1", of("lab"))
	w.run()
	w.wantPhase(workload.Active, filler, covered)
	expect.Equal(t, "causes", w.causes(victim), []state.StopCause{state.StopRank})
}

func TestUnderATargetAVictimWaitsForAStrongerOneThatSaves(t *testing.T) {
	w := worldOfG1(t, 6, targetHaving("use: training, measure: devices, max: 2 GPUs"))
	weak := w.submit("weak", 1, "1")
	w.run()
	w.submit("strong", 2, "5", func(s *workload.Spec) { s.Gang.Elastic = &workload.Elastic{Min: 1, Max: 2, Step: 1} })
	w.run()
	w.wantPhase(workload.Queued, weak)
	w.submit("rich", 1, "50")
	w.step()
	w.step()
	w.wantPhase(workload.Queued, weak)
}

func TestAVictimWaitsForAGuaranteedOneThatSaves(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 0))
	plain, covered := w.submit("plain", 1, "2"), w.submit("covered", 1, "1", of("lab"))
	w.run()
	left := w.current(plain)
	park := "{kind: Override, name: %s, use: park, scope: {device: %s}, reason: fans}"
	w.set(fmt.Sprintf(park, "first", left.Devices[0]))
	w.run()
	saving := w.current(covered).Devices[0]
	w.set(fmt.Sprintf(park, "second", saving))
	w.step()
	w.set(fmt.Sprintf(park, "first", saving))
	w.step()
	expect.Equal(t, "the guaranteed job's attempt", w.current(covered).Phase, workload.Stopping)
	w.wantJob(plain, workload.Queued, workload.CodeReserved)
}

func TestAGuaranteeStopsItsTenantsBorrowedJobUnderAMinimum(t *testing.T) {
	w := worldOfG1(t, 3, tenant("lab", 1, 1), targetHaving("use: training, measure: devices, min: 3 GPUs"))
	w.submit("borrowed", 2, "2", of("lab"), limit(10*time.Hour))
	w.submit("narrow", 1, "1", limit(10*time.Hour))
	w.run()
	filler, covered := w.submit("filler", 2, "1", limit(time.Hour)), w.submit("covered", 1, "1", of("lab"))
	w.run()
	w.wantPhase(workload.Active, filler, covered)
}

func TestAJobThatHasNotStartedLeavesAFailingGPU(t *testing.T) {
	w := worldOfG1(t, 2)
	id := w.submit("job", 1, "1", func(s *workload.Spec) { s.Limits.Attempts = 1 })
	first := w.step().Starts[0].Devices[0].Device
	w.judge(first, sick(workload.Failing))
	w.run()
	w.run()
	w.wantPhase(workload.Active, id)
	if a, _ := w.s.Jobs.At(id).Current(); a.Devices[0] == first {
		t.Errorf("got %s, want the other GPU", first)
	}
}

func TestARunningJobOutlastsASilentDriverAndGetsItsReasonBack(t *testing.T) {
	w := worldOfG1(t, 2)
	id := w.submit("job", 2, "1")
	w.run()
	for _, health := range []workload.Health{workload.Failing, workload.Healthy} {
		w.judge("n1/1", sick(health))
		w.run()
	}
	expect.Equal(t, "attempts", len(w.s.Jobs.At(id).Attempts), 1)
	expect.Equal(t, "reason", w.s.Devices.At("n1/1").Reason.Code, workload.CodeJob)
}
func TestAVictimWaitsForAStrongerJobThatIsAboutToRetry(t *testing.T) {
	w := worldOfG1(t, 1)
	w.node("n2", "north", "g1", 1)
	cheap := w.startNow(1, "1", savesOften)
	rich := w.startNow(2, "9", func(s *workload.Spec) { s.Gang.PerNode, s.Limits.Attempts = 1, 3 })
	w.crash(rich)
	w.step()
	w.wantJob(cheap, workload.Queued, workload.CodeReserved)
	w.obey()
	w.run()
	w.wantJob(cheap, workload.Queued, workload.CodeReserved)
	w.pass(time.Minute)
	w.run()
	w.wantPhase(workload.Active, rich)
	expect.Equal(t, "causes", w.causes(cheap), []state.StopCause{state.StopRank})
}

// Otherwise the higher bid would take the GPU, and the guarantee would preempt it in the next round.
func TestAJobAtItsTimeLimitHandsItsGuaranteeOn(t *testing.T) {
	w := worldOfG1(t, 1, tenant("lab", 1, 1))
	w.startNow(1, "1", of("lab"), limit(time.Hour))
	covered, rich := w.submit("covered", 1, "1", of("lab")), w.submit("rich", 1, "9")
	w.run()
	w.pass(2 * time.Hour)
	w.run()
	w.run()
	w.wantPhase(workload.Active, covered)
	expect.Equal(t, "attempts of the higher bid", len(w.s.Jobs.At(rich).Attempts), 0)
}

// The idle draw of a new node leaves room for three starts, but not for two beside the replica, which draws a little more.
func TestACapThatStopsAGuaranteeOpensNoOtherProtection(t *testing.T) {
	w := worldOfG1(t, 8, tenant("lab", 4, 0), northHaving("power: {cap: 1650W}"))
	covered := w.startNow(4, "0.1", of("lab"))
	replica := w.serve(2, 3e6)[0]
	w.run()
	w.measureJob(replica, 320)
	w.submitSingles(8, "2")
	w.run()
	w.node("n2", "north", "g1", 32)
	w.run()
	w.wantPhase(workload.Queued, covered)
	expect.Equal(t, "causes", w.causes(replica), nil)
}

// The cap has room for two jobs and one miner, but not for three jobs. Two miners and no job would come closer to the floor.
func TestACapStopsNoMoreJobsThanItMustBesideAFloor(t *testing.T) {
	w := worldOfG1(t, 2)
	w.node("n2", "north", "g2", 2)
	onG1 := func(s *workload.Spec) { s.Gang.Models = []workload.ModelName{"g1"} }
	rich, cheap := w.startNow(1, "3", onG1), w.startNow(1, "2", onG1)
	w.set("{kind: Calendar, name: heat, site: north, floor: {power: 430W}}", curtail("430W"))
	w.run()
	w.wantPhase(workload.Active, rich)
	expect.Equal(t, "causes of the lower bid", w.causes(cheap), []state.StopCause{state.StopLimit})
}

// A g1 draws 300 W in a job, or 360 W with the rise of n2. The cap has room for one job.
func TestAPacedFloorStopsNoJobForAFewWatts(t *testing.T) {
	w := worldOfG1(t, 1, northHaving("power: {cap: 480W}"))
	id := w.startNow(1, "2")
	w.server("n2", 0, 60)
	w.submit("other", 1, "1")
	w.pass(time.Hour)
	w.set(targetHaving("use: training, measure: power, per: day, min: 1kW"))
	w.run()
	w.wantPhase(workload.Active, id)
}

func TestAnElasticJobStartsNarrowBesideAGuaranteeThatWillReturn(t *testing.T) {
	w := worldOfG1(t, 2, tenant("lab", 1, 1))
	grown := w.startNow(1, "1", of("lab"), stretching(1, 2), savesOften)
	rich := w.startNow(1, "5", stretching(1, 2))
	w.run()
	w.wantPhase(workload.Active, grown, rich)
	expect.Equal(t, "causes", w.causes(grown), []state.StopCause{state.StopRank})
}
