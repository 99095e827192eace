package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func (w *world) current(id workload.JobID) state.Attempt {
	a, _ := w.s.Jobs.At(id).Current()
	return a
}

// wantOn checks the node on which a job runs.
func (w *world) wantOn(id workload.JobID, node workload.NodeID) {
	w.t.Helper()
	if a := w.current(id); a.Phase != workload.Running || a.Devices[0].Node() != node {
		w.t.Fatalf("job %d is %s on %v (%s), want it to run on %s", id, a.Phase, a.Devices, w.s.Jobs.At(id).Reason.Sentence("USD"), node)
	}
}

// tell reports an event about the first device of a job's attempt.
func (w *world) tell(id workload.JobID, e state.WorkloadEvent) {
	w.t.Helper()
	a := w.current(id)
	if e.Device == "" {
		e.Device = a.Devices[0]
	}
	e.Epoch, e.Job, e.Attempt = a.Epoch, id, a.Number
	w.report(e)
}

func (w *world) crash(id workload.JobID) {
	w.t.Helper()
	w.tell(id, state.WorkloadEvent{Kind: state.EventExited, Code: 1, Cause: "self"})
}

func (w *world) drain(terms state.DrainTerms, nodes ...workload.NodeID) {
	w.t.Helper()
	w.do(state.Command{Actor: "ann", Drain: &state.NodesDrained{Nodes: nodes, Reason: "new kernel", DrainTerms: terms}})
}

func (w *world) wantClosed(node workload.NodeID, want bool) {
	w.t.Helper()
	if why, closed := w.s.NodeClosed(w.s.Nodes.At(node), w.at); closed != want {
		w.t.Fatalf("%s is closed: %v (%s), strikes %+v", node, closed, why.Sentence("USD"), w.s.Nodes.At(node).Strikes)
	}
}

func (w *world) wantSteps(want ...workload.ServiceStep) {
	w.t.Helper()
	var got []workload.ServiceStep
	for _, id := range w.s.NodeIDs() {
		step := workload.ServiceStep("")
		if n := w.s.Nodes.At(id); n.Drain != nil {
			step = w.s.StepOf(n)
		}
		got = append(got, step)
	}
	if !slices.Equal(got, want) {
		w.t.Fatalf("steps %q, want %q", got, want)
	}
}

func TestADrainLetsJobsEndAndStartsNone(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	first := w.submit("first", 1, "0.5")
	w.run()
	w.drain(state.DrainTerms{}, "n1")
	second := w.submit("second", 1, "5")
	w.pass(24 * time.Hour)
	w.run()
	w.wantUses(map[string]int{"KAS": 1, "job 1": 1})
	w.wantJob(second, workload.Queued, workload.CodeDrain)
	w.wantSteps(workload.StepDraining)
	w.tell(first, state.WorkloadEvent{Kind: state.EventExited, Cause: "self"})
	w.run()
	w.tell(first, state.WorkloadEvent{Kind: state.EventExited, Cause: "self"})
	w.wantUses(map[string]int{"parked": 2})
	w.wantSteps(workload.StepDrained)
	w.node("n1", "north", "g1", 2) // a restart of its agent changes nothing
	w.settled()
	w.do(state.Command{Resume: &state.NodesResumed{Nodes: []workload.NodeID{"n1"}}})
	w.run()
	w.wantOn(second, "n1")
}

func TestADrainMovesAJobWhenOnlyItsGraceIsLeft(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 1)
	job := w.submit("train", 1, "0.5")
	w.run()
	w.node("n2", "north", "g1", 1)
	w.drain(state.DrainTerms{Within: new(10 * time.Minute)}, "n1")
	w.pass(9*time.Minute + 29*time.Second)
	w.run()
	w.wantOn(job, "n1")
	w.pass(time.Second)
	w.run()
	w.run()
	w.wantOn(job, "n2")
	if j := w.s.Jobs.At(job); j.Failures != 0 || preemptions(&j) != 0 || j.Attempts[0].Reason.Code != workload.CodeDrain {
		t.Errorf("the drain cost the job something: %+v", j)
	}
}

