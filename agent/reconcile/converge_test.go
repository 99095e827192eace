package reconcile

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// runningUnder returns a node on which the work of an assignment runs.
func runningUnder(t *testing.T, a workload.Assignment) (*story, RunID) {
	st := begin(t)
	id := effectsOf[Start](st.apply(st.plan(plan(5, a))))[0].Run.ID
	st.apply(Started{Run: id, PID: 10})
	return st, id
}

func TestWhatStartsNothing(t *testing.T) {
	for name, change := range map[string]func(gang []workload.Assignment){
		"a held rank":               func(g []workload.Assignment) { g[1].Hold = true },
		"a rank of another job":     func(g []workload.Assignment) { g[1].Train.Job++ },
		"a rank of another attempt": func(g []workload.Assignment) { g[1].Train.Attempt++ },
		"a parked rank":             func(g []workload.Assignment) { g[1].Use.Kind = workload.Parked },
		"no lease":                  func(g []workload.Assignment) { g[0].Lease, g[1].Lease = 0, 0 },
		"another node's miner": func(g []workload.Assignment) {
			g[1] = mine(1, 5)
			g[1].Device = "other/1"
		},
	} {
		st, gang := begin(t), train(7, 1, 5, 0, 1)
		change(gang)
		expect.Equal(t, name, effectsOf[Start](st.apply(st.plan(plan(5, gang...)))), nil)
	}
}

func TestALeaseCountsFromTheLastContact(t *testing.T) {
	for age, want := range map[time.Duration]int{59 * time.Second: 1, time.Minute: 0} {
		st, a := begin(t), mine(0, 5)
		a.Lease = time.Minute
		st.apply(PlanReceived{Plan: plan(5, a), Heard: st.now.Boot - age})
		expect.Equal(t, fmt.Sprint("runs after ", age), len(st.s.Runs), want)
	}
}

func TestWhatStopsARun(t *testing.T) {
	barred, held := mine(0, 5), mine(0, 6)
	barred.Barred, held.Hold = "unsigned", true
	job := train(7, 1, 5, 0)[0]
	for name, c := range map[string][2]workload.Assignment{
		"a barred payout":   {mine(0, 5), barred},
		"a hold":            {mine(0, 5), held},
		"another attempt":   {job, train(7, 2, 5, 0)[0]},
		"another job":       {job, train(8, 1, 5, 0)[0]},
		"a job's new epoch": {job, train(7, 1, 6, 0)[0]},
	} {
		st, _ := runningUnder(t, c[0])
		expect.Equal(t, name, len(effectsOf[Stop](st.apply(st.plan(plan(6, c[1]))))), 1)
	}
}

func TestARunTakesNewTermsWithoutARestart(t *testing.T) {
	st, id := runningUnder(t, mine(0, 5))
	next := mine(0, 8)
	next.Lease = time.Minute
	st.apply(st.plan(plan(8, next)))
	expect.Equal(t, "the miner's lease", st.s.Runs[id].Lease, time.Minute)
	expect.Equal(t, "its epoch", st.s.Epochs[next.Device], 8)

	st, id = runningUnder(t, train(7, 1, 5, 0)[0])
	next = train(7, 1, 5, 0)[0]
	next.Train.Suspended = true
	st.apply(st.plan(plan(8, next)))
	expect.Equal(t, "the job is suspended", st.s.Runs[id].Train.Suspended, true)
}

func TestReportsNameTheirAttempt(t *testing.T) {
	st, id := runningUnder(t, train(7, 1, 5, 0)[0])
	report := func(e Event) string {
		r := effectsOf[Emit](st.apply(e))[0].Report
		return fmt.Sprint(r.Kind, " ", r.Job, r.Attempt, r.PID)
	}
	expect.Equal(t, "an exit", report(Exited{Run: id, Cause: CauseSelf}), "exited 7 1 10")
	expect.Equal(t, "begun runs", len(st.s.Begun), 0)
	st.then("", Started{Run: id}, StartFailed{Run: id}, Exited{Run: id})
	held := train(7, 2, 9, 0)[0]
	held.Hold = true
	expect.Equal(t, "a hold", report(st.plan(plan(9, held))), "freed 7 2 0")
	expect.Equal(t, "an older grant", report(st.plan(plan(10, train(6, 3, 8, 0)...))), "refused 6 3 0")
}

