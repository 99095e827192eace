package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestASICsGetTimeToRestart(t *testing.T) {
	for name, terse := range map[string]bool{"they report no pool": false, "they report no hashrate": true} {
		t.Run(name, func(t *testing.T) {
			f := newFarm(t, 0, "---\n{kind: Miner, name: steer, algorithms: [sha256d], devices: [netminer], args: [steer]}\n")
			node := state.NodeRegistered{Node: "n1", Site: "north", Boot: "b", Instance: "i"}
			for slot := range 2 {
				id := workload.NewDeviceID(node.Node, slot)
				node.Devices = append(node.Devices, workload.Device{ID: id, UUID: string(id), Kind: workload.ASIC, Model: "a1", Driver: "netminer", Health: workload.Healthy})
			}
			f.do(state.Command{Node: &node})
			f.run(20*time.Second, nil) // These samples still show the former pool's work.

			f.terse = terse
			f.mute["btc"] = true
			f.keeps("2 btc/steer", 200*time.Second)
			f.avoidsNothing()

			f.reaches("2 rests", 3*time.Minute) // The pool really gives no work.
		})
	}
}
