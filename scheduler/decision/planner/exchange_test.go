package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"pgregory.net/rapid"
)

// exchangeable has a bound job waiting for n1, where two jobs run.
func exchangeable(t *testing.T, bid string, edit ...func(*workload.Spec)) (w *world, id workload.JobID, there []workload.JobID, elsewhere workload.JobID) {
	w = newWorld(t)
	w.node("n1", "north", "g1", 2)
	id = w.submit("bound", 2, bid, ckpt("ck"))
	w.run()
	w.pass(time.Minute)
	w.report(state.WorkloadEvent{Kind: state.EventExited, Device: "n1/0", Epoch: w.s.Devices.At("n1/0").Epoch, Job: id, Attempt: 1, Code: 3})
	w.wantJob(id, workload.Queued, workload.CodeExit) // and backs off
	for i := range 2 {
		there = append(there, w.submit(fmt.Sprint("there", i), 1, "0.2", edit...))
	}
	w.run()
	w.node("n2", "north", "g1", 2)
	elsewhere = w.submit("elsewhere", 2, "0.2", edit...)
	w.run()
	w.wantUses(map[string]int{"job 2": 1, "job 3": 1, "job 4": 2})
	w.pass(11 * time.Minute)
	return w, id, there, elsewhere
}

func TestExchange(t *testing.T) {
	t.Run("displaces the jobs on its nodes and no other", func(t *testing.T) {
		w, id, there, elsewhere := exchangeable(t, "1")
		p := w.step()
		if len(p.Stops) != 2 || len(p.Starts) != 1 || p.Starts[0].Job != id {
			t.Fatalf("stops %+v starts %+v", p.Stops, p.Starts)
		}
		for _, st := range p.Stops {
			if st.Group == 0 || st.Group != p.Starts[0].Group || !slices.Contains(there, st.Job) {
				t.Errorf("stop %+v, start in group %d", st, p.Starts[0].Group)
			}
		}
		w.obey()
		w.wantJob(id, workload.Active, workload.CodeJob)
		w.run()
		w.wantJob(elsewhere, workload.Active, workload.CodeJob)
		for range 3 {
			w.run()
		}
		w.wantJob(id, workload.Active, workload.CodeJob)
		w.settled()
	})
	t.Run("not for less than they bring", func(t *testing.T) {
		w, id, _, _ := exchangeable(t, "0.15")
		w.run()
		w.wantJob(id, workload.Queued, workload.CodeDataLocal)
		w.wantUses(map[string]int{"job 2": 1, "job 3": 1, "job 4": 2})
		w.settled()
	})
	t.Run("not onto more GPUs than a target allows", func(t *testing.T) {
		w, id, there, _ := exchangeable(t, "1")
		w.do(state.Command{Cancel: &state.JobCancelled{Job: there[0]}})
		w.obey()
		w.set("{kind: Target, name: t, use: training, measure: devices, max: 1 GPUs}")
		w.run()
		w.wantPhase(workload.Queued, id)
		w.settled()
	})
	t.Run("not while one of them is protected", func(t *testing.T) {
		w, id, _, _ := exchangeable(t, "1", func(s *workload.Spec) { s.Limits.Protected = time.Hour })
		w.run()
		w.wantJob(id, workload.Queued, workload.CodeDataLocal)
		w.settled()
	})
	t.Run("one victim is enough where one is", func(t *testing.T) {
		w := newWorld(t)
		w.node("n1", "north", "g1", 4)
		id := w.submit("bound", 1, "1", ckpt("ck"))
		w.run()
		w.pass(time.Minute)
		w.report(state.WorkloadEvent{Kind: state.EventExited, Device: "n1/0", Epoch: w.s.Devices.At("n1/0").Epoch, Job: id, Attempt: 1, Code: 3})
		for i, bid := range []string{"0.4", "0.2", "0.3", "0.5"} {
			w.submit(fmt.Sprint("j", i), 1, bid)
		}
		w.run()
		w.pass(11 * time.Minute)
		p := w.step()
		if len(p.Stops) != 1 || p.Stops[0].Job != 3 || len(p.Starts) != 1 {
			t.Fatalf("stops %+v", p.Stops)
		}
	})
	t.Run("stays below a cap", func(t *testing.T) {
		w, id, _, _ := exchangeable(t, "1")
		w.set("\nkind: Site\nname: north\nzone: Europe/Berlin\npower: {cap: 1201W}\ntariff: flat\n")
		w.run()
		w.wantJob(id, workload.Active, workload.CodeJob) // as much as its victims
	})
}

