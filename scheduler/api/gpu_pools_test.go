package api

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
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
