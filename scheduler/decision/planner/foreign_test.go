package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func stray(d *workload.Device) { d.Foreign = "pid 77 (python)" }

// A stray process protects neither a job nor a miner from a grid call, and its GPU gets nothing new.
func TestAStrayProcessPinsNothingAgainstAGridCall(t *testing.T) {
	for name, gpus := range map[string]int{"a job on one GPU": 1, "a gang": 4, "a miner": 0} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.caps = false
			w.node("n1", "north", "g1", 4)
			before := map[string]int{"KAS": 4 - gpus, "job 1": gpus}
			if gpus > 0 {
				w.submit("train", gpus, "0.5")
			}
			for use, n := range before {
				if n == 0 {
					delete(before, use)
				}
			}
			w.run()
			for _, id := range w.s.DeviceIDs() {
				w.judge(id, stray)
			}
			w.run()
			w.wantUses(before)
			w.set("\nkind: Override\nname: call\nscope: {site: north}\npower: {to: 1W}\nreason: the grid calls\n")
			w.run()
			w.wantUses(map[string]int{"parked": 4})
			w.drop("Override", "call")
			w.pass(time.Hour)
			w.run()
			w.wantUses(map[string]int{"parked": 4})
			w.wantReason("parked", workload.CodeForeign)
			w.settled()
		})
	}
}

// A higher bid displaces a gang with a stray process, and starts on the other GPUs.
func TestAStrayProcessPinsNoJobAgainstABid(t *testing.T) {
	for _, id := range []workload.DeviceID{"n1/0", "n1/3"} {
		w := newWorld(t)
		w.node("n1", "north", "g1", 4)
		w.submit("cheap", 4, "0.5")
		w.run()
		w.judge(id, stray)
		w.pass(20 * time.Minute)
		w.submit("dear", 3, "9")
		w.run()
		w.run()
		w.wantUses(map[string]int{"job 2": 3, "parked": 1})
		if got := w.s.Devices.At(id).Assigned.Kind; got != workload.Parked {
			t.Errorf("%s, which has the stray process, is %s, want parked", id, got)
		}
	}
}
