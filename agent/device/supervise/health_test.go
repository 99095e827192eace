package supervise

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestADriversFaultsEnterTheLadderAndPendingRowsLeaveIt(t *testing.T) {
	n := gpu()
	for _, step := range []struct{ found, want []string }{
		{[]string{workload.FaultRowsPending, workload.FaultRowXid, workload.FaultThermal}, []string{workload.FaultRowXid, workload.FaultRowsPending}},
		{[]string{workload.FaultGone, workload.FaultLost}, []string{workload.FaultRowXid, workload.FaultRowsPending}},
		{[]string{workload.FaultLost}, []string{workload.FaultLost}},
		{[]string{workload.FaultRowXid}, []string{workload.FaultLost, workload.FaultRowXid}},
	} {
		d := n.devices[0]
		for _, code := range step.found {
			d.SetCondition(code, "")
		}
		n.TakeDriverFaults(d, "boot", 1)
		var got []string
		for _, f := range n.memory.Ladder[d.UUID].Faults {
			got = append(got, f.Code)
		}
		expect.Equal(t, fmt.Sprint("ladder after ", step.found), got, step.want)
	}
}

func TestAReleaseRestartsOnlyAGPUThatHasRefusedItsSettings(t *testing.T) {
	refuses := func(in *Input) {
		in.Outside.Refused = workload.Conditions{workload.NewCondition(workload.FaultPowerNotSet, "no")}
	}
	for name, c := range map[string]struct {
		n      *node
		faults []fault
		want   []string
	}{
		"a GPU that refused": {gpu(), []fault{refuses}, []string{"restart"}},
		"another GPU":        {gpu(), nil, nil},
		"an ASIC":            {asic(), []fault{refuses}, nil},
	} {
		c.n.play(10*time.Minute, c.faults...).order.Released++
		expect.Equal(t, name, c.n.play(tick, c.faults...).actions, c.want)
	}
}
