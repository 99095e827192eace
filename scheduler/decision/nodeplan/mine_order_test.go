package nodeplan

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMinersCommandIsResolvedUnlessItWasSigned(t *testing.T) {
	v := busyNodes(t)
	v.Policy.Miner("practice").Args, v.Policy.Profile("g1").Modes[0].Clocks.Core = []string{"{pool.password}"}, 1500
	order := func() *workload.MineOrder { return planFor(v, "n1").Assignments[0].Mine }
	expect.Equal(t, "clock", order().Clocks.Core, 1500)
	expect.Equal(t, "unsigned", order().Command, []string{"prog", "x"})
	v.Policy.Wallet("w").Miners = []string{"signed"}
	expect.Equal(t, "signed", order().Command, []string{"prog", "{pool.password}"})
	v.Policy.Pool("p").Wallet = "deleted"
	expect.Equal(t, "without a wallet", mineOrder(v.Policy, market.Option{Pool: "p", Coin: "KAS", Miner: "practice"}, state.Hold{}), nil)
}