func TestAnAdoptedMinerWithoutAPlanStops(t *testing.T) {
	before, id := runningUnder(t, mine(0, 5))
	run := before.s.Runs[id]
	s, effects := Step(New(node, Durable{Begun: map[RunID]bool{"gone": true}}, nil), Restarted{Boot: "b1", Live: []Run{run}}, clock())
	expect.Equal(t, "stops", len(effectsOf[Stop](effects)), 1)
	expect.Equal(t, "epoch", s.Epochs[run.Devices[0]], 5)
	expect.Equal(t, "begun", s.Begun, map[RunID]bool{id: true})
}

func TestOnlyQuickCrashesLengthenThePause(t *testing.T) {
	for ran, want := range map[time.Duration]int{steady - 1: 4, steady: 1} {
		st, id := runningUnder(t, mine(0, 5))
		st.s.waits["n1/0"] = wait{failures: 3}
		st.now.Boot += ran
		st.apply(Exited{Run: id, Cause: CauseOOM})
		expect.Equal(t, fmt.Sprint("failures after ", ran), st.s.waits["n1/0"].failures, want)
	}
}

func TestOnlyAnObeyedLeadersAnswerExtendsALease(t *testing.T) {
	at := func(d time.Duration) Reading { return Reading{BootID: "b", Boot: d, Wall: ms(d)} }
	c := NewController(node, "b", Memory{}, nil)
	c.Apply(Restarted{Boot: "b"}, at(0))
	c.Open(0)
	c.Welcomed(0, 1, 1, 1, at(time.Second))
	beat := func(d time.Duration) uint64 {
		c.Heard(d - time.Second)
		seq, alive := c.Beat(d, time.Second)
		expect.Equal(t, "the session lives", alive, true)
		c.Acked(seq, ms(d), ms(d), at(d))
		return seq
	}
	beat(2 * time.Second)
	expect.Equal(t, "contact before a plan", c.State.Heard, -1)
	expect.Equal(t, "the clock's doubt after a quick answer", c.Clock.Age, 0)
	c.Planned(plan(5, parked(0, 5)), at(2*time.Second))
	expect.Equal(t, "the stored serial", c.Durable.Serial, 5)
	expect.Equal(t, "the journal", len(c.Journal), 1)
	expect.Equal(t, "the second heartbeat", beat(time.Minute), 2)
	expect.Equal(t, "contact", c.State.Heard, time.Minute)
	_, taken := c.Planned(plan(4), at(time.Minute))
	expect.Equal(t, "an older plan is taken", taken, false)
	_, alive := c.Beat(time.Minute+1, time.Second)
	expect.Equal(t, "a silent session lives", alive, false)
}

func TestAPlanIsServedInOrderAndNotEdited(t *testing.T) {
	st, p := begin(t), plan(5, parked(1, 5), parked(0, 5), parked(2, 5))
	st.then("1 freed n1/0 epoch 5\n2 freed n1/1 epoch 5\n3 freed n1/2 epoch 5\npersist", st.plan(p))
	expect.Equal(t, "plan", p, plan(5, parked(1, 5), parked(0, 5), parked(2, 5)))
}

func TestEachOldEpochIsRefusedOnce(t *testing.T) {
	st, _ := runningUnder(t, mine(0, 5))
	st.then("2 refused n1/0 epoch 0\npersist", st.plan(plan(6, parked(0, 0))), Tick{})
	st.then("3 refused n1/0 epoch 4\npersist", st.plan(plan(7, parked(0, 4))), Tick{})
}

func TestWhatStopsMinersLeavesAJobRunning(t *testing.T) {
	a := train(7, 1, 5, 0)[0]
	st, _ := runningUnder(t, a)
	a.Barred = "unsigned"
	p := plan(6, a)
	p.Bans = []workload.Window{{Until: never}}
	st.then("persist", st.plan(p), CutOff{Mining: []workload.DeviceID{"n1/0"}})
}

func TestAJobStopsAtOnceForWhateverFollows(t *testing.T) {
	held, fetching, orderless := train(7, 1, 5, 0)[0], train(8, 1, 6, 0)[0], train(7, 1, 5, 0)[0]
	held.Hold, held.Train.PowerCap = true, 100
	fetching.Train.Spec.Run.Image = "llm"
	orderless.Train = nil
	for name, next := range map[string]workload.Assignment{
		"a hold": held, "a download": fetching, "a miner": mine(0, 6), "no order": orderless,
	} {
		a := train(7, 1, 5, 0)[0]
		a.Train.Spec.Checkpoint.Signal = ""
		st, id := runningUnder(t, a)
		effects := st.apply(st.plan(plan(6, next)))
		want := Stop{Run: id, Signal: DefaultSignal, Grace: a.StopGrace, Why: fmt.Sprint("n1/0 shall be ", next.Use)}
		expect.Equal(t, name, effectsOf[Stop](effects), []Stop{want})
		expect.Equal(t, name+": new terms", effectsOf[Adopt](effects), nil)
	}
}

