package planner

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// leaves is what the last step's round left to jobs that arrive.
func (w *world) leaves() *Openings {
	w.t.Helper()
	o, fits := w.round.Openings(w.s.View())
	if !fits {
		w.t.Fatal("nothing was inserted, and the round is overtaken all the same")
	}
	return o
}

// What is started on arrival while nobody else waits is what a round would have started
// that finds the best plan. It applies in full, keeps caps and limits, and the next round lets it run.
func TestInsertedIsWhatARoundWouldStart(t *testing.T) {
	inserted := 0
	property := func(rt *rapid.T) {
		w := fleet(rt, 12)
		for i := range rapid.IntRange(0, 3).Draw(rt, "before") {
			offerJob(rt, w, i)
		}
		w.run()
		w.pass(time.Duration(rapid.IntRange(0, 30).Draw(rt, "minutes")) * time.Minute)
		w.step()
		o := w.leaves()
		for i := range rapid.IntRange(1, 4).Draw(rt, "arrivals") {
			if o == nil {
				return
			}
			var id workload.JobID
			if rapid.IntRange(0, 3).Draw(rt, "any") == 0 {
				id, _ = offerJob(rt, w, 10+i)
			} else if w.s.Fits(workload.Spec{Gang: workload.Gang{GPUs: 1}}) == nil {
				id = w.submit("modest", 1, workload.Decimal(int64(rapid.IntRange(1, 400).Draw(rt, "bid"))*1000, 6))
			}
			v := w.s.View()
			p, some := o.Insert(v, []workload.JobID{id}, w.at)
			if !some {
				continue
			}
			r, _ := Compose(v, v.Policy, w.at, w.at).Decide(nil, decide.Budget{})
			// Where others wait, a round may leave a job out for them, or for longer.
			alone := true
			for other, j := range v.Jobs.All() {
				alone = alone && (other == id || j.Phase != workload.Queued)
			}
			// Under a floor on the share of power each job lets more mine, and a round may give
			// the last watts of a cap to that.
			for d := range v.Policy.OfKind(config.KindTarget) {
				alone = alone && d.Target.Measure != "power"
			}
			if pos, asked := r.Board.offering.jobAt[id]; alone && r.Result.GapMicroPerHour == 0 && (!asked || len(r.Jobs[pos]) == 0) {
				rt.Fatalf("job %d was inserted on %v, a round would start %v of %v where devices do %v", id, p.Starts[0].Devices, r.Jobs, r.Board.offering.jobs, w.uses())
			}
			inserted++
			w.do(state.Command{Plan: &p})
			w.checkCaps()
			held := 0
			for _, d := range w.s.Devices.All() {
				if d.Assigned.Kind == workload.Training && d.Work.Tenant == "lab" {
					held++
				}
			}
			if held > 3 {
				rt.Fatalf("lab may hold 3 devices and has %d", held)
			}
			if _, fits := w.round.Openings(w.s.View()); !fits {
				rt.Fatalf("job %d does not fit beside the round that left it room", id)
			}
		}
		w.step()
		for _, id := range w.s.JobIDs() {
			if a, ok := w.s.Jobs.At(id).Current(); ok && a.Phase == workload.Preempted && a.Number == 1 && a.Created == w.at {
				rt.Fatalf("job %d was taken back at once", id)
			}
		}
	}
	for round := range 20 { // many of the drawn clusters have no room
		rapid.Check(t, anew(round, property))
		if testing.Short() || inserted >= 50 {
			return
		}
	}
	t.Fatalf("only %d jobs were inserted", inserted)
}

// A round that was decided while an arrival was started must not go beyond the
// tenant's limit together with it.
func TestRoundOvertakenByAnArrival(t *testing.T) {
	lab := func(s *workload.Spec) { s.Tenant = "lab" }
	for name, limit := range map[string]string{"the tenant's limit": "1 GPU", "nothing": "2 GPU"} {
		w := newWorld(t, "\nkind: Tenant\nname: lab\nborrow: "+limit+"\n")
		w.node("n1", "north", "g1", 4)
		w.run()
		o := w.leaves()
		w.submit("queued", 1, "1", lab)
		v := w.s.View()
		r, _ := Compose(v, v.Policy, w.at, w.at).Decide(nil, decide.Budget{})
		late := w.submit("late", 1, "1", lab)
		p, some := o.Insert(w.s.View(), []workload.JobID{late}, w.at)
		if !some {
			t.Fatal("a job that fits was not inserted")
		}
		w.do(state.Command{Plan: &p})
		if _, fits := r.Openings(w.s.View()); fits != (name == "nothing") {
			t.Errorf("with %s in the way the round fits: %v", name, fits)
		}
	}
}