func TestAPlanFromBeforeADrainStartsNothing(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.submit("train", 1, "0.5")
	plan, _ := w.decide()
	w.drain(state.DrainTerms{Reboot: true}, "n1")
	if r := w.s.Apply(w.s.Index+1, state.Command{At: w.at, Wall: w.at, Plan: &plan}); len(r.Refused) != 2 {
		t.Errorf("refused %+v, want the start and the miner", r.Refused)
	}
	w.wantUses(map[string]int{"parked": 2})
}

func TestNodesTakeTurnsUntilOneFails(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"n1", "n2", "n3", "n4"} {
		w.node(name, "north", "g1", 1)
	}
	w.drain(state.DrainTerms{Reboot: true, AtOnce: 2}, "n1", "n2", "n3", "n4")
	order := w.s.Index
	step := func(node workload.NodeID, step workload.ServiceStep) {
		w.do(state.Command{Serviced: &state.NodeServiced{Node: node, Order: order, Step: step}})
	}
	w.wantSteps("drained", "drained", "waiting", "waiting")
	w.wantClosed("n3", false)
	step("n1", workload.StepFailed)
	step("n2", workload.StepDone)
	w.wantSteps("failed", "", "waiting", "waiting")
	w.do(state.Command{Resume: &state.NodesResumed{Nodes: []workload.NodeID{"n1"}}})
	w.wantSteps("", "", "drained", "drained")
	w.drain(state.DrainTerms{}, "n3")
	step("n3", workload.StepDone) // of the order before
	w.wantSteps("", "", "drained", "drained")
}

// A node on which every job fails at once does not draw the queue.
func TestJobsLeaveANodeThatFailsThem(t *testing.T) {
	w := newWorld(t)
	w.node("bad", "north", "g1", 2)
	var jobs []workload.JobID
	for i := range 4 {
		jobs = append(jobs, w.submit(fmt.Sprint("j", i), 1, "0.5", func(s *workload.Spec) { s.Checkpoint.Dir = "saves" }))
	}
	w.run()
	w.node("good", "north", "g1", 2)
	onBad := 0
	for range 120 {
		for _, id := range jobs {
			if a := w.current(id); a.Phase == workload.Running && a.Devices[0].Node() == "bad" {
				onBad++
				w.crash(id)
			}
		}
		w.pass(time.Second)
		w.run()
	}
	w.wantClosed("bad", true)
	if uses := w.uses(); uses["KAS"] != 2 || len(uses) != 3 {
		t.Errorf("devices do %v: the good node shall train, the bad one mine", uses)
	}
	for _, id := range jobs {
		if j := w.s.Jobs.At(id); j.Phase.Final() {
			t.Errorf("job %d has %s after %d attempts on the bad node in all", id, j.Phase, onBad)
		}
	}
	w.do(state.Command{Resume: &state.NodesResumed{Nodes: []workload.NodeID{"bad"}}})
	w.wantClosed("bad", false)
}

func TestTheNextAttemptTakesAnotherNode(t *testing.T) {
	for _, other := range []string{"g1", "g2"} { // of the same class, and of another
		w := newWorld(t)
		w.node("n1", "north", "g1", 4)
		job := w.submit("train", 1, "0.5", func(s *workload.Spec) { s.Limits.Attempts = 9 })
		w.run()
		w.node("n2", "north", other, 4)
		for _, want := range []workload.NodeID{"n2", "n1", "n2"} {
			w.crash(job)
			w.pass(time.Minute)
			w.run()
			w.wantOn(job, want)
		}
	}
}

