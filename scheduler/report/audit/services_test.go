package audit

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestARestartOfAServiceHasItsOwnVerb(t *testing.T) {
	w := newWorld(t)
	spec := workload.ServiceSpec{Job: plainJob(), Replicas: workload.Scaling{Min: 1, Max: 1}, Serve: &workload.Serve{}}
	w.do(state.Command{Service: &state.ServiceApplied{Spec: spec}})
	w.tells(state.Command{ServiceRestarted: &state.ServiceRestarted{Service: "red/a", Over: w.s.Index}}, "restarted service/red/a [revision: 1 -> 2]")
}