func TestAMinerThatStopsIsNotTakenOver(t *testing.T) {
	st, _ := runningUnder(t, mine(0, 5))
	st.apply(st.plan(plan(6, parked(0, 6))))
	st.then("persist", st.plan(plan(7, mine(0, 7))))
}

func TestAStoredPlanStopsNoRunThatItDoesNotKnow(t *testing.T) {
	st, id := runningUnder(t, mine(0, 5))
	run := st.s.Runs[id]
	run.Phase = RunStarting
	st.s = New(node, st.s.Durable, plan(4))
	st.then("", Restarted{Boot: "b1", Live: []Run{run}})
	expect.Equal(t, "phase", st.s.Runs[id].Phase, RunRunning)
}

func TestOnlyAReplicaTakesALongerLease(t *testing.T) {
	for name, c := range map[string]struct {
		order       workload.Assignment
		lease, want time.Duration
	}{
		"longer":  {replica(), day, day},
		"shorter": {replica(), time.Minute, 15 * time.Minute},
		"a job":   {train(7, 1, 5, 0)[0], day, 15 * time.Minute},
	} {
		st, id := runningUnder(t, c.order)
		slower := *c.order.Train
		slower.PowerCap = 200
		c.order.Lease, c.order.Train = c.lease, &slower
		st.apply(st.plan(plan(6, c.order)))
		expect.Equal(t, name, st.s.Runs[id].Deadline, st.now.Boot+c.want)
		expect.Equal(t, name+": power limit", st.s.Runs[id].Train.PowerCap, 200)
	}
}

func TestAJobTakesANewTimeLimitOrPause(t *testing.T) {
	limited, paused := train(7, 1, 5, 0)[0], train(7, 1, 5, 0)[0]
	limited.Train.Spec.Limits.Time++
	paused.Train.Paused++
	for _, next := range []workload.Assignment{limited, paused} {
		st, id := runningUnder(t, train(7, 1, 5, 0)[0])
		st.apply(st.plan(plan(6, next)))
		expect.Equal(t, "order", st.s.Runs[id].Train, next.Train)
	}
}

func TestAMalformedOrBarredOrderStartsNothing(t *testing.T) {
	type order = workload.Assignment
	for name, change := range map[string]func(*order){
		"a job without an order":     func(a *order) { a.Train = nil },
		"mining without an order":    func(a *order) { a.Use.Kind = workload.Mining },
		"a job with a miner's order": func(a *order) { a.Train, a.Mine = nil, mine(0, 5).Mine },
		"a gang without devices":     func(a *order) { a.Train.Devices = nil },
		"a device twice":             func(a *order) { a.Train.Devices = []workload.DeviceID{"n1/0", "n1/0"} },
		"a barred miner":             func(a *order) { a.Use.Kind, a.Mine, a.Barred = workload.Mining, mine(0, 5).Mine, "unsigned" },
	} {
		st, a := begin(t), train(7, 1, 5, 0)[0]
		change(&a)
		expect.Equal(t, name, tell(st.apply(st.plan(plan(5, a)))), "persist")
	}
}

func TestAFreedDeviceThatIsCutOffStartsItsJobLater(t *testing.T) {
	st, held, released := begin(t), train(7, 1, 5, 0)[0], train(7, 1, 5, 0)[0]
	held.Hold, released.Train.Freed = true, true
	st.apply(st.plan(plan(5, held)))
	st.then("persist", CutOff{Devices: []workload.DeviceID{"n1/0"}}, st.plan(plan(6, released)))
	st.then("persist\nstart j7-a1-s1 [n1/0] epochs [5] until 1h15m0s", CutOff{})
}

func TestARunningJobTakesOverNewCapsOfItsDevices(t *testing.T) {
	st, id := runningUnder(t, train(7, 1, 5, 0)[0])
	next := train(7, 1, 5, 0)
	next[0].Train.DeviceCaps = map[workload.DeviceID]int64{"n1/0": 250}
	for serial, want := range []int{1, 0} { // The second plan repeats the caps.
		expect.Equal(t, "changes of the run", len(effectsOf[Adopt](st.apply(st.plan(plan(uint64(6+serial), next...))))), want)
	}
	expect.Equal(t, "caps", st.s.Runs[id].Train.DeviceCaps, next[0].Train.DeviceCaps)
}
