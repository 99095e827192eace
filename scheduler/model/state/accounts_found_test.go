package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestFoundAccountsCountEachMachineOnceAndTheMostUsedComeFirst(t *testing.T) {
	c := founded(t, payeePolicy{owner: "bolt", more: spareWallet}.documents()...)
	machine := func(slot int, users ...string) workload.Device {
		d := asicWith(users...)
		d.ID = workload.NewDeviceID("n1", slot)
		d.UUID = string(d.ID)
		d.Seat.MAC = fmt.Sprint("02:00:00:00:00:0", slot+1) // The first is bolt's.
		return d
	}
	lists := func(devices ...workload.Device) { boardCluster{c}.lists("n1", devices...) }
	lists(machine(0, "me.1"), machine(1, "me.1", "ME.2"), machine(2, "me.1"), machine(3, "old.1"), machine(4, "offline.1"))
	lists(machine(0, "me.1"), machine(1, "me.1", "ME.2"), machine(2, "me.1", "thief.1"), machine(3, "old.1"))
	expect.Equal(t, "the host's", c.s.FoundAccounts("", "Me", "ACME"), []FoundAccount{
		{Payee: Payee{Account: "me", Party: workload.PartyOwner}, Machines: 2, Elsewhere: 1},
		{Payee: Payee{Account: "old", Party: workload.PartyUnlisted}, Machines: 1, Unclaimed: true},
		{Payee: Payee{Account: "thief", Party: workload.PartyStranger}, Machines: 1, Appeared: true},
		{Payee: Payee{Account: "ACME", Party: workload.PartyCustomer}},
	})
	expect.Equal(t, "bolt's", c.s.FoundAccounts("bolt"), []FoundAccount{{Payee: Payee{Account: "me", Party: workload.PartyHost}, Machines: 1, Elsewhere: 2}})
	expect.Equal(t, "unassigned", c.s.UnassignedAccounts(), []string{"b"})
	expect.Equal(t, "unchecked: bolt's, the host's", []bool{c.s.Devices.Ref("n1/0").IsUnchecked(), c.s.Devices.Ref("n1/1").IsUnchecked()}, []bool{true, false})
}
