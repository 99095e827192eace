package faultsim

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// An hour without any server: miners go on, as does the job whose lease is
// longer; the one whose lease is 15 minutes ends by it, and is started anew when a
// server leads again.
func TestAnHourWithoutServers(t *testing.T) {
	const short, long workload.JobID = 1, 2
	s := newScenario(t, 1)
	s.drifting = true
	north := s.north("cap: 20kW")
	s.addNode("n1", north, "", g1.simulated().times(3)...)
	s.addNode("n2", north, "", g1.simulated().times(2)...)
	s.start()
	s.playUntil(20 * time.Second)
	for _, lease := range []time.Duration{15 * time.Minute, 2 * time.Hour} {
		spec := trainingJob(1, payingBid)
		spec.Limits.Lease = lease
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
	}
	s.playUntil(5 * time.Minute)
	var before []*proc
	for _, m := range s.machines() {
		before = append(before, m.proc)
	}
	lost := s.now
	wantAlive := func(after time.Duration, shortLives bool) {
		t.Helper()
		s.playUntil(lost + after)
		for _, p := range before {
			job, _ := p.run.Attempt()
			if got, want := p.stillThere(), shortLives || job != short; got != want {
				t.Errorf("%s lives %s after the servers left: got %t, want %t", p.run.ID, after, got, want)
			}
		}
	}
	s.lose()
	wantAlive(14*time.Minute, true) // A lease may end a twentieth early.
	wantAlive(16*time.Minute, false)
	wantAlive(time.Hour, false)
	s.replace()
	wantAlive(70*time.Minute, false)
	for id, want := range map[workload.JobID]int{short: 2, long: 1} {
		if a, _ := s.state.Jobs.At(id).Current(); a.Number != want || a.Phase != workload.Running {
			t.Errorf("job %d: got attempt %d %s, want %d running", id, a.Number, a.Phase, want)
		}
	}
	if got, want := s.booked().earned, s.counted.earned; math.Abs(got/want-1) > 0.02 {
		t.Errorf("the jobs' pay: got %.4f USD, want %.4f within 2 %%", got, want)
	}
	for _, h := range s.state.Book.HoursSince(0) {
		if slices.ContainsFunc(h.Lines, func(l ledger.Line) bool { return l.Use == workload.Unknown && l.Millis > 0 }) {
			t.Errorf("got the lines %+v, want no unknown time", h.Lines)
		}
	}
}

func TestNoMinerTakesTheWattsOfAJobThatExceededACurtailment(t *testing.T) {
	s := newScenario(t, 1)
	north := s.north("cap: 1MW")
	s.addNode("n1", north, "", g1.simulated().times(2)...)
	call := span{5 * time.Minute, time.Hour}
	s.write(fmt.Sprintf("{kind: Calendar, name: call, site: north, reduce: {to: 100W}, window: {hours: %q}}", s.hoursOf(call)))
	s.start()
	spec := endlessJobOf("default", 1, payingBid)
	spec.Limits.Lease = 5 * time.Minute
	s.submitLater(spec)
	s.playFor(2 * time.Minute)
	expect.Equal(t, "jobs' GPUs and miners before the call", []int{s.gpusOf("default"), s.miners()}, []int{1, 1})
	s.lose()
	s.playFor(15 * time.Minute)
	expect.Equal(t, "miners after the job's lease", s.miners(), 0)
}
