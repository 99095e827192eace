package maintenance

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAFaultOtherThanMIGFailsTheCheckAfterMaintenance(t *testing.T) {
	for want, conditions := range map[bool][]workload.DeviceCondition{
		false: {workload.NewCondition(workload.FaultMIG, ""), {Code: "xid-62", Health: workload.OnProbation}},
		true:  {workload.NewCondition(workload.FaultGone, "")},
	} {
		for _, c := range conditions {
			d := workload.Device{Health: workload.Healthy}
			d.AddConditions(c)
			expect.Equal(t, c.Code+" fails", failsCheck(&d), want)
		}
	}
}
