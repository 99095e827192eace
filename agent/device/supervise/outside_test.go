package supervise

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhatOthersHaveDoneDependsOnTheControl(t *testing.T) {
	refused := workload.NewCondition(workload.FaultPoolsNotSet, "no")
	seen := workload.Outside{Asleep: true, Contested: true, Undone: "undone", UndoneUser: "stranger", Refused: workload.Conditions{refused}}
	undone := workload.DeviceCondition{Code: workload.FaultUndone, Message: "undone", Health: workload.Degraded, PoolUser: "stranger"}
	asleep := workload.NewCondition(workload.FaultAsleep, "it sleeps without an order from Sluice, which leaves it so")
	contested := workload.NewCondition(workload.FaultContested, "somebody else keeps changing its pools, and Sluice no longer sets them")
	for control, want := range map[workload.Control][]workload.DeviceCondition{
		workload.ControlWatch: {workload.NewCondition(workload.FaultAsleep, "it sleeps, and Sluice only watches it"), undone},
		workload.ControlPower: {asleep, undone, refused},
		workload.ControlFull:  {asleep, contested, undone, refused},
	} {
		w := watch{order: workload.Assignment{Control: control}}
		expect.Equal(t, "nothing seen under "+string(control), w.outsideConditions(), nil)
		w.outside = seen
		expect.Equal(t, string(control), w.outsideConditions(), want)
	}
}
