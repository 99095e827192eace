package state

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestADevicesAbilitiesFollowItsHardwareAndOwner(t *testing.T) {
	c := clusterWithASIC(t, payeePolicy{owner: "bolt"}, "bolt.1")
	abilities := c.s.View().Abilities(c.s.Policy)
	expect.Equal(t, "a GPU", abilities.Of(c.s.Devices.Ref("a/0")), targetspec.Device{GPU: true, TakesJobs: true})
	expect.Equal(t, "a hosted ASIC", abilities.Of(c.s.Devices.Ref("n1/0")), targetspec.Device{Hosted: true})

	abilities = c.s.View().Abilities(miningPolicy(t))
	for _, id := range []workload.DeviceID{"a/0", "a/1"} {
		expect.Equal(t, "the coins of "+string(id), abilities.Of(c.s.Devices.Ref(id)).Coins, []workload.CoinName{"KAS"})
	}
}
