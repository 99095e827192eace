package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestACheckpointLeavesADrainedNode(t *testing.T) {
	for name, tt := range map[string]struct {
		path                  string
		reboot, silent, moves bool
	}{
		"the node answers":   {path: "model.pt", moves: true},
		"the node is silent": {path: "model.pt", silent: true},
		"the node reboots":   {path: "model.pt", reboot: true},
		"no reported path":   {},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.node("n1", "north", "g1", 1)
			id := w.submit("train", 1, "1", ckpt("ck/{job}"))
			w.run()
			w.node("n2", "north", "g1", 1)
			w.pass(time.Minute)
			w.report(state.WorkloadEvent{Kind: state.EventExited, Device: "n1/0", Epoch: w.s.Devices.At("n1/0").Epoch, Job: id, Attempt: 1, Code: 3,
				Told: &state.Told{Save: &state.Save{Step: 9, Path: tt.path}}})
			first := []workload.NodeID{"n1"}
			w.do(state.Command{Drain: &state.NodesDrained{Nodes: first, DrainTerms: state.DrainTerms{Reboot: tt.reboot}}})
			if tt.silent {
				w.do(state.Command{Silent: &state.NodesSilent{Nodes: first}})
			}
			w.pass(11 * time.Minute)
			w.run()
			if tt.moves {
				w.wantJob(id, workload.Active, workload.CodeJob)
			} else {
				w.wantJob(id, workload.Queued, workload.CodeDataLocal)
			}
		})
	}
}
