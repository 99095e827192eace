package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAGangLeavesTheRampQueueWhenNoRampHoldsIt(t *testing.T) {
	v, _, a := runningJob(t, workload.Spec{})
	a.Phase = workload.Reserved
	waiting := []workload.AttemptID{{Job: 1, Attempt: 1}}
	v.Lines = map[workload.SiteName]state.RampQueue{"s": {Waiting: waiting}, "empty": {}}
	due := RampStarts(v, at(0))
	expect.Equal(t, "commands", len(due), 1)
	expect.Equal(t, "starts", due[0].Turns.Start, waiting)
}
