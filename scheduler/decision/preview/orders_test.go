package preview

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAnAwakeASICWorksUnmanaged(t *testing.T) {
	for name, tc := range map[string]struct {
		kind         workload.DeviceKind
		asleep, want bool
	}{"awake": {workload.ASIC, false, true}, "asleep": {workload.ASIC, true, false}, "a GPU": {workload.GPU, false, false}} {
		v := newCluster(t, "a").View()
		d := v.Devices.At("a/0")
		d.Kind = tc.kind
		d.Intended = state.IntentWatched
		if tc.asleep {
			d.SetCondition(workload.FaultAsleep, "")
		}
		expect.Equal(t, name, orderOf(v, &d).unmanaged, tc.want)
	}
}