// A gang that waits keeps what is free of it, and a target that bounds jobs is for
// rounds alone to weigh.
func TestArrivalsKeepOff(t *testing.T) {
	for name, tt := range map[string]struct {
		policy string
		gang   int
		want   bool
	}{
		"free devices":            {"", 0, true},
		"free, but for a gang":    {"", 4, false},
		"a ceiling on all jobs":   {target("measure: devices\nmax: 50%"), 0, false},
		"a floor under them":      {target("measure: devices\nmin: 50%"), 0, true},
		"an energy quota":         {"\nkind: Site\nname: north\nzone: Europe/Berlin\nterritory: DE\npower: {cooling: {pue: 1.0}}\ntariff: flat\nenergyQuota: {amount: 90MWh, per: month}\n", 0, false},
		"the whole node draws it": {"\nkind: Site\nname: north\nzone: Europe/Berlin\nterritory: DE\npower: {cap: 1050W, cooling: {pue: 1.0}}\ntariff: flat\n", 0, false},
	} {
		w := newWorld(t)
		if tt.policy != "" {
			w.set(tt.policy)
		}
		w.node("n1", "north", "g1", 4)
		w.submit("runs", 2, "1")
		w.run()
		if tt.gang > 0 {
			w.submit("gang", tt.gang, "1")
		}
		w.run()
		id := w.submit("late", 1, "0.5")
		some := false
		if o := w.leaves(); o != nil {
			_, some = o.Insert(w.s.View(), []workload.JobID{id}, w.at)
		}
		if some != tt.want {
			t.Errorf("%s: inserted %v", name, some)
		}
	}
}

// A job that lost its devices to an arrival is looked at again, once: where it still
// waits after that the next round has the fleet to itself.
func TestOwedJobs(t *testing.T) {
	for name, tt := range map[string]struct {
		gang       int
		runs       bool // it has started as an arrival itself
		want, late bool // it is started, and so is one that comes later
	}{
		"fits":         {gang: 2, want: true, late: true},
		"does not fit": {gang: 4},
		"runs already": {gang: 2, runs: true, late: true},
	} {
		w := newWorld(t)
		w.node("n1", "north", "g1", 4)
		w.run()
		o := w.leaves()
		insert := func(arrived ...workload.JobID) bool {
			p, some := o.Insert(w.s.View(), arrived, w.at)
			if some {
				w.do(state.Command{Plan: &p})
			}
			return some
		}
		early, owed := w.submit("early", 1, "1"), w.submit("owed", tt.gang, "1")
		if !insert(early) || tt.runs && !insert(owed) {
			t.Fatal("a job that fits was not inserted")
		}
		o.Owe(owed)
		if got := insert(); got != tt.want || o.Owes() || o.Waits() == tt.late {
			t.Errorf("%s: started %v, looked at again %v, waits %v", name, got, o.Owes(), o.Waits())
		}
		if got := insert(w.submit("late", 1, "9")); got != tt.late {
			t.Errorf("%s: a later one started %v", name, got)
		}
	}
}

func gangPerNode(n int) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Gang.PerNode = n }
}

func gangOfModel(model workload.ModelName) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Gang.Models = []workload.ModelName{model} }
}

// twoMiningNodes has two nodes of two g1, which mine at 800 W in all.
func twoMiningNodes(t *testing.T, policy ...string) *world {
	t.Helper()
	w := newWorld(t, policy...)
	w.node("n1", "north", "g1", 2)
	w.node("n2", "north", "g1", 2)
	w.run()
	return w
}

func TestOnlyASimpleJobThatPaysStartsOnArrival(t *testing.T) {
	w := twoMiningNodes(t)
	id := w.submit("job", 2, "1")
	for name, c := range map[string]struct {
		edit   func(*state.Job)
		starts bool
	}{
		"a whole node":      {func(j *state.Job) { j.Spec.Gang.PerNode = 2 }, true},
		"due now":           {func(j *state.Job) { j.NotBefore = start }, true},
		"due later":         {func(j *state.Job) { j.NotBefore = start + 1 }, false},
		"one GPU a node":    {func(j *state.Job) { j.Spec.Gang.PerNode = 1 }, false},
		"wider than a node": {func(j *state.Job) { j.Spec.Gang.GPUs = 3 }, false},
		"elastic":           {func(j *state.Job) { j.Spec.Gang.Elastic = &workload.Elastic{Min: 1, Max: 2, Step: 1} }, false},
		"a replica":         {func(j *state.Job) { replicaOf("default")(&j.Spec) }, false},
		"a checkpoint":      {func(j *state.Job) { j.CheckpointNodes = []workload.NodeID{"n1"} }, false},
		"another model":     {func(j *state.Job) { gangOfModel("g2")(&j.Spec) }, false},
		"the net of mining": {func(j *state.Job) { j.Spec.Value.Bid = 30_000 }, false},
	} {
		v, j := *w.s.View(), w.s.Jobs.At(id)
		c.edit(&j)
		v.Jobs = v.Jobs.Clone()
		v.Jobs.Put(id, j)
		p, starts := w.leaves().Insert(&v, []workload.JobID{id}, w.at)
		expect.Equal(t, name, starts, c.starts)
		expect.Equal(t, "stage", p.Stage, StageInserted)
	}
}

