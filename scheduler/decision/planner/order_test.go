package planner

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A job never sees a later one of its tenant, priority and size start before it that
// bids no more: neither in a round, nor between two on what the first has left.
func TestNoJobPassesItsElder(t *testing.T) {
	inserted, decided := 0, 0 // jobs that started while others waited that came before them
	property := func(rt *rapid.T) {
		w := newWorld(rt, "\nkind: Tenant\nname: lab\ntransferPrice: 0.20 USD/GPU-h\n")
		for i := range rapid.IntRange(1, 2).Draw(rt, "nodes") {
			w.node(fmt.Sprint("n", i), "north", "g1", rapid.IntRange(1, 3).Draw(rt, "devices"))
		}
		w.run()
		left := w.leaves()
		for i := range rapid.IntRange(10, 40).Draw(rt, "events") {
			switch rapid.IntRange(0, 4).Draw(rt, "event") {
			case 0, 1:
				id := submitOneOfFewKinds(rt, w, i)
				if p, some := left.Insert(w.s.View(), []workload.JobID{id}, w.at); some {
					inserted += w.startInOrder(p)
					w.do(state.Command{Plan: &p})
				}
			case 2:
				w.finishOldest()
			case 3:
				w.set(hashprice(rapid.SampledFrom([]string{"0.3", "0.7", "1.3"}).Draw(rt, "kas")))
			case 4:
				w.pass(time.Duration(rapid.SampledFrom([]int{1, 5, 11, 400}).Draw(rt, "minutes")) * time.Minute)
			}
			if rapid.Bool().Draw(rt, "round") {
				if p, some := w.decide(); some {
					decided += w.startInOrder(p)
					w.do(state.Command{Plan: &p})
				}
				left = w.leaves()
				w.obey()
			}
		}
	}
	for round := range 20 { // few jobs that start find others waiting
		rapid.Check(t, anew(round, property))
		if testing.Short() || inserted >= 10 && decided >= 10 {
			return
		}
	}
	t.Errorf("while others waited, %d jobs were inserted and rounds started %d", inserted, decided)
}

// submitOneOfFewKinds submits a job that is like many others.
func submitOneOfFewKinds(t *rapid.T, w *world, i int) workload.JobID {
	gpus := rapid.SampledFrom([]int{1, 1, 1, 2}).Draw(t, "gpus")
	bid := rapid.SampledFrom([]string{"0.0301", "0.035", "0.5"}).Draw(t, "bid")
	return w.submit(fmt.Sprint("j", i), min(gpus, w.s.Devices.Len()), bid, limit(time.Hour), func(s *workload.Spec) {
		if rapid.IntRange(0, 7).Draw(t, "apart") == 0 {
			s.Tenant, s.Value.Priority = "lab", workload.High
		}
	})
}

// finishOldest ends the first job that runs.
func (w *world) finishOldest() {
	w.t.Helper()
	for _, id := range w.s.JobIDs() {
		if a, ok := w.s.Jobs.At(id).Current(); ok && a.Phase == workload.Running {
			for _, d := range a.Devices {
				w.report(state.WorkloadEvent{Kind: state.EventExited, Device: d, Epoch: w.s.Devices.At(d).Epoch, Job: id, Attempt: a.Number})
			}
			return
		}
	}
}

// startInOrder fails where a plan starts a job before its elder. It counts the jobs
// that start while any other waits that came before them. One that was stopped waits
// anew, and having less left to run it may fit in before a gang where others do not.
func (w *world) startInOrder(p state.Plan) int {
	w.t.Helper()
	waits := map[workload.JobID]bool{}
	for id, j := range w.s.Jobs.All() {
		waits[id] = j.Phase == workload.Queued
	}
	for _, st := range p.Starts {
		waits[st.Job] = false
	}
	n := 0
	for _, st := range p.Starts {
		late, passes := w.s.Jobs.At(st.Job), 0
		for _, id := range w.s.JobIDs() {
			early := w.s.Jobs.At(id)
			if !waits[id] || id > late.ID || waitClockOf(&early).at(w.at) < waitClockOf(&late).at(w.at) || runLeft(&early, w.at) > runLeft(&late, w.at) {
				continue
			}
			if len(p.Stops) > 0 && runLeft(&early, w.at) < runLeft(&late, w.at) {
				continue // A job must repay its victims in the time that it has left, so the longer one has the higher rank.
			}
			passes = 1
			x, y := early.Spec, late.Spec
			if x.Tenant == y.Tenant && x.Value.Priority == y.Value.Priority && x.Gang.GPUs == y.Gang.GPUs && x.Value.Bid >= y.Value.Bid {
				w.t.Fatalf("%s: job %d starts and job %d waits: %s; devices do %v", p.Stage, late.ID, id, early.Reason.Sentence("USD"), w.uses())
			}
		}
		n += passes
	}
	return n
}

func TestOnlyAJobWithTimeToRepayPreempts(t *testing.T) {
	w := newWorld(t, hashprice("0.3"))
	w.node("n1", "north", "g1", 1)
	w.run()
	victim := w.submit("victim", 1, "0.10", limit(time.Hour))
	w.run()
	w.pass(11 * time.Minute)
	elder := w.submit("elder", 1, "0.15", limit(10*time.Minute))
	w.run()
	w.wantOn(victim, "n1")
	longer := w.submit("longer", 1, "0.15", limit(time.Hour))
	w.run()
	w.wantOn(longer, "n1")
	expect.Equal(t, "the elder's phase", w.s.Jobs.At(elder).Phase, workload.Queued)
}

// A job that was too cheap beside a coin starts with the next one like it, once the
// coin has fallen: both in the next round, and not the later one at once.
func TestAnArrivalTakesItsElderAlong(t *testing.T) {
	w := newWorld(t, hashprice("1.3"))
	w.node("n1", "north", "g1", 3)
	w.run()
	elder := w.submit("elder", 1, "0.035")
	w.run()
	w.wantJob(elder, workload.Queued, workload.CodePrice)
	w.pass(time.Minute)
	w.set(hashprice("0.7"))
	w.run()
	w.wantJob(elder, workload.Queued, workload.CodePrice) // each device stays for its dwell
	left := w.leaves()
	alike, dearer := w.submit("alike", 1, "0.035"), w.submit("dearer", 1, "0.036")
	p, _ := left.Insert(w.s.View(), []workload.JobID{alike, dearer}, w.at)
	if len(p.Starts) != 1 || p.Starts[0].Job != dearer {
		t.Fatalf("%+v start at once, want job %d alone", p.Starts, dearer)
	}
	w.run()
	for _, id := range []workload.JobID{elder, alike, dearer} {
		w.wantJob(id, workload.Active, workload.CodeJob)
	}
}
