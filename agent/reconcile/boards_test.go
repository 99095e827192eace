package reconcile

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestABoardDoesNotSleepWhenItChangesItsSlot(t *testing.T) {
	n := runningHall(t)
	p := *n.state.Plan
	p.Serial++
	p.Boards = []workload.Board{{Device: p.Assignments[0].Device, UUID: "u", Interim: p.Assignments[1].Device}}
	p.Assignments = p.Assignments[3:] // The third machine leaves the plan for another reason.
	n.step(PlanReceived{Plan: &p, Heard: n.now.Boot})
	n.within(1, 0, 2, 1)
}
