package incident

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheFaultThatTakesMostOfTheHashrateBearsTheLoss(t *testing.T) {
	for bearer, other := range map[string]string{workload.FaultFan: workload.FaultBoard, workload.FaultBoard: workload.FaultPoolsNotSet} {
		f := world(t)
		edit(f, parked, 0)
		reports(f, workload.NewCondition(other, ""), workload.NewCondition(bearer, ""))
		costs := map[string]workload.Rate{}
		for _, i := range List(withSuspects(f)) {
			costs[i.Summary] = i.Cost
		}
		expect.Equal(t, "costs", costs, map[string]workload.Rate{workload.RuleOf(bearer).Summary: 500, workload.RuleOf(other).Summary: 0})
	}
}

func TestAWeakDeviceLosesNothingWhileAHealthyOneWouldDeliverNothing(t *testing.T) {
	for _, tc := range []struct {
		code    string
		verdict workload.Verdict
		want    workload.Rate
	}{
		{workload.FaultBoard, workload.VerdictStarting, 0}, {workload.FaultBoard, workload.VerdictNoPool, 0},
		{workload.FaultBoard, workload.VerdictNothing, 500}, {workload.FaultFan, workload.VerdictStarting, 500},
	} {
		f := world(t)
		edit(f, parked, 0)
		sampling(&f, workload.Sample{Verdict: tc.verdict})
		reports(f, workload.NewCondition(tc.code, ""))
		expect.Equal(t, fmt.Sprint(tc.code, ", ", tc.verdict), onlyIncident(t, f).Cost, tc.want)
	}
}
