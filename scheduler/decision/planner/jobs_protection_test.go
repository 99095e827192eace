package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatEndsTheDwellOfARunningJob(t *testing.T) {
	starting := func(j *state.Job) {
		j.Attempts[0].Phase = workload.Starting
		j.Attempts[0].Started = 0
	}
	opened := terms{stopTerms: stopTerms{opensNewJobs: true}}
	for name, c := range map[string]struct {
		policy, waits string // waits is the bid of a job that a round has answered.
		edit          func(*state.Job)
		on            terms
		want          bool
	}{
		"an equal bid":                       {southSite, "1", nil, terms{}, true},
		"a higher bid":                       {southSite, "2", nil, terms{}, false},
		"a higher bid, while it starts":      {southSite, "2", starting, terms{}, true},
		"a target's trial":                   {southSite, "1", nil, opened, false},
		"that trial, while it starts":        {southSite, "1", starting, opened, false},
		"that trial, under a guarantee":      {tenant("default", 1, 9), "1", starting, opened, true},
		"that trial, under limits.protected": {southSite, "1", func(j *state.Job) { j.Spec.Limits.Protected = time.Hour }, opened, true},
	} {
		w := worldOfG1(t, 1, c.policy)
		id := w.startNow(1, "1")
		w.pass(time.Minute)
		w.submitAnswered(1, c.waits)
		if c.edit != nil {
			w.patchJob(id, c.edit)
		}
		b := w.composedOn(c.on)
		expect.Equal(t, "protected after "+name, b.dwell.protected(b.entryOf(id), 0), c.want)
	}
}

func TestOnlyInATrialOfReplicasDoesAnExtraOneLoseItsDwell(t *testing.T) {
	w := worldOfG1(t, 2)
	replicas := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 2})
	w.pass(time.Minute)
	for trial, want := range map[bool][]bool{false: {true, true}, true: {true, false}} {
		var on terms
		if trial {
			on.replicas = map[workload.JobID]bool{}
		}
		b := w.composedOn(on)
		got := []bool{b.dwell.protected(b.entryOf(replicas[0]), 0), b.dwell.protected(b.entryOf(replicas[1]), 0)}
		expect.Equal(t, fmt.Sprint("protected in a trial: ", trial), got, want)
	}
}

func TestAJobStillBehindAHoldDoesNotCountAsArrived(t *testing.T) {
	w := newWorld(t)
	w.nodeBusyFor("n1", "g1", 2, 1)
	w.node("n2", "north", "g2", 1)
	w.submit("gang", 2, "2")
	id := w.submit("small", 1, "1")
	w.patchJob(id, func(j *state.Job) { j.Reason = workload.Why(workload.CodeReserved, workload.FigFreeOfIt.Of(1)) })
	b := w.composed()
	expect.Equal(t, "arrived", b.Problem.Jobs[b.offering.jobAt[id]].Arrived, false)
}

func TestAStartWithARequestIsGroupedWithTheStopsOnItsWholeNode(t *testing.T) {
	for gib, want := range map[int64]int{0: 1, 10: 3} {
		w := newWorld(t)
		w.machine("n1", "north", 3)
		w.submit("job", 1, "1", memory(gib))
		expect.Equal(t, fmt.Sprint("devices that a start with ", gib, " GiB depends on"), len(w.decidedRound().neededDevices(0)), want)
	}
}

func TestMergingTwoGroupsOfAPlanMovesTheirStartsToo(t *testing.T) {
	p := state.Plan{Starts: []state.Start{{Job: 1, Group: 1}, {Job: 2, Group: 2}, {Job: 3, Group: 3}}}
	merge(&p, nil, 1, 2)
	expect.Equal(t, "starts", p.Starts, []state.Start{{Job: 1, Group: 2}, {Job: 2, Group: 2}, {Job: 3, Group: 3}})
}

func TestANodeThatOneArrivalSkipsStaysOpenToTheNext(t *testing.T) {
	w := newWorld(t)
	w.machine("n1", "north", 4)
	w.startNow(1, "1", memory(60))
	openings := w.leaves()
	big, small := w.submit("big", 1, "1", memory(70)), w.submit("small", 1, "2", memory(40))
	expect.Equal(t, "immediate starts", w.insert(openings, big, small), []workload.JobID{small})
}

func TestARoundWithoutStopsIsSettledAndOneWithAStopLeadsToTheRestart(t *testing.T) {
	w := worldOfG1(t, 1)
	id := w.startNow(1, "1")
	w.node("n2", "north", "g1", 1)
	quiet := w.decidedRound()
	expect.Equal(t, "a round without stops is its own result", quiet.Settled() == quiet, true)
	w.set(overrideNamed("rest", "scope: {node: n1}, use: park"))
	stops := w.decidedRound()
	expect.Equal(t, "the job's node now and later", []workload.NodeID{stops.nodeOf(id), stops.Settled().nodeOf(id)}, []workload.NodeID{"", "n2"})
}

func TestOnlyARankStopOnTheSeatsOfADroppedStartIsInVain(t *testing.T) {
	dropped := state.Start{Job: 9, Group: 1, Devices: []state.Seat{{Device: "n1/0"}, {Device: "n1/2"}}}
	for name, c := range map[string]struct {
		stop   state.Stop
		others []state.Start
		want   bool
	}{
		"on its seat":                       {state.Stop{Job: 1, Group: 1, Cause: state.StopRank}, []state.Start{{Job: 8, Group: 2}}, true},
		"on another GPU":                    {state.Stop{Job: 2, Group: 1, Cause: state.StopRank}, nil, false},
		"for a cap":                         {state.Stop{Job: 1, Group: 1, Cause: state.StopLimit}, nil, false},
		"beside another start of its group": {state.Stop{Job: 1, Group: 1, Cause: state.StopRank}, []state.Start{{Job: 8, Group: 1}}, false},
	} {
		w := worldOfG1(t, 3)
		w.startNow(1, "1")
		w.startNow(1, "1")
		expect.Equal(t, name, w.composed().stopsInVain(c.stop, dropped, append(c.others, dropped)), c.want)
	}
}
