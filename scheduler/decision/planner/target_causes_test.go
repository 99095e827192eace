package planner

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMissedFloorNamesTheTenantsLimitThatKeepsAJobWaiting(t *testing.T) {
	for name, c := range map[string]struct {
		limit, jobs int
		want        []string
	}{
		"a full limit":      {1, 2, []string{"Tenant/lab"}},
		"no job is waiting": {1, 1, nil},
	} {
		w := worldOfG1(t, 4, tenant("lab", 0, c.limit), tenant("other", 0, 1), targetHaving("use: training, measure: devices, min: 3 GPUs"))
		w.submitSingles(c.jobs, "1", of("lab"))
		r := w.decidedRound()
		row := slices.IndexFunc(r.Board.rows, func(n rowName) bool { return n.goal != nil })
		expect.Equal(t, name, r.limitingTenants(r.Board.countedBy(row)), c.want)
	}
}

// The hall has two GPUs and one job for them, and a resting ASIC.
func TestWhichTargetsCanHinderEachOther(t *testing.T) {
	const jobsFloor, minersFloor = "use: training, min: 2 GPUs", "use: mining, min: 3 devices, total: devices"
	for name, c := range map[string]struct {
		own, other string
		want       bool
	}{
		"two floors for jobs":            {jobsFloor, "use: training, min: 1 GPUs", false},
		"floors on the same GPUs":        {jobsFloor, minersFloor, true},
		"a floor on other devices":       {jobsFloor, "use: mining, min: 1 devices, scope: {model: a1}", false},
		"a ceiling on other devices":     {jobsFloor, "use: mining, max: 1 devices, scope: {model: a1}", true},
		"a floor beside its own ceiling": {"use: training, max: 0 GPUs", "use: mining, min: 1 devices, scope: {model: a1}", true},
	} {
		w := worldOfG1(t, 2, "{kind: Target, name: own, measure: devices, "+c.own+"}", "{kind: Target, name: other, measure: devices, "+c.other+"}")
		w.node("asic", "north", "a1", 1)
		w.submit("job", 1, "1")
		b := w.composed()
		idle := &Round{Board: b, draw: b.headroom.idle}
		idle.Result.Plan.Jobs = []int{decide.None}
		rowOf := func(name string) int { return slices.IndexFunc(b.rows, func(n rowName) bool { return n.name == name }) }
		expect.Equal(t, name, idle.hinders(rowOf("other"), rowOf("own")), c.want)
	}
}

func TestOnlyARowOfRevenueGrowsByABetterPayingJob(t *testing.T) {
	for name, c := range map[string]struct {
		keys, bid string
		want      bool
	}{
		"a higher bid":     {"measure: revenue, min: 99%", "2", true},
		"an equal bid":     {"measure: revenue, min: 99%", "1", false},
		"a row of devices": {"measure: devices, min: 100%", "2", false},
	} {
		w := worldOfG1(t, 1, targetHaving("use: training, "+c.keys))
		w.startNow(1, "1", protectedFor(time.Hour))
		w.submit("waits", 1, c.bid)
		b := w.composed()
		expect.Equal(t, name, b.canGrow(b.countedBy(0), b.presentWork()), c.want)
	}
}

func TestAMissedShareOfAMovingTotalNamesOnlyTheConflictsThatBind(t *testing.T) {
	all := []Target{{Name: "binds"}, {Name: "named"}, {Name: "idle", Code: string(decide.TargetNotBinding)}, {Name: "unrelated"}}
	for _, c := range []struct {
		others []string
		want   Target
	}{
		{[]string{"Target/idle"}, Target{Code: string(decide.TargetMissed), Limits: []string{LimitJobs, "Target/named"}}},
		{[]string{"Target/binds", "Target/named", "Target/idle"},
			Target{Code: string(decide.TargetConflict), Limits: []string{LimitJobs, "Target/named", "Target/binds"}}},
	} {
		got := Target{Of: targetspec.Total{Moving: true}, Code: string(decide.TargetMissed), Limits: []string{LimitJobs, "Target/named"}}
		got.markConflict(c.others, all)
		c.want.Of = got.Of
		expect.Equal(t, fmt.Sprint(c.others), got, c.want)
	}
}

// The hall has two GPUs, which mine KAS at 200 W and RVN at 250 W, and a GPU that may only mine.
func TestOnlyAMinimumWithoutAPeriodIsUnattainableForLackOfHardware(t *testing.T) {
	for keys, want := range map[string]string{
		"use: training, measure: power, min: 9kW":                  "UNATTAINABLE 600",
		"use: coin/KAS, measure: power, min: 9kW":                  "UNATTAINABLE 600",
		"use: mining, measure: power, min: 9kW":                    "UNATTAINABLE 750",
		"use: training, measure: devices, min: 9 GPUs, per: month": "other 2",
	} {
		w := worldOfG1(t, 2, targetHaving(keys), overrideNamed("mines", "scope: {node: n2}, use: mine"))
		w.node("n2", "north", "g1", 1)
		s := w.firstTarget()
		if s.Most == nil {
			t.Fatalf("%s: got no highest amount, want %s", keys, want)
		}
		code := map[bool]string{true: "UNATTAINABLE", false: "other"}[s.Code == string(decide.TargetUnattainable)]
		expect.Equal(t, keys, fmt.Sprint(code, " ", *s.Most), want)
	}
}