func TestAnArrivalLeavesRoomForAnEarlierOneThatWaits(t *testing.T) {
	for name, c := range map[string]struct {
		rule string
		want int
	}{
		"two of four GPUs":          {southSite, 2},
		"two of the tenant's three": {tenant("default", 0, 3), 1},
		"560 of 660 free watts":     {curtail("1460W"), 1},
	} {
		w := twoMiningNodes(t, c.rule)
		o := w.leaves()
		w.insert(o, w.submit("spread", 2, "2", gangPerNode(1)))
		expect.Equal(t, "a job waits", o.Waits(), true)
		w.submitSingles(3, "1")
		expect.Equal(t, name, len(w.insert(o, 2, 3, 4)), c.want)
	}
}

func TestAnArrivalAvoidsGPUsThatChangedSinceTheRound(t *testing.T) {
	for name, change := range map[string]func(*world){
		"a drain":    func(w *world) { w.drain(state.DrainTerms{}, "n2") },
		"probation":  func(w *world) { w.judge("n2/0", sick(workload.OnProbation)) },
		"a stranger": func(w *world) { w.judge("n2/0", stray) },
		"a job":      func(w *world) { w.insert(w.leaves(), w.submit("other", 1, "1")) },
	} {
		t.Run(name, func(t *testing.T) {
			w := twoMiningNodes(t)
			o := w.leaves()
			change(w)
			id := w.submit("pair", 2, "1")
			w.insert(o, id)
			expect.Equal(t, "nodes", w.nodesOf(id), "[n1]")
			starts := w.insert(o, w.submit("single", 1, "1"))
			expect.Equal(t, "the other GPU of n2 is open", len(starts) == 1, name != "a drain")
		})
	}
}

func TestNoArrivalFollowsAnOwedJobThatDoesNotFit(t *testing.T) {
	w := twoMiningNodes(t)
	o := w.leaves()
	o.Owe(w.submit("wide", 3, "1"))
	w.insert(o)
	expect.Equal(t, "starts", w.insert(o, w.submit("single", 1, "1")), nil)
}

func TestOpeningsEndWithTheirPolicy(t *testing.T) {
	w := twoMiningNodes(t)
	o := w.leaves()
	w.set(southSite)
	expect.Equal(t, "starts", w.insert(o, w.submit("job", 1, "1")), nil)
	expect.Equal(t, "new openings", w.leaves(), nil)
}

func TestARuleThatWeighsAllUsesLeavesNoOpenings(t *testing.T) {
	for _, rule := range []string{cluster("maxMoves: 9"), targetHaving("use: mining, measure: devices, min: 10%")} {
		expect.Equal(t, rule, twoMiningNodes(t, rule).leaves(), nil)
	}
}

func TestAnArrivalPassesItsElderOnlyWithAHigherBid(t *testing.T) {
	w := twoMiningNodes(t, poorTenant)
	w.submit("endless", 1, "1", of("lab"))
	w.run()
	for bid, want := range map[string]int{"0.9": 0, "1.1": 1} {
		expect.Equal(t, "starts at "+bid, len(w.insert(w.leaves(), w.submit("short", 1, bid, ofLab(time.Hour)))), want)
	}
}

func TestAFrozenJobCountsAgainstItsTenantsArrivals(t *testing.T) {
	w := newWorld(t, tenant("default", 0, 1))
	w.node("n1", "north", "g1", 1)
	w.submit("frozen", 1, "1")
	w.run()
	w.node("n2", "north", "g1", 1)
	w.set("{kind: Override, name: f, scope: {node: n1}, freeze: true, reason: r}")
	w.run()
	expect.Equal(t, "starts", w.insert(w.leaves(), w.submit("job", 1, "1")), nil)
}

func TestAStartDuringARoundUsesUpItsPower(t *testing.T) {
	w := twoMiningNodes(t, curtail("900W"))
	first, second := w.leaves(), w.leaves()
	w.insert(first, w.submit("first", 1, "1"))
	id := w.submit("second", 1, "1")
	expect.Equal(t, "starts", w.insert(w.leaves(), id), nil)
	w.insert(second, id)
	_, fits := w.round.Openings(w.s.View())
	expect.Equal(t, "the round fits beside two starts", fits, false)
}