func TestBrokenJobsCloseNoNode(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.node("n2", "north", "g1", 2)
	var jobs []workload.JobID
	for i := range 8 {
		jobs = append(jobs, w.submit(fmt.Sprint("j", i), 1, "0.5"))
	}
	for range 40 {
		w.run()
		for _, id := range jobs {
			if w.current(id).Phase == workload.Running {
				w.crash(id)
			}
		}
		w.wantClosed("n1", false)
		w.wantClosed("n2", false)
		w.pass(5 * time.Second)
	}
	for _, id := range jobs {
		w.wantJob(id, workload.Failed, workload.CodeRetries)
		if w.current(id).Number != 3 {
			t.Errorf("job %d had %d attempts", id, w.current(id).Number)
		}
	}
}

func TestFailuresOfSeveralOwnersCloseANodeForAWhile(t *testing.T) {
	w := newWorld(t, "{kind: Tenant, name: default, users: [{name: ann, account: ann}, {name: bob, account: bob}]}")
	w.node("n1", "north", "g1", 3)
	for _, user := range []string{"ann", "bob", "bob"} {
		w.submit("once", 1, "0.5", func(s *workload.Spec) { s.Limits.Attempts, s.Run.User = 1, user })
	}
	w.run()
	w.node("n2", "north", "g1", 1)
	for id := range workload.JobID(3) {
		w.wantClosed("n1", false)
		w.crash(id + 1)
	}
	w.wantClosed("n1", true)
	w.pass(state.StrikeTTL)
	w.wantClosed("n1", false)
}

func TestANodesFaultCostsNoAttempt(t *testing.T) {
	once := func(s *workload.Spec) { s.Limits.Attempts = 1 }
	t.Run("registry", func(t *testing.T) {
		w := newWorld(t)
		w.node("n1", "north", "g1", 1)
		job := w.submit("image", 1, "0.5", once)
		w.step()
		w.tell(job, state.WorkloadEvent{Kind: state.EventStartFailed, Cause: workload.CauseImage, Wait: 6 * workload.HourMillis, Note: "too many requests"})
		w.pass(6*time.Hour - time.Second)
		w.run()
		w.wantJob(job, workload.Queued, workload.CodeImage)
		w.pass(time.Second)
		w.run()
		w.wantOn(job, "n1")
	})
	t.Run("the other rank fails first", func(t *testing.T) {
		w := newWorld(t)
		w.node("n1", "north", "g1", 1)
		w.node("n2", "north", "g1", 1)
		job := w.submit("pair", 2, "0.5", once)
		w.run()
		w.crash(job)
		w.tell(job, state.WorkloadEvent{Kind: state.EventStopped, Cause: workload.CauseNode, Device: w.current(job).Devices[1], Note: "lost"})
		w.wantJob(job, workload.Queued, workload.CodeNodeFault)
	})
	t.Run("a job that breaks each node is held", func(t *testing.T) {
		w := newWorld(t)
		for i := range 6 {
			w.node(fmt.Sprint("n", i), "north", "g1", 1)
		}
		job := w.submit("filler", 1, "0.5", once)
		for range 5 {
			w.pass(5 * time.Minute)
			w.run()
			w.tell(job, state.WorkloadEvent{Kind: state.EventStopped, Cause: workload.CauseNode, Note: "the disk is full"})
		}
		w.wantJob(job, workload.Held, workload.CodeOnHold)
	})
}

func TestAFailedCheckKeepsNewJobsOffAndEndsNone(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.submit("first", 1, "0.5")
	w.run()
	check := func(s workload.DriverState) {
		w.do(state.Command{Devices: &state.DevicesChanged{Node: "n1", Drivers: []workload.DriverStatus{{Driver: workload.CheckSite, State: s}}}})
		w.pass(time.Hour)
		w.run()
	}
	second := w.submit("second", 1, "5")
	check(workload.DriverFailed)
	w.wantUses(map[string]int{"KAS": 1, "job 1": 1})
	w.wantJob(second, workload.Queued, workload.CodeNodeFault)
	check(workload.DriverOK)
	w.wantUses(map[string]int{"job 1": 1, "job 2": 1})
}