// The hall has three GPUs, two ASICs of the host's and a customer's ASIC.
func TestATargetWithoutATotalCountsTheDevicesThatItTreatsWrongly(t *testing.T) {
	for keys, want := range map[string][2]int64{
		"use: mining, measure: devices, min: 10%":                       {3, 0},
		"use: mining, measure: devices, min: 10%, scope: {model: a1}":   {0, 0},
		"use: coin/BTC, measure: devices, min: 10%, scope: {model: a1}": {0, 1},
		"use: mining, measure: devices, min: 10%, total: gpus":          {0, 0},
		"use: mining, measure: power, min: 10%":                         {0, 0},
		"use: training, measure: devices, min: 10%":                     {0, 0},
	} {
		w := worldOfG1(t, 3, targetHaving(keys), customer("acme", "energy: 0.08 USD/kWh"))
		w.node("own", "north", "a1", 2)
		w.node("acme", "north", "a1", 1)
		s := w.firstTarget()
		expect.Equal(t, keys, [2]int64{s.IgnoredMiners, s.HostedInTotal}, want)
	}
}

func TestARestingASICOffsetsACeilingOnJobsOnlyIfThatNetsMore(t *testing.T) {
	for bid, want := range map[string]map[string]int{"9": {"job 1": 1, "BTC": 1}, "0.05": {"parked": 2}} {
		w := worldOfG1(t, 1, price("0.1"), targetHaving("use: training, measure: power, of: active, max: 50%"))
		w.node("asic", "north", "a1", 1)
		w.submit("job", 1, bid)
		w.run()
		got := w.uses()
		got["parked"] += got["KAS"] // The GPU may mine while the job waits.
		maps.DeleteFunc(got, func(use string, n int) bool { return use == "KAS" || n == 0 })
		expect.Equal(t, "uses at a bid of "+bid, got, want)
	}
}

func TestAnExchangeThatATargetRefusesSaysSo(t *testing.T) {
	w, id, _, _ := exchangeable(t, "1")
	w.set(targetHaving("measure: devices, use: mining, min: 100%"))
	b := w.composed()
	expect.Equal(t, "reasons without any exchange", b.withOneExchange(0, 0).because, map[workload.JobID]workload.Reason{id: b.whyRow(0)})
	expect.Equal(t, "exchanges without any", w.composedOn(b.withOneExchange(0, 0)).exchanges, nil)
	expect.Equal(t, "exchanges with its own", w.composedOn(b.withOneExchange(id, 0)).exchanges, b.exchanges)
	expect.Equal(t, "exchanges with another's", w.composedOn((&Board{base: b.base}).withOneExchange(id+1, 0)).exchanges, nil)
}

// Each GPU loses money on mining, so only the target keeps any at work.
func TestAMinerNamesAFloorOnlyIfThatNeedsIt(t *testing.T) {
	for keys, want := range map[string]bool{
		"use: mining, min: 2 GPUs":   true,
		"use: mining, min: 1 GPUs":   false,
		"use: mining, max: 2 GPUs":   false,
		"use: training, min: 2 GPUs": false,
	} {
		w := worldOfG1(t, 2, targetHaving("measure: devices, "+keys))
		r := w.decidedRound()
		cell := slices.IndexFunc(r.Result.Plan.Cells, func(c decide.CellPlan) bool { return c.Enter == 2 })
		expect.Equal(t, keys, r.targetNeeding(cell) != decide.None, want)
	}
}

func TestATargetCountsOnlyTheWorkOutsideTheDecisionThatItsTotalTakes(t *testing.T) {
	for keys, want := range map[string]string{
		"use: coin/KAS, measure: power, total: work, max: 100%":               "400 of 3400",
		"use: coin/KAS, measure: devices, total: miners, per: day, max: 100%": "2 of 3",
		"use: mining, measure: devices, total: gpus, per: day, max: 100%":     "2 of 3",
		"use: mining, measure: power, max: 100%":                              "6400 of 6700",
	} {
		w := worldOfG1(t, 2, customer("acme", "energy: 0.08 USD/kWh"))
		w.startNow(1, "1")
		w.node("own", "north", "a1", 1)
		w.node("acme", "north", "a1", 1)
		w.node("n2", "north", "g1", 1)
		w.run()
		w.set(targetHaving(keys))
		for _, node := range []string{"n1", "own", "acme"} {
			w.set(overrideNamed("freeze-"+node, "scope: {node: "+node+"}, freeze: true"))
		}
		got := w.firstTarget()
		expect.Equal(t, keys, fmt.Sprint(got.Amount, " of ", got.Total), want)
	}
}

