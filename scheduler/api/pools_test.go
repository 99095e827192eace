package api

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMachineWithItsOwnPoolsMinesForAPoolOnlyIfASlotHasItsLogin(t *testing.T) {
	v := state.New()
	v.Policy = config.NewSet(config.Document{Kind: config.KindWallet, Name: "w", Wallet: &config.Wallet{Address: "me"}},
		config.Document{Kind: config.KindPool, Name: "p", Pool: &config.Pool{Wallet: "w", Endpoints: []string{"stratum+tcp://p.example:1"}}})
	for name, tc := range map[string]struct {
		user        string
		keeps, want bool
	}{"its account": {"me.1", true, true}, "another account": {"other.1", true, false}, "Sluice sets its pools": {"other.1", false, true}} {
		d := state.Device{Payees: &state.Payees{Protected: tc.keeps}}
		d.Kind = workload.ASIC
		d.Driver = workload.DriverNetMiner
		d.Slots = workload.JoinSlots([]workload.PoolSlot{{Pool: "p.example:1", User: tc.user}})
		expect.Equal(t, name, minesFor(v, &d, "p"), tc.want)
	}
}
