package reconcile

import (
	"maps"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// hallNode has four machines of 3 kW, and may start one each 10 s.
type hallNode struct {
	*testing.T
	state    State
	now      Now
	serial   uint64
	machines map[workload.DeviceID]Machine
	starts   int
	stops    []Stop
}

func newHallNode(t *testing.T) *hallNode {
	n := &hallNode{T: t, state: New(node, Durable{}, nil), now: clock(), machines: map[workload.DeviceID]Machine{}}
	n.now.Market += 5000 // between two turns
	for slot := range 4 {
		n.machines[workload.NewDeviceID(node, slot)] = Machine{Address: "here"}
	}
	n.step(Restarted{Boot: "b"})
	n.order(nil)
	return n
}

func (n *hallNode) order(change func(*workload.NodePlan, *workload.Assignment)) {
	n.serial++
	p := plan(n.serial)
	p.Ramp = workload.Ramp{Step: 3000, Every: 10_000}
	for slot := range 4 {
		a := mine(slot, 1)
		a.Mine.Command, a.Mine.Endpoints, a.Mine.Watts, a.Mine.Wallet = []string{"sluice", "agent", "steer"}, []string{"a:1", "b:2"}, 3000, "w"
		if change != nil {
			change(p, &a)
		}
		p.Assignments = append(p.Assignments, a)
	}
	n.step(PlanReceived{Plan: p, Heard: n.now.Boot})
}

func (n *hallNode) step(e Event) {
	var effects []Effect
	n.state, effects = Step(n.state, e, n.now)
	for _, f := range effects {
		switch f := f.(type) {
		case Start:
			n.starts++
			n.step(Started{Run: f.Run.ID, PID: 7})
		case Stop:
			n.stops = append(n.stops, f)
			n.step(Exited{Run: f.Run, Cause: CauseOrder})
		}
	}
}

// within lets seconds pass, and compares the starts, reliefs and sleeps since the last call.
func (n *hallNode) within(seconds, starts, reliefs, sleeps int) {
	n.Helper()
	for range seconds {
		n.now.Boot, n.now.Market = n.now.Boot+time.Second, n.now.Market+1000
		n.step(Measured{Machines: maps.Clone(n.machines)})
	}
	relieved := 0
	for _, s := range n.stops {
		if s.Relieved {
			relieved++
		}
	}
	if n.starts != starts || relieved != reliefs || len(n.stops)-relieved != sleeps {
		n.Fatalf("%d starts and stops %+v, want %d, %d reliefs and %d sleeps", n.starts, n.stops, starts, reliefs, sleeps)
	}
	n.starts, n.stops = 0, nil
}

func runningHall(t *testing.T) *hallNode {
	n := newHallNode(t)
	n.within(60, 4, 0, 0)
	return n
}

func TestMinersStartAtTheirTurns(t *testing.T) {
	n := newHallNode(t)
	n.within(4, 0, 0, 0)
	n.within(10, 1, 0, 0)
	n.within(30, 3, 0, 0)
	// After an outage the stored plan starts them in steps too, and idle turns were not saved up.
	n.now.Market += 3_600_000
	n.state = New(node, n.state.Durable, n.state.Plan)
	n.step(Restarted{Boot: "c"})
	n.within(20, 2, 0, 0)
}

func TestAChangeWaitsForItsTurnAndNeedsNoSleep(t *testing.T) {
	n := runningHall(t)
	n.order(func(_ *workload.NodePlan, a *workload.Assignment) { a.Mine.Endpoints = []string{"c:3"} })
	n.within(20, 2, 2, 0)
	n.within(60, 2, 2, 0)
}

func TestLessPowerWaitsForNoTurn(t *testing.T) {
	n := runningHall(t)
	n.order(func(_ *workload.NodePlan, a *workload.Assignment) {
		a.Epoch, a.Mine.Watts, a.Mine.PowerCap = 2, 2000, 2000
	})
	n.within(0, 4, 4, 0)
	n.order(func(_ *workload.NodePlan, a *workload.Assignment) { *a = parked(a.Device.Slot(), 3) })
	n.within(0, 0, 0, 4)
}

func TestAWalletThatLeftTheTermsIsNotPaidUntilATurn(t *testing.T) {
	n := runningHall(t)
	n.order(func(p *workload.NodePlan, a *workload.Assignment) {
		a.Mine.Wallet, p.Payouts = "new", &workload.Payouts{Terms: []workload.PayoutTerms{{Address: "new"}}}
	})
	n.within(0, 0, 0, 4)
}

func TestAProcessFollowsItsMachine(t *testing.T) {
	n := runningHall(t)
	n.machines["n1/0"] = Machine{}
	n.within(30, 0, 1, 0)
	n.machines["n1/0"], n.machines["n1/1"], n.machines["n1/2"] = Machine{Address: "there"}, Machine{Address: "there"}, Machine{Address: "here", Asleep: true}
	n.within(120, 3, 2, 0) // the one that sleeps on is left to its new process
	if run, _ := n.state.RunOn("n1/1"); run.Address != "there" {
		t.Errorf("%+v", run)
	}
}

func TestAnotherEndpointFirstNeedsNoSleep(t *testing.T) {
	n := runningHall(t)
	run, _ := n.state.RunOn("n1/0")
	n.step(Ailing{Run: run.ID, Note: "refused", Pool: NextPool})
	n.within(30, 1, 1, 0)
	if run, _ = n.state.RunOn("n1/0"); run.Pool != 1 {
		t.Errorf("%+v", run)
	}
}

func TestAGPUTakesUpWhatItJustDrew(t *testing.T) {
	n := runningHall(t)
	n.machines = nil
	gpu := func(epoch workload.Epoch, option workload.OptionID) {
		n.order(func(_ *workload.NodePlan, a *workload.Assignment) {
			a.Epoch, a.Use.Option, a.Mine.Command = epoch, option, []string{"m"}
		})
	}
	gpu(2, "KAS")
	n.within(60, 4, 0, 4)
	gpu(3, "RVN")
	n.within(0, 4, 0, 4)
}

func TestMinersSkipTheTurnsThatJobsHave(t *testing.T) {
	n := newHallNode(t)
	n.order(func(p *workload.NodePlan, _ *workload.Assignment) { p.RampRests = n.now.Market + 26_000 })
	n.within(34, 0, 0, 0)
	n.within(2, 1, 0, 0)
}
