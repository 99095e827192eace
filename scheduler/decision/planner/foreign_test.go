package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func stray(d *workload.Device) { d.Foreign = "pid 77 (python)" }

// A stray process ends a miner, and protects no job from a grid call. Its GPU gets nothing new.
func TestAStrayProcessPinsNothingAgainstAGridCall(t *testing.T) {
	for name, gpus := range map[string]int{"a job on one GPU": 1, "a gang": 4, "a miner": 0} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.caps = false
			w.node("n1", "north", "g1", 4)
			before := map[string]int{"parked": 4 - gpus, "job 1": gpus}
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

func TestAGPUWithAForeignProcessParksInsteadOfChangingItsWork(t *testing.T) {
	w := worldOfG1(t, 2)
	id := w.submit("runs", 1, "1")
	w.run()
	for _, dev := range w.s.DeviceIDs() {
		w.judge(dev, stray)
		d := w.s.Devices.At(dev)
		rest := workload.Use{Kind: workload.Parked}
		stays, parks := state.Move{Device: dev, Use: d.Assigned}, state.Move{Device: dev, Use: rest}
		p := state.Plan{Moves: []state.Move{stays, parks, {Device: dev, Use: workload.Use{Kind: workload.Mining, Option: "RVN"}}},
			Starts: []state.Start{{Job: id, Devices: []state.Seat{{Device: dev}}}}}
		w.composed().parkForeign(&p)
		expect.Equal(t, "moves", p.Moves, []state.Move{stays, parks, {Device: dev, Use: rest, Work: state.Work{Watts: 20}, Reason: d.WhyForeign()}})
		expect.Equal(t, "starts", len(p.Starts), 0)
	}
}

func TestNoOrdinaryJobStartsBesideAGuest(t *testing.T) {
	w := worldOfG1(t, 1)
	w.offers("n1", workload.GuestSlurm, 1)
	w.judge("n1/0", stray)
	p := state.Plan{Starts: []state.Start{{Job: w.submit("job", 1, "1"), Devices: []state.Seat{{Device: "n1/0"}}}}}
	w.composed().parkForeign(&p)
	expect.Equal(t, "starts", len(p.Starts), 0)
}

func TestNoJobStopsForAGangThatNeedsAnOccupiedGPU(t *testing.T) {
	w := worldOfG1(t, 2)
	ends := w.submit("ends", 1, "20", limit(10*time.Minute))
	w.submit("cheap", 1, "0.5")
	w.run()
	w.judge(w.s.Jobs.At(ends).Attempts[0].Devices[0], stray)
	w.submit("wide", 2, "9")
	w.run()
	w.pass(11 * time.Minute)
	w.run()
	expect.Equal(t, "the cheap job's first attempt", w.s.Jobs.At(2).Attempts[0].Phase, workload.Running)
}

func TestAJobsNeighbourStaysIfAForeignProcessKeepsTheGangOut(t *testing.T) {
	w := worldOfG1(t, 2)
	beside := w.submit("beside", 1, "0.5")
	neighbour := w.submit("neighbour", 1, "0.5")
	w.run()
	w.judge(w.s.Jobs.At(beside).Attempts[0].Devices[0], stray)
	w.pass(20 * time.Minute)
	w.submit("wide", 2, "9")
	w.run()
	w.run()
	expect.Equal(t, "the job beside the process is preempted", w.s.Jobs.At(beside).Attempts[0].Preempted, true)
	expect.Equal(t, "the neighbour's first attempt", w.s.Jobs.At(neighbour).Attempts[0].Phase, workload.Running)
}
