package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyADeviceThatAnOrderReachesMayTryALogin(t *testing.T) {
	for name, tc := range map[string]struct {
		edit func(*state.View, *state.Device)
		want bool
	}{
		"a miner":         {func(*state.View, *state.Device) {}, true},
		"a broken one":    {func(_ *state.View, d *state.Device) { d.Health = workload.Failing }, false},
		"an offline node": {func(v *state.View, _ *state.Device) { v.Nodes.Ref("n").Silent = true }, false},
		"other pools":     {func(_ *state.View, d *state.Device) { d.SetCondition(workload.FaultContested, "") }, false},
	} {
		v := miningView(t, 1)
		d := v.Devices.Ref("n/0")
		tc.edit(v, d)
		expect.Equal(t, name, (&trial{view: v}).mayTry(d), tc.want)
	}
}
