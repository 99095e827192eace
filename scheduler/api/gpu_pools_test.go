package api

import (
	"context"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// withASICs adds ASICs on the network with one pool each. red owns the first, and the host the others.
func withASICs(t *testing.T, users ...string) *neighbours {
	n := newHost(t)
	node := &state.NodeRegistered{Node: "rig", Site: "hall-1", Boot: "b1", Instance: "i1"}
	for slot, user := range users {
		id := workload.NewDeviceID("rig", slot)
		node.Devices = append(node.Devices, workload.Device{ID: id, UUID: string(id), Kind: workload.ASIC, Model: "S21",
			Driver: workload.DriverNetMiner, Health: workload.Healthy, Seat: workload.Seat{MAC: "02:00:00:00:01:0" + string(id[4:])},
			Slots: workload.JoinSlots([]workload.PoolSlot{{Pool: "b.example:1", User: user}})})
		n.samples[id] = workload.Sample{At: workload.InstantOf(time.Now()), Hashrate: 200e15, Pool: "b.example:1"}
	}
	n.must(state.Command{Node: node})
	n.apply("{kind: Wallet, name: second, coin: KAS, address: second}")
	n.apply("{kind: Pool, name: second, coin: KAS, endpoints: ['stratum+tcp://b.example:1'], scheme: PPS, wallet: second, priority: 2}")
	n.apply("{kind: Tenant, name: blue, machines: [{macs: ['02:00:00:00:00:01']}]}")
	n.apply("{kind: Tenant, name: red, machines: [{macs: ['02:00:00:00:01:00']}], " + redPrices + "}")
	return n
}

func TestStaffAndOwnerSeeAMachinesAccount(t *testing.T) {
	n := withASICs(t, "second.r1s1", "other.r1s2")
	n.advance(time.Hour) // Sluice gets some time to correct an account by itself.
	n.answers("vera", "GET /api/v1/gpus?node=rig", `"account":"second","worker":"r1s1"`, `"party":"host"`, `"party":"unlisted"`,
		"wrong account: second")
	n.answers("vito", "GET /api/v1/gpus?node=rig", `"account":"second","worker":"r1s1"`, `"party":"host"`, "!other")
	n.answers("bob", "GET /api/v1/gpus?node=rig", "rig/1", "!second", "!other", "!b.example")
	n.answers("vera", "GET /api/v1/explain/gpus/rig/0", "which is the host's and not its owner's")
}

func TestOnlyTheHostLearnsOfAccountsThatAreRightForEveryOwner(t *testing.T) {
	f, op := hallOfAccounts(t, "acme.1", "stranger.1")
	f.apply("{kind: Wallet, name: unused, coin: KAS, address: stranger}")
	f.register("z01") // The last devices have no pools.
	customer := identity.WithCaller(t.Context(), identity.Caller{Name: "cleo", Tenants: []workload.TenantName{"acme"}})
	for who, want := range map[context.Context][]string{as(t, "ann", identity.Admin): {"stranger"}, customer: nil} {
		m, err := op.ListGpus(who, &sluicev1.ListGpusRequest{})
		expect.NoError(t, err)
		expect.Equal(t, "accounts", m.GetUnassignedAccounts(), want)
	}
}

func TestOnlyTheSlotAtWhichAMachineWorksIsActive(t *testing.T) {
	f, _ := hallOfAccounts(t, "acme.1", "me.1")
	f.describe("hall/1", func(d *workload.Device) {
		d.Slots = workload.JoinSlots([]workload.PoolSlot{{Pool: "a.example:1", User: "me.1"}, {Pool: "b.example:1", User: "me.1"}})
	})
	g := &sluicev1.Gpu{Pool: "b.example:1"}
	addPools(g, f.View().Devices.Ref("hall/1"))
	expect.Equal(t, "active", []bool{g.Pools[0].GetActive(), g.Pools[1].GetActive()}, []bool{false, true})
}