// Two jobs are bound to n1, which has room for one of them. By counts the other
// fits in place of the weak job on n2, where it may not run.
func TestNoVictimWithoutAPlaceForTheSuccessor(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 4)
	a := w.submit("a", 2, "1", ckpt("ck"))
	b := w.submit("b", 2, "1", ckpt("ck"))
	w.run()
	w.pass(time.Minute)
	for _, id := range []workload.JobID{a, b} {
		on := w.s.Jobs.At(id).Attempts[0].Devices[0]
		w.report(state.WorkloadEvent{Kind: state.EventExited, Device: on, Epoch: w.s.Devices.At(on).Epoch, Job: id, Attempt: 1, Code: 3})
	}
	w.submit("rich", 2, "5")
	w.run()
	w.node("n2", "north", "g1", 4)
	weak := w.submit("weak", 4, "0.2", func(s *workload.Spec) { s.Gang.PerNode = 4 })
	w.run()
	w.pass(11 * time.Minute)
	p := w.step()
	if len(p.Stops) != 0 || len(p.Starts) != 1 {
		t.Fatalf("stops %+v, starts %+v", p.Stops, p.Starts)
	}
	w.obey()
	w.wantJob(weak, workload.Active, workload.CodeJob)
	w.settled()
}

// TestEveryStopHasASuccessor draws clusters whose jobs are bound, in shares of
// nodes, guaranteed and urgent, and looks at each stop for a better use: its
// devices are the successor's in the same plan, or mine for more.
func TestEveryStopHasASuccessor(t *testing.T) {
	stops := 0
	property := func(rt *rapid.T) {
		w := fleet(rt, 12)
		for i := range rapid.IntRange(2, 6).Draw(rt, "events") {
			offerJob(rt, w, i)
			if rapid.Bool().Draw(rt, "later") {
				w.pass(time.Duration(rapid.IntRange(1, 90).Draw(rt, "minutes")) * time.Minute)
			}
			p := w.step()
			taken := map[workload.DeviceID]bool{}
			for _, st := range p.Starts {
				for _, seat := range st.Devices {
					taken[seat.Device] = true
				}
			}
			for _, st := range p.Stops {
				if st.Reason.Code != workload.CodePreempted {
					continue
				}
				stops++
				j := w.s.Jobs.At(st.Job)
				a, _ := j.Current()
				used := false
				for _, dev := range a.Devices {
					used = used || taken[dev]
				}
				if !used && len(w.round.Placed.Unplaced) > 0 {
					rt.Fatalf("job %d was stopped and its devices went to nobody while %v found no place", st.Job, w.round.Placed.Unplaced)
				}
			}
			w.obey()
		}
	}
	for round := range 10 { // few of the drawn clusters see one
		rapid.Check(t, anew(round, property))
		if testing.Short() || stops >= 5 {
			return
		}
	}
	t.Fatalf("only %d jobs were stopped", stops)
}

