package planner

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const enforcedLimits = "{kind: Cluster, name: default, minDwell: 10m, tenantLimits: enforced}"

// sharedWorld has the tenants red and blue under enforced limits. Each argument adds keys to one of them.
func sharedWorld(t tester, red, blue string) *world {
	return newWorld(t, enforcedLimits, "{kind: Tenant, name: red, transferPrice: 2 USD/GPU-h, "+red+"}", "{kind: Tenant, name: blue, transferPrice: 2 USD/GPU-h, "+blue+"}")
}

func forTenant(name workload.TenantName) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Tenant = name }
}

const tenYears = 3650 * 24 * time.Hour

// drawRankKeys sets every key by which a job could gain rank.
func drawRankKeys(t *rapid.T, now workload.Instant) func(*workload.Spec) {
	spans := rapid.SampledFrom([]time.Duration{0, time.Second, time.Hour, tenYears})
	return func(s *workload.Spec) {
		s.Value.Priority = rapid.SampledFrom([]workload.Priority{workload.Low, workload.Normal, workload.High}).Draw(t, "priority")
		s.Value.Flex = rapid.SampledFrom([]workload.PPM{0, workload.One}).Draw(t, "flex")
		s.Limits.Protected, s.Checkpoint.Grace, s.Checkpoint.Every = spans.Draw(t, "protected"), spans.Draw(t, "grace"), spans.Draw(t, "every")
		s.Limits.Preemptions = rapid.IntRange(0, 1).Draw(t, "preemptions")
		s.Limits.Time = rapid.SampledFrom([]time.Duration{0, 100 * time.Hour, tenYears}).Draw(t, "time")
		if rapid.Bool().Draw(t, "critical") {
			s.Value.Deadline = now.Add(s.Limits.Time)
		}
		if rapid.Bool().Draw(t, "elastic") {
			s.Gang.Elastic = &workload.Elastic{Min: 1, Max: 8, Step: 1}
		}
	}
}

// Whatever red's jobs say, and whatever red's Tenant allows them, blue gets its guarantee and keeps it.
func TestNoKeyDefeatsAGuarantee(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		owed := rapid.IntRange(1, 6).Draw(t, "blue's guarantee")
		red := rapid.SampledFrom([]string{"", "guarantee: 2 GPU, borrow: 6 GPU,", "guarantee: 2 GPU, borrow: 6 GPU, budget: 500 USD/month,"}).Draw(t, "red")
		w := sharedWorld(t, red+"limits: {maxPriority: high, urgency: allowed, maxProtected: 3650d}", fmt.Sprintf("guarantee: %d GPU", owed))
		w.node("n1", "north", "g1", 4)
		w.node("n2", "north", "g1", 4)
		redSubmits := func() {
			for range rapid.IntRange(0, 3).Draw(t, "red's jobs") {
				bid := rapid.SampledFrom([]string{"0.000001", "5", "900", "1000000000"}).Draw(t, "bid")
				w.submit("red", rapid.IntRange(1, 8).Draw(t, "gpus"), bid, forTenant("red"), drawRankKeys(t, w.at))
			}
		}
		for range 2 {
			redSubmits()
			w.run()
			w.pass(rapid.SampledFrom([]time.Duration{time.Second, 30 * time.Hour}).Draw(t, "wait"))
		}
		first := rapid.IntRange(1, owed).Draw(t, "blue's first job")
		blue := []workload.JobID{w.submit("blue", first, "0", forTenant("blue"))}
		if first < owed {
			blue = append(blue, w.submit("blue", owed-first, "0", forTenant("blue")))
		}
		for round := range 3 {
			redSubmits()
			w.run()
			w.pass(time.Minute)
			for _, id := range blue {
				if j := w.s.Jobs.At(id); j.Phase != workload.Active || len(j.Attempts) != 1 {
					t.Fatalf("after round %d, blue's job %d is %s (%s) with %d attempts; want it active in its first", round, id, j.Phase, j.Reason.Code, len(j.Attempts))
				}
			}
		}
	})
}

