package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnExchangeTakesNoFurtherGPUFromAMissedTarget(t *testing.T) {
	for name, c := range map[string]struct {
		keys  string
		grows bool
		want  workload.Phase
	}{
		"it only replaces jobs": {"use: mining, min: 100%", false, workload.Active},
		"it exceeds a ceiling":  {"use: training, max: 25%", true, workload.Queued},
		"the ceiling holds":     {"use: training, max: 100%", true, workload.Active},
		"it serves a floor":     {"use: training, min: 9 GPUs", true, workload.Active},
	} {
		w, id, there, _ := exchangeable(t, "1")
		if c.grows {
			w.tell(there[0], state.WorkloadEvent{Kind: state.EventExited})
			w.obey()
		}
		w.set(targetHaving("measure: devices, " + c.keys))
		w.step()
		expect.Equal(t, name, w.s.Jobs.At(id).Phase, c.want)
	}
}
