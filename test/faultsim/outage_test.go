package faultsim

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// An hour without any server: miners go on, as does the job whose lease is
// longer; the one whose lease is 15 minutes ends by it, and is started anew when a
// server leads again.
func TestAnHourWithoutServers(t *testing.T) {
	const outage = time.Hour
	miners := 0
	for seed := range uint64(5) {
		w := newWorld(Options{Seed: seed + 1, Decide: true})
		w.calm = true
		never := func() bool { return false }
		submit := func(name string, lease time.Duration) {
			spec := workload.Spec{Name: name, Run: workload.Run{Command: []string{"train"}}, Gang: workload.Gang{GPUs: 1}, Value: workload.Value{Bid: 2_000_000}, Limits: workload.Limits{Lease: lease}}
			w.commit(state.Command{Actor: "ann", Request: w.client.request(), Submit: &state.JobSubmitted{Spec: spec}})
		}
		w.run(20*time.Second, never) // the nodes are there
		submit("short", 15*time.Minute)
		submit("long", 2*time.Hour)
		for _, id := range w.state.JobIDs() {
			for attempt := range 3 {
				w.seen.ends[attemptKey{id, attempt + 1}] = 24 * time.Hour
			}
		}
		// Behind the call for power and the ban of the first minutes.
		w.run(5*time.Minute, never)
		before := map[reconcile.RunID]*proc{}
		jobs := map[string]*proc{}
		for _, n := range w.nodes {
			for id, p := range n.procs {
				before[id] = p
				if p.run.Train != nil {
					jobs[w.state.Jobs.At(p.run.Train.Job).Spec.Name] = p
				} else {
					miners++
				}
			}
		}
		if w.failed != nil || len(jobs) < min(2, len(w.state.DeviceIDs())) {
			t.Fatalf("seed %d: before the outage %d jobs run on %d devices: %v", w.o.Seed, len(jobs), len(w.state.DeviceIDs()), w.failed)
		}
		lost := w.now
		w.lose()
		check := func(within time.Duration, ended bool) {
			w.run(lost+within, never)
			for id, p := range before {
				if want := !(ended && p == jobs["short"]); p.stillThere() != want {
					t.Errorf("seed %d: %s without servers: %s lives: %v", w.o.Seed, within, id, !want)
				}
			}
		}
		check(14*time.Minute, false) // a lease may end a twentieth early
		check(16*time.Minute, true)
		check(outage, true)
		w.replace()
		w.run(w.now+10*time.Minute, never)
		check(w.now-lost, true)
		if w.failed != nil {
			t.Fatal(w.failed)
		}
		for _, id := range w.state.JobIDs() {
			j := w.state.Jobs.At(id)
			want := map[string]int{"short": 2, "long": 1}[j.Spec.Name]
			if a, ok := j.Current(); !ok || a.Number != want || a.Phase != workload.Running {
				t.Errorf("seed %d: job %s after the outage: %+v", w.o.Seed, j.Spec.Name, j.Attempts)
			}
		}
		var trained, unknown time.Duration
		for _, h := range w.state.Book.HoursSince(0) {
			for _, l := range h.Lines {
				switch l.Use {
				case workload.Training:
					trained += time.Duration(l.Millis) * time.Millisecond
				case workload.Unknown:
					unknown += time.Duration(l.Millis) * time.Millisecond
				}
			}
		}
		// The long job ran throughout, and the short one lost what the outage had beyond its lease.
		want := 2*(w.now-20*time.Second) - (outage - 15*time.Minute)
		if (trained-want).Abs() > 4*time.Minute || unknown > 0 {
			t.Errorf("seed %d: got %s of training and %s unknown, want about %s and none", w.o.Seed, trained, unknown, want)
		}
		if slices.ContainsFunc(w.nodes, func(n *node) bool { return len(n.control.Journal) > 0 }) {
			t.Errorf("seed %d: reports are left", w.o.Seed)
		}
	}
	if miners < 10 {
		t.Errorf("only %d miners met the outages", miners)
	}
}
