package preview

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnAccountInCapitalsKeepsItsSlotsUnlessPayoutsAreSigned(t *testing.T) {
	for user, want := range map[string][]bool{"me.1": {true, true}, "ME.1": {true, false}, "mee.1": {false, false}} {
		var d state.Device
		d.Slots = workload.JoinSlots([]workload.PoolSlot{{Pool: "pool:1", User: user}})
		var got []bool
		for _, yields := range []bool{true, false} {
			order := workload.MineOrder{Endpoints: []string{"stratum+tcp://pool:1"}, Wallet: "me"}
			order.Restraint = workload.Restraint{KeepsWorker: true, Yields: yields}
			_, keepsSlots := compareSlots(&d, &order)
			got = append(got, keepsSlots)
		}
		expect.Equal(t, user+" without and with signed payouts", got, want)
	}
}

func TestATakeoverReplacesOnlyTheSparesThatSluiceHasWritten(t *testing.T) {
	order := workload.MineOrder{Endpoints: []string{"stratum+tcp://pool:1"}, Wallet: "me", Restraint: workload.Restraint{KeepsWorker: true, Yields: true}}
	for _, written := range []bool{false, true} {
		var d state.Device
		d.Slots = workload.JoinSlots([]workload.PoolSlot{{Pool: "pool:1", User: "me.1"}, {Pool: "old:1", User: "me.1"}})
		d.SlotsWritten = written
		var after deviceOrder
		after.keepsPayee, after.keepsSlots = compareSlots(&d, &order)
		expect.Equal(t, fmt.Sprint("written: ", written), takesOverSpares(&deviceOrder{}, &after), written)
		before := deviceOrder{unmanaged: true}
		after.Order = Order{Use: workload.Use{Kind: workload.Mining}, Pool: "p"}
		after.process = order
		if written {
			expect.Equal(t, "what the machine notices", compareOrders(&before, &after), Difference{Kind: Restart, Setting: otherSpares("p")})
		}
		expect.Equal(t, "a machine that had an order", takesOverSpares(&deviceOrder{Order: Order{Pool: "p"}}, &after), false)
	}
}
