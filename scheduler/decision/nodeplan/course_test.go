package nodeplan

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

func TestAnUpgradedClusterKeepsOldBehavioursForOldKindsOfJobs(t *testing.T) {
	for name, c := range map[string]struct {
		spec   workload.Spec
		kept   []legacy.Behaviour
		ending int
	}{
		"a command":     {workload.Spec{}, legacy.OnNodes, 0},
		"a script":      {workload.Spec{Run: workload.Run{Script: "x"}}, append(slices.Clone(legacy.OnNodes), legacy.PipInHome), 1},
		"uploaded code": {workload.Spec{Run: workload.Run{Code: "x"}}, nil, 0},
		"a replica":     {workload.Spec{Replica: &workload.Replica{}}, nil, 1},
	} {
		v := busyNodes(t)
		j := v.Jobs.Ref(1)
		v.Upgrade.From, j.Spec = state.Version10, c.spec
		expect.Equal(t, name, planFor(v, "n2").Assignments[0].Train.Legacy, c.kept)
		j.Phase, v.Devices.Ref("n2/0").Leaving = workload.Cancelled, 1
		expect.Equal(t, name+": ending after a cancel", len(planFor(v, "n2").Ending), c.ending)
	}
}

func TestPipStaysInTheHomeOfAnUpgradedClustersContainers(t *testing.T) {
	for name, c := range map[string]struct {
		from         int
		folder, want bool
	}{
		"a new cluster":      {0, true, false},
		"from Preview 8":     {state.Version16, true, true},
		"a home that is new": {state.Version16, false, false},
	} {
		v := busyNodes(t)
		v.Upgrade.From = c.from
		j := v.Jobs.Ref(1)
		j.Folder = c.folder
		j.Spec.Run.Image = "a"
		expect.Equal(t, name, planFor(v, "n2").Assignments[0].Train.Keeps(legacy.PipInHome), c.want)
	}
}

func TestAJobsOrderCarriesItsFolderAndPowerCap(t *testing.T) {
	v := busyNodes(t)
	j := v.Jobs.Ref(1)
	j.Folder, j.FolderNodes, v.Devices.Ref("n2/0").Work.PowerCap = true, []workload.NodeID{"n1"}, 250
	order := func() *workload.TrainOrder { return planFor(v, "n2").Assignments[0].Train }
	expect.Equal(t, "folder from", order().FolderFrom, j.FolderNodes)
	expect.Equal(t, "the mean of 250 W and 300 W", order().Watts, 275)
	expect.Equal(t, "each device's limit", order().DeviceCaps, map[workload.DeviceID]int64{"n2/0": 250, "n2/1": 0})
	v.Devices.Ref("n2/1").Work.PowerCap = 250
	expect.Equal(t, "watts", order().Watts, 250)
	expect.Equal(t, "a command has no ranks", order().NoRanks, false)
	j.Spec.Run.Code = "x"
	expect.Equal(t, "uploaded code has none", order().NoRanks, true)
	v.Founded = state.Version12
	expect.Equal(t, "the same in an older cluster", order().NoRanks, false)
}

// An agent that knows no limits by device applies the order's one limit to all of them.
func TestAJobWithDifferentPowerLimitsHasTheLowestAsItsOwn(t *testing.T) {
	for name, c := range map[string]struct {
		first, second, lowest int64
		mean                  workload.BoardWatts
	}{
		"the first is lower":      {200, 251, 200, 226},
		"the second is lower":     {251, 200, 200, 226},
		"the first has no limit":  {0, 200, 200, 250},
		"the second has no limit": {200, 0, 200, 250},
	} {
		v := busyNodes(t)
		v.Devices.Ref("n2/0").Work.PowerCap = c.first
		v.Devices.Ref("n2/1").Work.PowerCap = c.second
		for _, id := range []workload.DeviceID{"n2/0", "n2/1"} {
			order := OrderOf(v, v.Devices.Ref(id)).Train
			expect.Equal(t, name+": the limit", order.PowerCap, c.lowest)
			expect.Equal(t, name+": the draw", order.Watts, c.mean)
			expect.Equal(t, name+": each device's limit", order.DeviceCaps, map[workload.DeviceID]int64{"n2/0": c.first, "n2/1": c.second})
		}
	}
}

func TestOnlyAnAttemptsOwnDevicesGiveItLimitsByDevice(t *testing.T) {
	for name, change := range map[string]func(*state.Device){
		"the same limit":  func(d *state.Device) { d.Work.PowerCap = 250 },
		"another job":     func(d *state.Device) { d.Assigned.Job++ },
		"another attempt": func(d *state.Device) { d.Epoch++ },
	} {
		v := busyNodes(t)
		v.Devices.Ref("n2/0").Work.PowerCap = 250
		v.Devices.Ref("n2/1").Work.PowerCap = 200
		change(v.Devices.Ref("n2/1"))
		order := OrderOf(v, v.Devices.Ref("n2/0")).Train
		expect.Equal(t, name+": the limit", order.PowerCap, 250)
		expect.Equal(t, name+": each device's limit", order.DeviceCaps, nil)
	}
}
