package admission

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatNeedsTheRightToSubmit(t *testing.T) {
	asAnn := runs(workload.Run{User: "ann"})
	verdicts{
		"a submission":                      {"no right for (ann)", []step{noSubmit, asAnn}},
		"a service that keeps its replicas": {"no right for ()", []step{noSubmit, asAnn, keepsReplicas}},
		"an update":                         {"", []step{noSubmit, queued}},
		"a move to another tenant":          {"no right", []step{noSubmit, queued, tenant("blue")}},
		"a release":                         {"no right", []step{noSubmit, held, release}},
		"a requeue":                         {"no right", []step{noSubmit, active, requeue}},
		"a requeue with a hold":             {"", []step{noSubmit, active, steer(state.JobSteered{Requeue: true, Hold: true})}},
		"a requeue without limits":          {"", []step{noSubmit, active, requeue, unenforced}},
		"a revival without limits":          {"no right", []step{noSubmit, failed, requeue, unenforced}},
	}.check(t)
}

func TestWhatNeedsAnOperator(t *testing.T) {
	reserve := func(s *scene) { s.change.Spec.Reserve = true }
	suspended := func(s *scene) { s.change.Job.Attempts[0].Suspended = 1 }
	suspend := steer(state.JobSteered{Suspend: true})
	verdicts{
		"a reservation":                   {"may not reserve", []step{reserve}},
		"an operator's reservation":       {"", []step{reserve, operator}},
		"an update of a reservation":      {"", []step{reserve, queued}},
		"a suspension":                    {"may not suspend", []step{active, suspend}},
		"a resumption":                    {"may not suspend", []step{active, steer(state.JobSteered{Resume: true})}},
		"an operator's suspension":        {"", []step{active, suspend, operator}},
		"a requeue of a suspended job":    {"has suspended", []step{active, suspended, requeue}},
		"that requeue without limits":     {"", []step{active, suspended, requeue, unenforced}},
		"a hold of a suspended job":       {"", []step{active, suspended, hold}},
		"a release of an operator's hold": {"an operator holds", []step{held, heldByOperator, release}},
		"that release by an operator":     {"", []step{held, heldByOperator, release, operator}},
		"that release without limits":     {"", []step{held, heldByOperator, release, unenforced}},
	}.check(t)
}

func TestAHoldCarriesItsRank(t *testing.T) {
	forOwner := steer(state.JobSteered{Hold: true, ForOwner: true})
	for name, c := range map[string]struct {
		steps    []step
		rank     state.Rank
		forOwner bool
	}{
		"another's job":          {[]step{hold, notOwner}, state.RankOperator, false},
		"on the owner's behalf":  {[]step{forOwner, notOwner}, state.RankOperator, true},
		"the operator's own job": {[]step{hold}, state.RankOperator, true},
		"over a higher hold":     {[]step{hold, heldByOperator}, state.RankOperator, false},
		"without limits":         {[]step{forOwner, unenforced}, state.RankOwner, false},
	} {
		got := admitted(t, append([]step{queued, operator}, c.steps...)...).Steer
		expect.Equal(t, name, got, state.JobSteered{Hold: true, Rank: c.rank, ForOwner: c.forOwner})
	}
}

func TestAJobRefersOnlyToJobsOfItsCaller(t *testing.T) {
	group := func(first string) step {
		return func(s *scene) {
			s.view.Jobs.Put(5, state.Job{ID: 5})
			s.change.Spec.Group = &workload.Group{First: first}
		}
	}
	verdicts{
		"a hidden dependency":                   {"after[0].job", []step{after("other")}},
		"a dependency that it had":              {"", []step{after("other"), queued}},
		"a requeue with a forgotten dependency": {"", []step{after("other"), failed, requeue}},
		"her own group":                         {"", []step{group("5")}},
		"another's group":                       {"not hers", []step{group("5"), notOwner}},
		"an update within that group":           {"", []step{group("5"), notOwner, queued}},
		"a forgotten group":                     {"", []step{group("9"), notOwner}},
		"the group of the next job":             {"there is no job 10", []step{group("10")}},
		"that group for an operator":            {"", []step{group("10"), operator}},
	}.check(t)
	expect.Equal(t, "a tenant's dependency", admitted(t, after("prep")).After, []workload.After{{Job: "5"}})
	expect.Equal(t, "an operator's dependency", admitted(t, after("prep"), operator).After, []workload.After{{Job: "prep"}})
}