func TestGangsKeepOffASlowGPU(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 4)
	running := w.submit("running", 4, "0.5")
	w.run()
	w.judge("n1/0", func(d *workload.Device) { d.Health, d.Code = workload.Degraded, workload.FaultPowerBrake })
	w.run()
	w.wantUses(map[string]int{"job 1": 4})
	w.tell(running, state.WorkloadEvent{Kind: state.EventExited, Cause: "self"})
	four, one := w.submit("four", 4, "0.5"), w.submit("one", 1, "0.5")
	w.run()
	if w.s.Jobs.At(four).Phase != workload.Queued || w.current(one).Devices[0] == "n1/0" {
		t.Fatalf("devices do %v, and the small job runs on %v", w.uses(), w.current(one).Devices)
	}
	w.submit("two", 2, "0.5")
	w.run()
	last := w.submit("last", 1, "0.5")
	w.run()
	if a := w.current(last); a.Phase != workload.Running || a.Devices[0] != "n1/0" {
		t.Errorf("the slow GPU is left, and the job is %s on %v", a.Phase, a.Devices)
	}
}

func TestAFailingDeviceStopsMiningAtALoss(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.run()
	w.judge("n1/0", sick(workload.Failing))
	w.run()
	w.wantUses(map[string]int{"KAS": 2})
	failing, _ := w.round.ExplainDevice("n1/0")
	well, _ := w.round.ExplainDevice("n1/1")
	if f, g := failing.Now.Money, well.Now.Money; f.Gross != g.Gross || f.Energy != g.Energy || f.Gross == 0 {
		t.Errorf("it earns %+v, its neighbour %+v", f, g)
	}
	w.set("kind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.50 USD/kWh}]\n")
	w.pass(2 * time.Hour)
	w.run()
	w.wantUses(map[string]int{"parked": 2})
}

func TestGPUsThatTheirNodeCannotSee(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	job := w.submit("train", 1, "0.5")
	w.run()
	held := w.current(job).Devices[0]
	other := workload.NewDeviceID("n1", 1-held.Slot())
	hello := func(driver workload.DriverState, devices ...workload.Device) {
		c := &state.NodeRegistered{Node: "n1", Site: "north", Boot: "b1", Devices: devices, Drivers: []workload.DriverStatus{{Driver: "sim", State: driver}},
			Running: []state.Running{{Devices: []workload.DeviceID{held}, Epoch: w.current(job).Epoch}}}
		c.Devices = w.s.CompleteDevices(c)
		w.do(state.Command{Node: c})
		w.run()
	}
	forget := func(id workload.DeviceID) error {
		return w.s.Apply(w.s.Index+1, state.Command{At: w.at, Wall: w.at, Forget: &state.DevicesForgotten{Devices: []workload.DeviceID{id}}}).Err()
	}
	hello(workload.DriverMismatch)
	for _, d := range w.s.Devices.All() {
		if d.Health != workload.Failing || d.Use.Kind == workload.Offline {
			t.Errorf("%s is %s and %s", d.ID, d.Health, d.Use.Kind)
		}
	}
	w.wantOn(job, "n1")

	hello(workload.DriverOK, device("n1", held.Slot(), "g1"))
	if d := w.s.Devices.At(other); d.Use.Kind != workload.Offline || d.Reason.Code != workload.CodeAbsent {
		t.Errorf("the card that was taken out is %s: %s", d.Use.Kind, d.Reason.Code)
	}
	if err := forget(held); workload.KindOf(err) != workload.Conflict {
		t.Errorf("a card at work is forgotten: %v", err)
	}
	if err := forget(other); err != nil || len(w.s.DeviceIDs()) != 1 {
		t.Fatalf("%v, devices %v", err, w.s.DeviceIDs())
	}
	gone := device("n1", other.Slot(), "g1")
	gone.Health, gone.Code = workload.Failing, workload.FaultGone
	hello(workload.DriverOK, device("n1", held.Slot(), "g1"), gone)
	if len(w.s.DeviceIDs()) != 1 {
		t.Error("the agent's memory of the card brings it back")
	}
	w.wantOn(job, "n1")
}