func TestWhatTheBooksCountForATarget(t *testing.T) {
	mining, both := []workload.UseKind{workload.Mining}, []workload.UseKind{workload.Mining, workload.Training}
	for keys, want := range map[string]*state.TargetFilter{
		"use: mining, measure: devices, min: 10%":                         nil,
		"use: mining, measure: devices, min: 10%, per: day":               {Use: "mining", Models: []workload.ModelName{"g1"}},
		"use: mining, measure: devices, min: 10%, per: day, total: asics": nil,
		"use: mining, measure: devices, min: 10%, per: day, of: active":   {Use: "mining", Models: []workload.ModelName{"g1"}, Total: both},
		"use: mining, measure: power, min: 10%":                           {Use: "mining", Total: both},
		"use: coin/KAS, measure: power, min: 10%, total: work":            {Use: "coin/KAS", OwnOnly: true, Total: mining},
	} {
		expect.Equal(t, keys, worldOfG1(t, 2, targetHaving(keys)).firstTarget().Books, want)
	}
}

// The tenant's guarantee of two GPUs pays 2 USD/h. Hall a has three of the four GPUs that could provide it.
func TestTheUnusedPartOfAGuaranteeCountsWhereItsGPUsStand(t *testing.T) {
	for scope, want := range map[string]int64{"site: north": 2e6, "site: north, hall: a": 1.5e6, "model: g2": 0.5e6, "site: south": 0} {
		w := newWorld(t, southSite, "{kind: Tenant, name: lumen, guarantee: 2 GPU, prices: [{gpu: 1 USD/GPU-h, guaranteed: 1 USD/GPU-h}]}")
		w.node("n1", "north/a", "g1", 3)
		w.node("n2", "north/b", "g2", 1)
		w.node("s1", "south", "a1", 1)
		w.set(targetHaving("use: training, measure: revenue, total: revenue, min: 1%, scope: {" + scope + "}"))
		expect.Equal(t, scope, w.firstTarget().Amount, want)
	}
}

// The cap lets one of the GPUs mine. Each would draw 200 W on KAS, and 250 W on RVN.
func TestTheHardwaresMostCountsEveryAbleDeviceAtItsHighestDrawInTheUse(t *testing.T) {
	for use, want := range map[string]int64{"coin/KAS": 400, "mining": 500} {
		w := worldOfG1(t, 2, northWith("power: {cap: 300W}"), targetHaving("measure: power, total: cap, min: 9kW, use: "+use))
		expect.Equal(t, use, w.firstTarget().Most, &want)
	}
}

func TestATenantsLimitThatLeavesRoomForItsWaitingJobIsNoCause(t *testing.T) {
	for gpus, want := range map[int][]string{1: nil, 2: {"Tenant/lab"}} {
		w := worldOfG1(t, 3, tenant("lab", 0, 2), targetHaving("use: training, measure: devices, min: 9 GPUs"))
		w.startNow(1, "1", of("lab"))
		w.startNow(2, "9", protectedFor(time.Hour))
		w.submit("waits", gpus, "1", of("lab"))
		r := w.decidedRound()
		row := slices.IndexFunc(r.Board.rows, func(n rowName) bool { return n.goal != nil })
		expect.Equal(t, fmt.Sprint("beside a job of ", gpus, " GPUs"), r.limitingTenants(r.Board.countedBy(row)), want)
	}
}

func TestOnlyAProofThatRulesOutAFixedBoundNamesTheBestShare(t *testing.T) {
	for name, c := range map[string]struct {
		keys     string
		possible int64
		want     workload.PPM
	}{
		"less than a floor": {"min: 50%", 250_000, 250_000},
		"exactly the floor": {"min: 50%", 500_000, -1},
		"a moving total":    {"min: 50%, of: active", 250_000, -1},
	} {
		b := worldOfG1(t, 4, targetHaving("use: training, measure: devices, "+c.keys)).composed()
		expect.Equal(t, name, b.bestShare(decide.TargetReport{WantedPPM: 500_000, BestPossiblePPM: c.possible}, 4), c.want)
	}
}

// A floor on the jobs' share asks for nothing once no job is left, so the solver alone would not miss the victims.
func TestAnExchangeTakesNoWorkFromAMissedShareOfAMovingTotal(t *testing.T) {
	for tenantOfVictim, want := range map[string]workload.Phase{"lab": workload.Queued, "default": workload.Active} {
		w := newWorld(t, tenant("lab", 0, 9))
		w.machine("n1", "north", 2)
		w.startNow(1, "0.1", memory(90), of(tenantOfVictim))
		w.node("asic", "north", "a1", 1)
		w.set(targetHaving("measure: power, of: active, use: tenant/lab, min: 50%"))
		w.run()
		w.pass(time.Hour)
		id := w.submit("higher", 1, "9", memory(60))
		w.run()
		expect.Equal(t, "the higher bid beside a job of "+tenantOfVictim, w.s.Jobs.At(id).Phase, want)
	}
}

func TestOnlyAPeriodsCeilingOnJobsPacesTheirStarts(t *testing.T) {
	for keys, want := range map[string]bool{"use: training, max: 50%, per: day": true, "use: mining, max: 50%, per: day": false} {
		b := worldOfG1(t, 4, targetHaving("measure: devices, "+keys)).composed()
		expect.Equal(t, keys, b.rows[0].pacesJobs(), want)
	}
}
