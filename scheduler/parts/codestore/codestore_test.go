package codestore

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOpenJobsAndBothRevisionsOfAServiceNeedTheirCode(t *testing.T) {
	with := func(code string) workload.Spec { return workload.Spec{Run: workload.Run{Code: code}} }
	s := state.New()
	s.Jobs.Put(1, state.Job{ID: 1, Actor: "ann", Phase: workload.Queued, Spec: with("open")})
	s.Jobs.Put(2, state.Job{ID: 2, Actor: "ann", Phase: workload.Succeeded, Spec: with("ended")})
	s.Services = map[workload.ServiceID]state.Service{"red/chat": {Actor: "bob", Spec: workload.ServiceSpec{Job: with("new")},
		Stable: &state.Revision{Actor: "kim", Spec: workload.ServiceSpec{Job: with("stable")}}}}
	expect.Equal(t, "the owners", neededBy(s.View()), map[string]string{"open": "ann", "new": "bob", "stable": "kim"})
}
