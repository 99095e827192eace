package api

import (
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	mostRenewed = 100 // waiting jobs of one list whose reason is worked out anew
	fewJobs     = 500 // a server without the leader's round decides anew for a list up to so many
)

// renewReasons gives the waiting jobs of a list their reasons at present prices. A list never waits
// for a decision: while another question solves, the jobs keep the log's reason without its old price.
func (o *operator) renewReasons(v *state.View, jobs []*sluicev1.Job) {
	var waiting *planner.Waiting
	asked := 0
	for _, m := range jobs {
		if m.Phase != string(workload.Queued) {
			continue
		}
		id, _ := workload.ParseJobID(m.Id)
		j := v.Jobs.Ref(id)
		if j == nil || !planner.Weighed(j.Reason) {
			continue
		}
		if asked++; asked == 1 {
			select {
			case o.turn <- struct{}{}:
				defer func() { <-o.turn }()
				waiting = o.waitingNow(v)
			default:
			}
		}
		why, renewed := workload.Reason{}, false
		if waiting != nil && asked <= mostRenewed {
			why, renewed = waiting.Why(id)
		}
		if !renewed {
			if why = planner.WithoutPrices(j.Reason); slices.Equal(why.Figures, j.Reason.Figures) {
				continue
			}
		}
		if m.Withheld {
			why = why.Open()
		}
		m.Reason = reason(why, v.Policy.Cluster().Currency)
	}
}

// waitingNow is nil where no round is at hand. The caller has the turn.
func (o *operator) waitingNow(v *state.View) *planner.Waiting {
	r := o.core.Round().Round
	if r == nil && v.Devices.Len() <= planner.QuickFleet && v.Jobs.Len() <= fewJobs {
		r = o.roundFor(v, func(*state.View) bool { return true })
	}
	if r == nil {
		return nil
	}
	if o.waiting.Round != r {
		o.waiting = planner.Waiting{Round: r}
	}
	return &o.waiting
}