func TestAnExchangeStopsTheFewestAndCheapestJobs(t *testing.T) {
	type job struct {
		gpus int
		bid  string
	}
	for name, c := range map[string]struct {
		gpus           int
		running, bound []job
		policy         []string
		want           [][]workload.JobID
	}{
		"enough room":                          {3, []job{{1, "1"}}, []job{{2, "9"}}, nil, nil},
		"a free GPU and the cheaper job":       {3, []job{{1, "2"}, {1, "1"}}, []job{{2, "9"}}, nil, [][]workload.JobID{{2}}},
		"a gang alone makes the room":          {3, []job{{1, "1"}, {2, "2"}}, []job{{2, "9"}}, nil, [][]workload.JobID{{2}}},
		"each has its own victim":              {2, []job{{1, "1"}, {1, "2"}}, []job{{1, "9"}, {1, "8"}}, nil, [][]workload.JobID{{1}, {2}}},
		"the second gets the rest of a victim": {3, []job{{2, "1"}, {1, "2"}}, []job{{1, "9"}, {2, "8"}}, nil, [][]workload.JobID{{1}, {2}}},
		"the draw would pass a cap":            {3, []job{{1, "1"}, {1, "2"}}, []job{{2, "9"}}, []string{curtail("850W")}, nil},
		"the draw rises within a cap":          {2, []job{{1, "1"}}, []job{{2, "9"}}, []string{curtail("9kW")}, [][]workload.JobID{{1}}},
		"the draw stays under a cap":           {2, []job{{2, "1"}}, []job{{2, "9"}}, []string{curtail("9kW")}, [][]workload.JobID{{1}}},
		"at most four a round": {5, slices.Repeat([]job{{1, "1"}}, 5), []job{{1, "9"}, {1, "8"}, {1, "7"}, {1, "6"}, {1, "5"}}, nil,
			[][]workload.JobID{{5}, {4}, {3}, {2}}},
	} {
		w := worldOfG1(t, c.gpus, c.policy...)
		for _, j := range c.running {
			w.submit("runs", j.gpus, j.bid)
		}
		w.run()
		for _, j := range c.bound {
			w.submitBound(j.gpus, j.bid, "n1")
		}
		b := w.composed()
		var got [][]workload.JobID
		for i, x := range b.exchanges {
			got = append(got, x.victims)
			expect.Equal(t, name+": place", b.Problem.Jobs[b.offering.jobAt[x.job]].On, []decide.NodeUse{{Devices: int64(c.bound[i].gpus)}})
		}
		expect.Equal(t, name, got, c.want)
	}
}

func TestAGuaranteedJobGetsAnExchangeAtAnyBid(t *testing.T) {
	w := worldOfG1(t, 1, tenant("default", 1, 0), tenant("lab", 0, 1))
	victim := w.submit("borrows", 1, "5", of("lab"))
	w.run()
	w.submitBound(1, "0.001", "n1")
	expect.Equal(t, "yields", w.composed().exchanges.yields(victim), true)
}

func TestAnExchangePacksWholeSharesOfNodes(t *testing.T) {
	w := worldOfG1(t, 3)
	w.node("n2", "north", "g1", 3)
	s := w.composed().inventory
	expect.Equal(t, "any GPUs", s.pack([]int{5, 4, 2, 1, 0}, 4, 0), []int{0, 1, 2, 4})
	expect.Equal(t, "two of each node", s.pack([]int{5, 4, 2, 1, 0}, 4, 2), []int{0, 1, 4, 5})
	expect.Equal(t, "a broken share", s.pack([]int{4, 2, 1, 0}, 4, 2), nil)
}

func TestNoExchangeTakesATenantOverItsLimit(t *testing.T) {
	w := worldOfG1(t, 2, tenant("default", 0, 1), tenant("lab", 0, 1))
	w.submit("own", 1, "5")
	w.submit("cheap", 1, "1", of("lab"))
	w.run()
	w.submitBound(1, "9", "n1")
	expect.Equal(t, "exchanges", w.composed().exchanges, nil)
}

func TestNoExchangeGivesAJobAnotherModel(t *testing.T) {
	w := worldOfG1(t, 1)
	w.submit("cheap", 1, "1")
	w.run()
	w.pass(time.Hour)
	w.patchJob(w.submitBound(1, "9", "n1"), func(j *state.Job) { gangOfModel("g2")(&j.Spec) })
	expect.Equal(t, "exchanges", w.composed().exchanges, nil)
}
