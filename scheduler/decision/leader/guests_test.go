package leader

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestPackingCountsWholeNodes(t *testing.T) {
	type requests = []workload.GuestRequest
	for name, c := range map[string]struct {
		free    []int
		waiting requests
		want    int
	}{
		"nothing":                      {nil, nil, 0},
		"small pods share a node":      {nil, requests{{GPUs: 1, Nodes: 1}, {GPUs: 7, Nodes: 1}}, 1},
		"a lent node has room":         {[]int{3}, requests{{GPUs: 3, Nodes: 1}}, 1},
		"two half nodes hold no whole": {[]int{4, 4}, requests{{GPUs: 6, Nodes: 1}}, 3},
		"ranks need different nodes":   {nil, requests{{GPUs: 1, Nodes: 3}}, 3},
		"a job wider than the maximum": {nil, requests{{GPUs: 8, Nodes: 5}}, 0},
	} {
		if got := len(pack(c.free, c.waiting, 8, 4)); got != c.want {
			t.Errorf("%s: got %d nodes, want %d", name, got, c.want)
		}
	}
}

func TestGuestDemandJoinsTheNodesReports(t *testing.T) {
	s := state.New()
	for _, node := range []workload.NodeID{"n1", "n2"} {
		reg := &state.NodeRegistered{Node: node, Site: "s", Boot: "b", Instance: "i", Drivers: []workload.DriverStatus{{Driver: "slurm", State: workload.DriverOK}}}
		for slot := range 2 {
			id := workload.NewDeviceID(node, slot)
			reg.Devices = append(reg.Devices, workload.Device{ID: id, UUID: string(id), Kind: workload.GPU, Model: "g", Health: workload.Healthy})
		}
		s.Apply(s.Index+1, state.Command{At: 1, Wall: 1, Node: reg})
	}
	spec := workload.ServiceSpec{Job: workload.Spec{Name: "guest", Gang: workload.Gang{GPUs: 2}}, Replicas: workload.Scaling{Max: 4}, Lend: &workload.Lend{To: workload.GuestSlurm}}
	waits := func(ids ...string) (r workload.GuestReport) {
		for _, id := range ids {
			r.Waiting = append(r.Waiting, workload.GuestRequest{ID: id, GPUs: 2, Nodes: 1})
		}
		return r
	}
	const unknown = -1
	for name, c := range map[string]struct {
		n1, n2 workload.GuestReport
		want   int64
	}{
		"both see one job":        {waits("a"), waits("a"), 2},
		"each has its own":        {waits("a"), waits("b"), 4},
		"it has started since":    {waits("a"), workload.GuestReport{Running: []string{"a"}}, 0},
		"one cannot read":         {waits("a"), workload.GuestReport{Error: "no answer"}, 2},
		"neither can read either": {workload.GuestReport{Error: "no answer"}, workload.GuestReport{Error: "no answer"}, unknown},
	} {
		got, err := GuestDemand(s.View(), spec, func(id workload.NodeID) (workload.GuestReport, bool) {
			return map[workload.NodeID]workload.GuestReport{"n1": c.n1, "n2": c.n2}[id], true
		})
		if workload.KindOf(err) == workload.Unavailable {
			got = unknown
		}
		if got != c.want {
			t.Errorf("%s: got %d GPUs (%v), want %d", name, got, err, c.want)
		}
	}
}
