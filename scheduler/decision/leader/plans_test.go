package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAPlanIsOutdatedWhenOtherWorkTakesItsShareOfACap(t *testing.T) {
	v := miningView(t, 2, `{kind: Calendar, name: call, site: north, reduce: {to: 300W}, window: {hours: "14:00-15:00"}}`)
	draw := func(watts int64) { v.Devices.Ref("n/0").Work.Watts = watts }
	var plans Plans
	nodes := []workload.NodeID{"a", "b", "c", "d", "n"}
	for _, id := range nodes[:4] {
		v.Nodes.Put(id, state.Node{ID: id, Site: "north"})
	}
	draw(400)
	for _, id := range append(nodes, "deleted") {
		plans.Plan(v, "c", id, at(0))
	}
	v.Plan.ID++
	expect.Equal(t, "with the same draw", plans.Outdated(v, at(sharesEvery)), nil)
	expect.Equal(t, "nodes on record", [2]int{len(plans.shares), len(plans.rooms)}, [2]int{5, 5})
	draw(800)
	v.Plan.ID++
	expect.Equal(t, "right after a check", plans.Outdated(v, at(2*sharesEvery-1)), nil)
	expect.Equal(t, "with more draw", plans.Outdated(v, at(2*sharesEvery)), nodes)
	expect.Equal(t, "without a new round", plans.Outdated(v, at(time.Minute)), nil)
	draw(100)
	expect.Equal(t, "the caps of a later plan", plans.Plan(v, "c", "n", at(time.Minute)).Caps, nil)
}

func TestAServiceOutdatesAPlanWithoutARound(t *testing.T) {
	v := guestOn(4)
	var plans Plans
	plans.Plan(v, "c", "n1", at(0))
	svc := state.Service{Spec: slurmService}
	svc.Spec.Job.Checkpoint.Grace = time.Second
	v.Services = map[workload.ServiceID]state.Service{svc.Spec.ID(): svc}
	expect.Equal(t, "a new service", plans.Outdated(v, at(time.Minute)), []workload.NodeID{"n1"})
	plans.Plan(v, "c", "n1", at(time.Minute))
	expect.Equal(t, "once the node knows", plans.Outdated(v, at(2*time.Minute)), nil)
	v.Services = nil
	expect.Equal(t, "the last service has gone", plans.Outdated(v, at(3*time.Minute)), []workload.NodeID{"n1"})
}
