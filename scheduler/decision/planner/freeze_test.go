package planner

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const halt = "\nkind: Override\nname: halt\nfreeze: true\nreason: looked into\n"

// owed carries out what a frozen fleet owes, and returns whether that was anything.
func (w *world) owed() bool {
	w.t.Helper()
	p, some := FrozenPlan(w.s.View(), w.docs, w.at, w.at-w.ahead)
	if some {
		w.do(state.Command{Plan: &p})
		w.obey()
	}
	if again, more := FrozenPlan(w.s.View(), w.docs, w.at, w.at-w.ahead); more {
		w.t.Fatalf("it owes more once it has paid: %+v", again)
	}
	return some
}

// A frozen fleet keeps caps and bans, by as few watts as they ask for, and starts nothing.
func TestWhatAFreezeOwes(t *testing.T) {
	call := func(watts string) string {
		return "\nkind: Override\nname: call\nscope: {site: north}\npower: {to: " + watts + "}\nreason: the grid calls\n"
	}
	for name, tt := range map[string]struct {
		then string
		want map[string]int
	}{
		"nothing":                       {"", map[string]int{"BTC": 2, "KAS": 3, "job 1": 1}},
		"a cap that fits":               {call("9kW"), map[string]int{"BTC": 2, "KAS": 3, "job 1": 1}},
		"a call, who earns least first": {call("6.5kW"), map[string]int{"BTC": 1, "KAS": 3, "job 1": 1, "parked": 1}},
		"a call, miners before jobs":    {call("500W"), map[string]int{"job 1": 1, "parked": 5}},
		"a call for all":                {call("1W"), map[string]int{"parked": 6}},
		"a ban":                         {"\nkind: Calendar\nname: noon\nsite: north\nforbids: [mine]\n", map[string]int{"job 1": 1, "parked": 5}},
		"who parks":                     {"\nkind: Override\nname: p\nscope: {node: n1}\nuse: park\nreason: smoke\n", map[string]int{"BTC": 2, "parked": 4}},
		"better prices":                 {strings.Replace(strings.SplitAfter(basePolicy, "---\n")[0], "10m", "1m", 1), map[string]int{"BTC": 2, "KAS": 3, "job 1": 1}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.caps = false
			w.node("n1", "north", "g1", 4)
			w.node("n2", "north", "a1", 2)
			w.submit("train", 1, "0.5")
			w.run()
			w.wantUses(map[string]int{"BTC": 2, "KAS": 3, "job 1": 1})
			w.set(halt)
			w.submit("waits", 1, "0.5")
			if w.owed() {
				t.Error("a freeze by itself stops something")
			}
			if tt.then != "" {
				w.set(tt.then)
			}
			if some := w.owed(); some != (tt.want["parked"] > 0) {
				t.Errorf("stopped something: %v", some)
			}
			w.wantUses(tt.want)
			w.pass(time.Hour)
			w.owed()
			w.wantUses(tt.want) // what stopped stays at rest
		})
	}
}

// A part that is frozen gives way last: what may be decided on makes room first.
func TestAFrozenPartGivesWayLast(t *testing.T) {
	site := func(watts string) string {
		return "\nkind: Site\nname: north\nzone: Europe/Berlin\nterritory: DE\npower: {cap: " + watts + ", cooling: {pue: 1.0}}\ntariff: flat\n"
	}
	w := newWorld(t, site("10kW"), "\nkind: Override\nname: o\nscope: {node: n1}\nfreeze: true\nreason: inspection\n")
	w.drop("Override", "o")
	w.node("n1", "north", "g1", 2)
	w.node("n2", "north", "g1", 2)
	w.run()
	w.set("\nkind: Override\nname: o\nscope: {node: n1}\nfreeze: true\nreason: inspection\n")
	mining := func() (n1, n2 int) {
		w.run()
		for _, id := range w.s.DeviceIDs() {
			if d := w.s.Devices.At(id); d.Assigned.Kind == workload.Mining {
				if d.Node == "n1" {
					n1++
				} else {
					n2++
				}
			}
		}
		return n1, n2
	}
	for _, tt := range []struct {
		cap    string
		n1, n2 int
	}{{"10kW", 2, 2}, {"480W", 2, 0}, {"300W", 1, 0}, {"100W", 0, 0}} {
		w.set(site(tt.cap))
		if n1, n2 := mining(); n1 != tt.n1 || n2 != tt.n2 {
			t.Errorf("under %s %d of the frozen mine and %d of the others, want %d and %d", tt.cap, n1, n2, tt.n1, tt.n2)
		}
	}
}

func TestAFrozenMinerCountsWithWhatWasMeasuredSinceItsOrder(t *testing.T) {
	w := newWorld(t, realMiners)
	w.caps = false
	w.drop(config.KindPool, "kas")
	w.realNode("n", "g9", "", 2)
	w.run()
	w.measure("n/0", 60e9, 200)
	w.run()
	w.pass(time.Hour)
	w.run()
	w.set(halt, "kind: Override\nname: call\nscope: {site: north}\npower: {to: 420W}\nreason: the grid calls\n")
	w.owed()
	w.wantUses(map[string]int{"RVN#rex": 2})
	w.measure("n/0", 60e9, 220)
	w.owed()
	w.wantUses(map[string]int{"RVN#rex": 1, "parked": 1})
}

func TestADrainingNodesJobCountsWithItsMeasuredDraw(t *testing.T) {
	for watts, want := range map[workload.BoardWatts]workload.Phase{312: workload.Active, 330: workload.Queued} {
		w := newWorld(t)
		w.node("n", "north", "g1", 1)
		job := w.submit("j", 1, "3")
		w.run()
		w.measureJob(job, watts)
		w.drain(state.DrainTerms{}, "n")
		w.set("kind: Override\nname: call\nscope: {site: north}\npower: {to: 310W}\nreason: the grid calls\n")
		w.run()
		if got := w.s.Jobs.At(job).Phase; got != want {
			t.Errorf("at %d W: got the phase %s, want %s", watts, got, want)
		}
	}
}

func TestAFrozenJobCountsWithItsMeasuredDraw(t *testing.T) {
	for watts, want := range map[workload.BoardWatts]workload.Phase{312: workload.Active, 330: workload.Queued} {
		w := newWorld(t)
		w.node("n", "north", "g1", 1)
		job := w.submit("j", 1, "3")
		w.run()
		w.measureJob(job, watts)
		w.set(halt, "kind: Override\nname: call\nscope: {site: north}\npower: {to: 310W}\nreason: the grid calls\n")
		w.owed()
		if got := w.s.Jobs.At(job).Phase; got != want {
			t.Errorf("at %d W: got the phase %s, want %s", watts, got, want)
		}
	}
}