func TestAnArrivalLeavesAWaitingGangItsGPUs(t *testing.T) {
	for _, perNode := range []int{0, 2} {
		w := twoMiningNodes(t)
		w.submit("running", 1, "1", protectedFor(time.Hour), limit(time.Hour))
		w.run()
		gang := w.submit("gang", 4, "2", gangPerNode(perNode))
		w.run()
		_, dated := w.s.Jobs.At(gang).Reason.Value(workload.FigStartsBy)
		expect.Equal(t, "the gang hears its start", dated, true)
		expect.Equal(t, fmt.Sprint("starts with perNode ", perNode), w.insert(w.leaves(), w.submit("job", 1, "1")), nil)
	}
}

func TestImmediateStartsLeaveAWindowItsGPUs(t *testing.T) {
	w := twoMiningNodes(t)
	w.mustReserve(3, time.Hour, time.Hour)
	w.run()
	o := w.leaves()
	for _, want := range [][]workload.JobID{{2}, nil} {
		expect.Equal(t, "a protected job", w.insert(o, w.submit("job", 1, "1", protectedFor(2*time.Hour))), want)
	}
	expect.Equal(t, "a job that can leave", len(w.insert(o, w.submit("job", 1, "2"))), 1)
}

func TestARoundIsDroppedIfAStartHasTakenItsBudget(t *testing.T) {
	for span, want := range map[time.Duration]bool{40 * time.Hour: true, 41 * time.Hour: false} {
		w := twoMiningNodes(t, poorTenant)
		o := w.leaves()
		w.submit("planned", 1, "1", ofLab(60*time.Hour))
		w.decide()
		w.insert(o, w.submit("arrived", 1, "1", ofLab(span)))
		_, fits := w.round.Openings(w.s.View())
		expect.Equal(t, fmt.Sprint("60h fit beside ", span), fits, want)
	}
}

func TestAStartDuringARoundUsesUpItsBudget(t *testing.T) {
	w := twoMiningNodes(t, poorTenant)
	w.insert(w.leaves(), w.submit("first", 1, "1", ofLab(60*time.Hour)))
	expect.Equal(t, "starts at 60 of 40 USD", w.insert(w.leaves(), w.submit("second", 1, "1", ofLab(60*time.Hour))), nil)
	expect.Equal(t, "starts at 40 of 40 USD", len(w.insert(w.leaves(), w.submit("third", 1, "1", ofLab(40*time.Hour)))), 1)
}

func TestARoundsOwnStartIsChargedOnce(t *testing.T) {
	w := twoMiningNodes(t, poorTenant)
	w.submit("planned", 1, "1", ofLab(60*time.Hour))
	w.run()
	expect.Equal(t, "starts at 40 of 40 USD", len(w.insert(w.leaves(), w.submit("arrived", 1, "1", ofLab(40*time.Hour)))), 1)
}

func TestAnArrivalNeedsLikeGPUsOnOneIsland(t *testing.T) {
	for name, edit := range map[string]func(*workload.Device){
		"two islands": func(d *workload.Device) { d.Island = "b" },
		"two models":  func(d *workload.Device) { d.Model = "g2" },
	} {
		w := twoMiningNodes(t)
		w.judge("n1/1", edit)
		w.judge("n2/1", edit)
		w.run()
		expect.Equal(t, name, w.insert(w.leaves(), w.submit("pair", 2, "1")), nil)
	}
}

func TestAnArrivalLeavesKeptGPUsAfterAnotherHasFailed(t *testing.T) {
	w := twoMiningNodes(t)
	o := w.leaves()
	w.insert(o, w.submit("wide", 3, "2"))
	w.judge("n2/0", sick(workload.InQuarantine))
	expect.Equal(t, "starts", w.insert(o, w.submit("single", 1, "1")), nil)
}

func TestAWaitingArrivalKeepsOnlyGPUsThatSuitIt(t *testing.T) {
	w := twoMiningNodes(t)
	w.node("n3", "north", "g2", 1)
	w.run()
	wide, single := w.submit("wide", 3, "2", gangOfModel("g1")), w.submit("single", 1, "1", gangOfModel("g2"))
	expect.Equal(t, "starts", w.insert(w.leaves(), wide, single), []workload.JobID{single})
}

// The cap leaves 150 W, which is what one job adds on a g2.
func TestGPUsStayOpenAfterAGangFoundNoPowerThere(t *testing.T) {
	w := newWorld(t, southSite, curtail("850W"))
	w.node("n1", "north", "g2", 2)
	w.node("s1", "south", "g1", 2)
	w.run()
	pair, single := w.submit("pair", 2, "2"), w.submit("single", 1, "1")
	expect.Equal(t, "starts", w.insert(w.leaves(), pair, single), []workload.JobID{pair, single})
}
