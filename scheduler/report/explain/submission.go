package explain

import (
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Wait returns why a submitted job does not start, and its latest start and end as far as time limits determine them.
func Wait(s planner.Submission) (workload.Reason, Expected) {
	why, knownEnd := s.WhyWaits()
	switch {
	case why.Code == workload.CodeLater:
		start, _ := why.Value(workload.FigStartsAbout)
		return why, Expected{Start: workload.Instant(start)}
	case knownEnd:
		return why, Forecast(s.Round)[s.Job.ID]
	}
	return why, Expected{}
}

// PlaceJob finds the GPUs for one more job, which has a time limit and no reservation. A job that must wait gets the
// class on which it gains most.
func PlaceJob(r *planner.Round, v *state.View, spec workload.Spec, now, wall workload.Instant, waived ...string) (planner.JobPlace, error) {
	s := r.TrySubmit(v, spec, now, wall, waived...)
	p, found := s.Place()
	p.StartsBy = now
	if out := s.Settle(); len(out.Devices) == 0 {
		why, expected := Wait(out.Submission)
		p.Waits, p.StartsBy = why, expected.Start
	}
	if !found {
		return p, workload.Errorf(workload.Unavailable, "no devices could take the job now: %s", p.Waits.Sentence(s.Round.Board.Cluster.Currency))
	}
	if notBefore := s.Job.Spec.NotBefore; notBefore > wall && p.StartsBy < now+notBefore-wall {
		p.StartsBy, p.Waits = 0, workload.Why(workload.CodeQueue, workload.FigNotBefore.Of(notBefore))
	}
	return p, nil
}
