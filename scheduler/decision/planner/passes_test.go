package planner

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARoundThatKeepsBreakingARuleStartsOnlyBookedJobs(t *testing.T) {
	w := worldOfG1(t, 12)
	booked := w.mustReserve(1, time.Minute, time.Hour)
	w.pass(time.Minute)
	w.submitSingles(10, "1")
	before := startRules
	t.Cleanup(func() { startRules = before })
	startRules = append(slices.Clone(before), &startRule{checkRound: func(r *Round) map[workload.JobID]workload.Reason {
		if jobs := r.startingJobs(); len(jobs) > 1 {
			return map[workload.JobID]workload.Reason{r.Board.offering.jobs[jobs[1]]: workload.Why(codeTrialRule)}
		}
		return nil
	}})
	w.run()
	w.wantPhase(workload.Active, booked)
	w.wantJob(booked+maxWithholds+1, workload.Queued, codeTrialRule)
	w.wantJob(booked+maxWithholds+2, workload.Queued, workload.CodeNoFit)
}

func TestAnExchangeWithoutItsDevicesWaitsForItsCheckpoint(t *testing.T) {
	w, id, _, _ := exchangeable(t, "1")
	w.decide()
	b := w.round.Board
	w.round.Jobs[b.offering.jobAt[id]] = nil
	expect.Equal(t, "unplaced", w.round.unplaced(), []workload.JobID{id})
	again := b.recompose(terms{withheld: map[workload.JobID]bool{id: true}})
	expect.Equal(t, "reason", again.offering.waits[id].Code, workload.CodeDataLocal)
}
