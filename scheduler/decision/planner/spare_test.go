package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const netminers = `
kind: Miner
name: remote
program: sluice
algorithms: [sha256d]
devices: [netminer]
args: [agent, steer, --pool, "{pool.endpoint}", --worker, "{wallet.address}", --api, "127.0.0.1:{api.port}"]
api: {kind: xmrig}
`

const gridCall = "\nkind: Override\nname: call\nscope: {site: north}\npower: {to: 61kW}\nreason: the grid\n"

// hall registers n miners of 3 kW that mine by themselves, and has them mine.
func (w *world) hall(n int) {
	w.t.Helper()
	reg := &state.NodeRegistered{Node: "n1", Boot: "b1", Instance: "i1", Address: "n1:1", Site: "north"}
	for i := range n {
		d := device("n1", i, "a1")
		d.UUID, d.Driver, d.Sim = fmt.Sprint("mac-", i), "netminer", false
		reg.Devices = append(reg.Devices, d)
	}
	w.do(state.Command{Node: reg})
	w.run()
	if got := w.uses()["BTC"]; got != n {
		w.t.Fatalf("%d mine: %v", got, w.uses())
	}
}

// A call to half the draw stops some more of the miners that may go on by themselves than
// it needs, so that nothing has to follow when two of them do.
func TestACallKeepsRoomForWhoGoesOn(t *testing.T) {
	w := newWorld(t, netminers)
	w.hall(40)
	w.set(gridCall)
	w.run()
	called := w.uses()["BTC"]
	if called != 18 {
		t.Fatalf("%d mine under a call that leaves 20, of which two are to be spare: %v", called, w.uses())
	}
	w.pass(5 * time.Second)
	defiant := 0
	for _, id := range w.s.DeviceIDs() {
		if d := w.s.Devices.At(id); d.Assigned.Kind == workload.Parked && defiant < 2 {
			defiant++
			w.judge(id, func(d *workload.Device) { d.Defies = workload.Defiance{Cause: workload.StillAwake, Watts: 3000} })
		}
	}
	w.run()
	if got := w.uses()["BTC"]; got != called {
		t.Errorf("%d mine once two go on, %d before: they were to have room", got, called)
	}
	w.drop(config.KindOverride, "call")
	w.run()
	if got := w.uses()["BTC"]; got < 38 {
		t.Errorf("%d mine after the call: what it stopped is to work at once", got)
	}
}

// What turns out not to be needed goes back to work once refusals had a minute to show, and no sooner.
func TestSparesGoBackToWork(t *testing.T) {
	w := newWorld(t, netminers)
	w.hall(40)
	w.set(gridCall)
	w.run()
	w.pass(59 * time.Second)
	w.run()
	expect.Equal(t, "miners within the minute", w.uses()["BTC"], 18)
	w.pass(time.Second)
	w.run()
	expect.Equal(t, "miners after the minute", w.uses()["BTC"], 20)
}

func TestSparesWaitForAStopThatNoNodeHasConfirmed(t *testing.T) {
	w := newWorld(t, netminers)
	w.hall(40)
	w.set(gridCall)
	w.run()
	w.pass(2 * time.Minute)
	ids := w.s.DeviceIDs()
	at := slices.IndexFunc(ids, func(id workload.DeviceID) bool { return w.s.Devices.At(id).Assigned.Kind == workload.Parked })
	d := w.s.Devices.At(ids[at])
	d.Use.Kind = workload.Draining
	w.s.Devices.Put(d.ID, d)
	expect.Equal(t, "the machines in their dwell", w.composed().Problem.Classes[0].Resting, 22)
}

// A machine that works against orders takes the room of another, and gives it back.
func TestAStopWithoutAMarginKeepsItsDwell(t *testing.T) {
	w := newWorld(t, netminers)
	w.hall(25)
	w.set(gridCall)
	w.run()
	w.pass(2 * time.Minute)
	ids := w.s.DeviceIDs()
	at := slices.IndexFunc(ids, func(id workload.DeviceID) bool { return w.s.Devices.At(id).Assigned.Kind == workload.Parked })
	for _, defies := range []workload.Defiance{{Cause: workload.StillAwake, Watts: 3000}, {}} {
		w.judge(ids[at], func(d *workload.Device) { d.Defies = defies })
		w.run()
		w.pass(2 * time.Minute)
	}
	w.run()
	expect.Equal(t, "miners within the dwell", w.uses()["BTC"], 19)
}

// What certainly stops needs no spare, nor does a call for less than ten miners.
func TestNoSpareWhereNoneIsNeeded(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "a1", 40)
	w.run()
	w.set(gridCall)
	w.run()
	if got := w.uses()["BTC"]; got != 20 {
		t.Errorf("%d of 40 simulated ones mine", got)
	}
	w = newWorld(t, netminers)
	w.hall(25)
	w.set(gridCall)
	w.run()
	if got := w.uses()["BTC"]; got != 20 {
		t.Errorf("%d of 25 mine", got)
	}
}

// Twelve miners draw 36 kW beside a job of 300 W. Each stop frees 2,980 W.
func TestASpareStopsWithEveryTenthMiner(t *testing.T) {
	w := newWorld(t, netminers)
	w.hall(12)
	w.node("n2", "north", "g1", 1)
	w.submit("job", 1, "1")
	w.run()
	for name, c := range map[string]struct {
		cap, dwell string
		want       int64
	}{
		"nine stop":     {"9480W", "1m", 0},
		"ten stop":      {"9479W", "1m", 2980},
		"a short dwell": {"9479W", "59s", 0},
		"all stop":      {"100W", "1m", 0},
		"none stops":    {"99kW", "1m", 0},
	} {
		w.set(curtail(c.cap), "{kind: Cluster, name: default, currency: USD, minDwell: "+c.dwell+"}")
		b := w.composed()
		watts, named := b.whyFull(0, "", nil).Value(workload.FigKeptFreeForMinersThatMayNotObey)
		expect.Equal(t, name, []int64{b.headroom.spare[0], watts}, []int64{c.want, c.want})
		expect.Equal(t, name+": named", named, c.want > 0)
		expect.Equal(t, name+": in the long run", ComposeLongRun(w.s.View(), w.docs, w.at, w.at).headroom.spare[0], 0)
	}
}
