package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// server registers a node of four g1, each with a share of the node's own draw.
func (w *world) server(name string, idle, busy int64) {
	w.t.Helper()
	reg := &state.NodeRegistered{Node: workload.NodeID(name), Site: "north", Boot: "b1", Instance: "i1", Address: name + ":1"}
	for i := range 4 {
		d := device(name, i, "g1")
		d.NodeDraw = workload.NodeDraw{Idle: workload.BoardWatts(idle), Busy: workload.BoardWatts(busy)}
		reg.Devices = append(reg.Devices, d)
	}
	w.do(state.Command{Node: reg})
}

func cappedAt(watts string) string {
	return "kind: Site\nname: north\nzone: UTC\ntariff: flat\npower: {cap: " + watts + ", cooling: {pue: 1.5}}\n"
}

func (w *world) wantBooked(want int64) {
	w.t.Helper()
	var got int64
	for _, iv := range w.s.Book.Open.All() {
		got += iv.Watts
	}
	if got != want {
		w.t.Fatalf("the books hold %d W, want %d W", got, want)
	}
}

// A g1 rests at 20 W, and grosses 0.025 USD/h at 200 W. A kWh costs 0.05 USD.
func TestMiningCountsTheNodesOwnDraw(t *testing.T) {
	for _, tt := range []struct {
		name, cap  string
		idle, busy int64
		miners     int64
	}{
		{"no own draw", "1200W", 0, 0, 4},
		{"the idle draw comes off the cap", "1200W", 50, 50, 2},
		{"the rise must fit", "1200W", 0, 100, 2},
		{"the rise must be paid for", "9kW", 0, 200, 0},
		{"the idle draw is spent anyway", "9kW", 200, 200, 4},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, cappedAt(tt.cap))
			w.server("n1", tt.idle, tt.busy)
			w.run()
			w.wantBooked((tt.miners*(200+tt.busy) + (4-tt.miners)*(20+tt.idle)) * 3 / 2)
			w.settled()
			x, err := w.round.ExplainDevice("n1/0")
			if want := w.s.Book.Open.Of("n1/0").Watts; err != nil || x.Now.Money.Watts != want {
				t.Errorf("the explanation has %d W, %v, want %d W", x.Now.Money.Watts, err, want)
			}
		})
	}
}

func TestAGangSpansNodesOfDifferentOwnDraw(t *testing.T) {
	w := newWorld(t, cappedAt("9kW"))
	w.server("n1", 40, 100)
	w.server("n2", 60, 200)
	job := w.submit("wide", 8, "2")
	w.run()
	w.wantPhase(workload.Active, job)
	board := w.docs.Profile("g1").Training.Power
	w.wantBooked(int64((8*board + 4*100 + 4*200) * 3 / 2))
}

func TestAJobMustFitItsNodesOwnDraw(t *testing.T) {
	for busy, fits := range map[int64]bool{100: true, 400: false} {
		w := newWorld(t, cappedAt("3kW"))
		w.server("n1", 100, busy)
		job := w.submit("wide", 4, "2")
		w.run()
		j := w.s.Jobs.At(job)
		refusal := CapacityOf(w.s.View(), w.s.Effective()).CheckFits(j.Spec)
		if (j.Phase == workload.Active) != fits || (refusal == nil) != fits {
			t.Errorf("%d W a GPU: the job is %s and its check gives %v, want it to fit: %v", busy, j.Phase, refusal, fits)
		}
	}
}

func TestADeviceOutsideTheDecisionBearsItsNodesRiseWhileItWorks(t *testing.T) {
	for name, c := range map[string]struct {
		rule string
		want int64
	}{
		"frozen": {halt, 300 + 3*200 + 4*50},
		"parked": {"{kind: Override, name: o, use: park, scope: {site: north}, reason: r}", 4*20 + 4*10},
	} {
		w := newWorld(t)
		w.server("n1", 10, 50)
		w.submit("job", 1, "1")
		w.run()
		expect.Equal(t, "the cost of 40 idle watts", w.round.Board.nodeIdleCost(), 2000)
		w.set(c.rule)
		w.server("n2", 10, 50)
		expect.Equal(t, name, w.composed().energy.fixedWatts("north"), c.want+4*(20+10))
	}
}

// The cap leaves 720 W beside the resting GPUs: four miners on n1, or two on n2.
func TestANodeDoesNotCountWithTheRiseOfAHungrierOne(t *testing.T) {
	w := newWorld(t, cappedAt("1320W"))
	w.server("n1", 0, 0)
	w.server("n2", 0, 130)
	w.run()
	w.wantUses(map[string]int{"KAS": 4, "parked": 4})
}

func TestNodesWithLikeRisesShareAClass(t *testing.T) {
	w := newWorld(t)
	w.server("n1", 40, 90)
	w.server("n2", 60, 134)
	expect.Equal(t, "classes", len(w.composed().inventory.classes), 1)
}
