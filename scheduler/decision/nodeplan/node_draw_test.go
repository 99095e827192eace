package nodeplan

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestANodeAloneLeavesRoomForItsOwnDraw(t *testing.T) {
	o := newOrdering(t, call)
	var p state.Plan
	for _, id := range o.s.DeviceIDs() {
		d := o.s.Devices.At(id)
		d.NodeDraw = workload.NodeDraw{Idle: 55, Busy: 155}
		o.do(state.Command{Devices: &state.DevicesChanged{Node: d.Node, Devices: []workload.Device{d.Device}}})
		p.Moves = append(p.Moves, state.Move{Device: id, Epoch: d.Epoch, Use: workload.Use{Kind: workload.Mining, Option: "KAS"}, Work: state.Work{Watts: 300}})
	}
	p.Basis = o.s.Index
	o.do(state.Command{Plan: &p})
	// The idle GPUs and nodes leave 600 W of the cap, and mining adds up to 1600 W. A node's boards draw 400 W.
	if caps := o.plan("n1").Caps; len(caps) == 0 || caps[0].Watts != 150 {
		t.Errorf("got the caps %+v, want 150 W", caps)
	}
}
