package control_test

import (
	"testing"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/minertest"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAMachineThatRefusesToShowItsMACGetsOnlyASleep(t *testing.T) {
	t.Parallel()
	for _, status := range []int{400, 401, 403} {
		minertest.OnBench(t, parse.Antminer, false, func(b *minertest.Bench) {
			b.Plug(minertest.FirstAddr, withWeb{b.Model, "get_system_info.cgi", status, ""})
			err := b.Miner().Send(b.Ctx, control.Order{Pools: minertest.OurPools})
			expect.Equal(b.T, "whether the pools fail, and the orders", []any{err != nil, len(b.Model.Ordered())}, []any{true, 0})
			expect.Equal(b.T, "the error of a sleep", b.Miner().Send(b.Ctx, control.Sleep()), nil)
		})
	}
}
