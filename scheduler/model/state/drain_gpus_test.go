package state

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestAnUpdateMustMendTheFabric(t *testing.T) {
	for version, want := range map[int][]workload.DeviceID{Version11: nil, Version12: {"n1/0"}} {
		c := newCluster(t)
		c.do(Command{Raise: &SchemaRaised{To: version}})
		c.register("n1", 2)
		for id, code := range map[workload.DeviceID]string{"n1/0": workload.FaultFabric, "n1/1": "lost"} {
			d := c.s.Devices.At(id)
			d.Health, d.Code = workload.Failing, code
			c.s.put(d)
		}
		c.do(Command{Drain: &NodesDrained{Nodes: []workload.NodeID{"n1"}, DrainTerms: DrainTerms{Update: true}}})
		if got := c.s.Nodes.At("n1").Drain.GPUs; !slices.Equal(got, want) {
			t.Errorf("version %d: got the GPUs %v to test, want %v", version, got, want)
		}
	}
}
