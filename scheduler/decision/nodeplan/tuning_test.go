package nodeplan

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAHostedMachineGetsOnlyTheSettingsOfItsFirstModes(t *testing.T) {
	const profile = `{kind: DeviceProfile, model: tuned, idle: 20W, modes: [{algorithm: kheavyhash, hashrate: 1 GH/s, power: 200W, powerCap: 210W, fan: 60%},
  {algorithm: kheavyhash, hashrate: 1 MH/s, power: 100W, powerCap: 110W}, {algorithm: kawpow, hashrate: 1 MH/s, power: 100W}]}`
	for name, tc := range map[string]struct {
		device workload.Device
		want   map[string]Tuning
	}{
		"a GPU":      {workload.Device{Kind: workload.GPU, Model: "tuned"}, map[string]Tuning{"kheavyhash": {PowerCap: 210, Fan: 60}}},
		"an ASIC":    {workload.Device{Kind: workload.ASIC, Model: "tuned"}, map[string]Tuning{"kheavyhash": {PowerCap: 210}}},
		"no profile": {workload.Device{Kind: workload.GPU, Model: "other"}, nil},
	} {
		v := busyNodes(t, profile)
		d := v.Devices.Ref("n1/0")
		d.Kind = tc.device.Kind
		d.Model = tc.device.Model
		expect.Equal(t, name, HostedTuning(v.Rate(v.Policy, d)), tc.want)
		if name == "a GPU" {
			expect.Equal(t, "the fan in its order", planFor(v, "n1").Assignments[0].Mine.Fan, 60)
		}
	}
}