func TestAGuaranteeStopsNoMoreProtectedJobsThanItNeeds(t *testing.T) {
	w := sharedWorld(t, "", "guarantee: 2 GPU, borrow: 2 GPU")
	w.node("n1", "north", "g1", 4)
	cheap, dear := w.submit("a", 2, "2", forTenant("red"), protectedFor(time.Hour)), w.submit("b", 2, "3", forTenant("red"), protectedFor(time.Hour))
	w.run()
	owed, richer := w.submit("owed", 2, "2", forTenant("blue")), w.submit("richer", 2, "90", forTenant("blue"))
	w.run()
	for id, want := range map[workload.JobID]workload.Phase{cheap: workload.Queued, dear: workload.Active, owed: workload.Active, richer: workload.Queued} {
		if got := w.s.Jobs.At(id).Phase; got != want {
			t.Errorf("job %d is %s, want %s", id, got, want)
		}
	}
}

func TestProtectionHoldsAgainstAGuaranteeUntilLimitsAreEnforced(t *testing.T) {
	w := newWorld(t, "{kind: Tenant, name: red}", "{kind: Tenant, name: blue, guarantee: 2 GPU}")
	w.node("n1", "north", "g1", 2)
	w.submit("stays", 2, "2", forTenant("red"), protectedFor(tenYears))
	w.run()
	owed := w.submit("owed", 2, "2", forTenant("blue"))
	w.run()
	w.wantJob(owed, workload.Queued, workload.CodeNoFit)
	w.set(enforcedLimits)
	w.run()
	w.wantJob(owed, workload.Active, workload.CodeJob)
}

// In each case red's key would win the GPUs against blue's higher bid, if red's Tenant allowed it.
func TestKeysCountOnlyWithinTheTenantsLimits(t *testing.T) {
	for name, c := range map[string]struct {
		key     func(*workload.Spec)
		allowed string
		runs    bool // Red's job starts before blue's arrives.
	}{
		"priority":  {key: func(s *workload.Spec) { s.Value.Priority = workload.High }, allowed: "maxPriority: high"},
		"deadline":  {key: func(s *workload.Spec) { s.Value.Deadline = start.Add(2 * time.Hour) }, allowed: "urgency: allowed"},
		"protected": {key: protectedFor(tenYears), allowed: "maxProtected: 3h", runs: true},
	} {
		for limits, wins := range map[string]bool{"": false, "limits: {" + c.allowed + "}": true} {
			w := sharedWorld(t, limits, "")
			w.node("n1", "north", "g1", 2)
			red := w.submit("red", 2, "2", forTenant("red"), c.key, func(s *workload.Spec) { s.Checkpoint.Every = time.Minute })
			if c.runs {
				w.run()
			}
			w.pass(2 * time.Hour)
			w.submit("blue", 2, "3.5", forTenant("blue"))
			w.run()
			if got := w.s.Jobs.At(red).Phase == workload.Active; got != wins {
				t.Errorf("%s with %q: red's job runs: %v, want %v", name, limits, got, wins)
			}
		}
	}
}

func TestAJobGainsNoRankBeforeItsBegin(t *testing.T) {
	w := sharedWorld(t, "", "")
	w.node("n1", "north", "g1", 2)
	begins := func(at time.Duration) func(*workload.Spec) {
		return func(s *workload.Spec) { s.NotBefore = start.Add(at) }
	}
	w.submit("due", 2, "2", forTenant("red"), begins(100*time.Hour))
	moved := w.submit("moved", 2, "2", forTenant("red"), begins(tenYears))
	w.pass(100 * time.Hour)
	spec := w.s.Jobs.At(moved).Spec
	spec.NotBefore = 0
	w.do(state.Command{Changed: &state.JobChanged{Job: moved, Spec: spec}})
	blue := w.submit("blue", 2, "3", forTenant("blue"))
	w.run()
	w.wantJob(blue, workload.Active, workload.CodeJob)
}

