package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnesOwnNameFindsNoJobsOfANamesake(t *testing.T) {
	f, op := withTwoBobs(t)
	spec := workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}}}
	for _, token := range []string{"bob-1", "bob-2"} {
		f.must(state.Command{Actor: "bob", Via: state.Via{Token: token}, Submit: &state.JobSubmitted{Spec: spec}})
	}
	for caller, want := range map[string]int{"bob": 1, "ada": 2} {
		m, err := op.ListJobs(as(t, caller, identity.Admin), &sluicev1.ListJobsRequest{Users: []string{"bob"}})
		expect.NoError(t, err)
		expect.Equal(t, "the jobs that "+caller+" finds", len(m.GetJobs()), want)
	}
}