func TestABidThatIsNeverPaidStopsNoJob(t *testing.T) {
	w := sharedWorld(t, "budget: 100 USD/month", "")
	w.node("n1", "north", "g1", 1)
	blue := w.submit("blue", 1, "5", forTenant("blue"))
	w.run()
	w.submit("cheap", 1, "2", forTenant("red"), func(s *workload.Spec) { s.Limits.Time = time.Hour })
	w.pass(time.Hour)
	w.submit("bluff", 1, "100000", forTenant("red"))
	w.run()
	w.wantJob(blue, workload.Active, workload.CodeJob)
}

func TestAJobOverItsBudgetKeepsNobodyWaiting(t *testing.T) {
	w := sharedWorld(t, "budget: 1 USD/month", "")
	w.node("n1", "north", "g1", 2)
	red := w.submit("red", 2, "2", forTenant("red"))
	w.pass(48 * time.Hour)
	blue := w.submit("blue", 1, "2", forTenant("blue"))
	w.run()
	w.wantJob(red, workload.Queued, workload.CodeBudget)
	w.wantJob(blue, workload.Active, workload.CodeJob)
}

func TestAJobWaitsWhileItsTenantDoesNotAdmitIt(t *testing.T) {
	const red = "{kind: Tenant, name: red, users: [{name: ann, account: ann}]}"
	for name, change := range map[string]func(*world){
		"deleted":      func(w *world) { w.drop(config.KindTenant, "red") },
		"user removed": func(w *world) { w.set("{kind: Tenant, name: red}") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, red)
			w.node("n1", "north", "g1", 2)
			id := w.submit("a", 1, "2", forTenant("red"), func(s *workload.Spec) { s.Run.User = "ann" })
			change(w)
			w.run()
			w.wantJob(id, workload.Queued, workload.CodeTenant)
			w.settled()
			w.set(red)
			w.run()
			w.wantJob(id, workload.Active, workload.CodeJob)
		})
	}
}

// A job pays each bid from the instant of its change, and never less than its tenant's price.
func TestTheBidThatDecidesIsPaid(t *testing.T) {
	w := sharedWorld(t, "budget: 1000000 USD/month", "")
	w.node("n1", "north", "g1", 1)
	id := w.submit("a", 1, "0.000001", forTenant("red"))
	w.run()
	bid := func(micro workload.Rate) {
		j := w.s.Jobs.At(id)
		j.Spec.Value.Bid = micro
		w.do(state.Command{Changed: &state.JobChanged{Job: id, Over: j.Changes, Spec: j.Spec}})
	}
	total := workload.Money(0)
	for _, step := range []struct {
		change func()
		pays   workload.Money // It is the price of the half hour that follows.
	}{
		{func() {}, 1_000_000},
		{func() { bid(900_000_000) }, 450_000_000},
		{func() { bid(1) }, 1_000_000},
		{func() { w.set("{kind: Tenant, name: red, transferPrice: 4 USD/GPU-h, budget: 1000000 USD/month}") }, 2_000_000},
	} {
		step.change()
		w.pass(30 * time.Minute)
		total += step.pays
		v := w.s.View()
		if got := Budgets(v, v.Effective(), w.at, w.at)["red"].Spent; got != total {
			t.Fatalf("red has spent %d, want %d", got, total)
		}
	}
	if got := w.s.Book.PaidSince(start)["red"]; got != total {
		t.Errorf("the books charge red %d, want %d", got, total)
	}
}

func TestARoundCorrectsAStartAtAnOutdatedPrice(t *testing.T) {
	w := sharedWorld(t, "", "")
	w.node("n1", "north", "g1", 1)
	w.submit("a", 1, "0", forTenant("red"))
	plan, _ := w.decide()
	w.set("{kind: Tenant, name: red, transferPrice: 4 USD/GPU-h}")
	w.do(state.Command{Plan: &plan})
	w.run()
	if got := w.s.Devices.At(workload.NewDeviceID("n1", 0)).Work.Rate; got != 4_000_000 {
		t.Errorf("the job pays %d, want 4000000", got)
	}
}

func TestAJobIsProtectedOnceItsPreemptionsAreUsedUp(t *testing.T) {
	w := twoMiningNodes(t)
	j := w.s.Jobs.At(w.submit("job", 1, "1", func(s *workload.Spec) { s.Limits.Preemptions = 1 }))
	b := w.composed()
	expect.Equal(t, "before", b.protection(&j), 0)
	j.Attempts = []state.Attempt{{Phase: workload.Preempted}}
	expect.Equal(t, "after", b.protection(&j), config.Forever)
}

func TestAGuaranteeOpensNoProtectedJobToAMereBid(t *testing.T) {
	for name, c := range map[string]struct {
		model workload.ModelName
		stops int
	}{
		"it takes one GPU": {"g1", 1},
		"it cannot start":  {"g2", 0},
	} {
		w := sharedWorld(t, "limits: {maxProtected: 2h}", "guarantee: 1 GPU")
		w.node("n1", "north", "g1", 2)
		w.submitSingles(2, "2", of("red"), protectedFor(time.Hour))
		w.run()
		w.node("n2", "north", "g2", 1)
		w.submit("owed", 1, "2", of("blue"), gangOfModel(c.model))
		w.submit("rich", 1, "50", of("red"))
		w.drain(state.DrainTerms{}, "n2")
		expect.Equal(t, name, len(w.step().Stops), c.stops)
	}
}

func TestAGuaranteeWaitsForAStartButNotForEver(t *testing.T) {
	w := sharedWorld(t, "guarantee: 1 GPU, borrow: 9 GPU", "guarantee: 1 GPU")
	w.node("n1", "north", "g1", 3)
	w.submitSingles(2, "2", of("red"))
	w.run()
	starting := w.submit("starting", 1, "2", of("red"))
	w.step()
	owed := []workload.JobID{w.submit("owed", 1, "2", of("blue"))}
	expect.Equal(t, "at first", w.composed().shieldedFrom(owed), map[workload.JobID]bool{})
	w.pass(w.round.Board.Cluster.MaxGrace + 2*startMargin)
	expect.Equal(t, "later", w.composed().shieldedFrom(owed), map[workload.JobID]bool{starting: true})
}

func TestAnAbsurdBidIsCappedOnlyWhileAGuaranteeWaits(t *testing.T) {
	w := sharedWorld(t, "borrow: 9 GPU", "guarantee: 1 GPU")
	w.node("n1", "north", "g1", 2)
	w.submit("absurd", 1, "900000", of("red"))
	expect.Equal(t, "alone", w.composed().claimed(0), 900_000e6)
	w.submit("owed", 1, "2", of("blue"))
	expect.Equal(t, "while it waits", w.composed().claimed(0), maxBidMicro/4)
	w.run()
	expect.Equal(t, "once it runs", w.composed().claimed(0), 900_000e6)
}

func TestOnlyTheJobsWhoseGPUsAGuaranteeTakesYield(t *testing.T) {
	w := sharedWorld(t, "limits: {maxProtected: 2h}", "guarantee: 2 GPU")
	w.node("n1", "north", "g1", 2)
	w.submit("strong", 1, "3", of("red"), protectedFor(time.Hour))
	weak := w.submit("weak", 1, "2", of("red"), protectedFor(time.Hour))
	w.run()
	w.node("n2", "north", "g2", 1)
	w.submit("no-place", 1, "2", of("blue"), gangOfModel("g2"))
	w.drain(state.DrainTerms{}, "n2")
	w.decide()
	expect.Equal(t, "for a job that cannot start", w.round.Board.terms.yielding, nil)
	w.submit("owed", 1, "2", of("blue"))
	w.decide()
	expect.Equal(t, "for one that can", w.round.Board.terms.yielding, map[workload.JobID]bool{weak: true})
}
