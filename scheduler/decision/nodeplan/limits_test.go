package nodeplan

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnOrderKeepsToItsTenantsLimits(t *testing.T) {
	docs, err := config.Parse("tenants.yaml", []byte("{kind: Tenant, name: red, limits: {disk: 9GiB, memory: 2GiB per GPU}}\n---\n{kind: Tenant, name: blue}"))
	if err != nil {
		t.Fatal(err)
	}
	const gib = 1 << 30
	for name, c := range map[string]struct {
		founded       int
		tenant        workload.TenantName
		asked, memory int64
		disk          workload.DiskLimit
	}{
		"the defaults":         {state.Version12, "blue", 9 * gib, 9 * gib, workload.DiskLimit{Part: workload.One / 2, KeepReserve: true}},
		"an upgraded cluster":  {state.Version11, "blue", 0, 0, workload.DiskLimit{}},
		"no memory is named":   {state.Version11, "red", 0, 4 * gib, workload.DiskLimit{Bytes: 9 * gib}},
		"less memory is named": {state.Version11, "red", 3 * gib, 3 * gib, workload.DiskLimit{Bytes: 9 * gib}},
		"more memory is named": {state.Version12, "red", 5 * gib, 4 * gib, workload.DiskLimit{Bytes: 9 * gib, KeepReserve: true}},
	} {
		s := state.New()
		s.Founded, s.Policy = c.founded, config.NewSet(docs...)
		order := workload.TrainOrder{Devices: []workload.DeviceID{"n1/0", "n1/1", "n2/0"}}
		order.Spec.Tenant, order.Spec.Run.Memory.Amount = c.tenant, c.asked
		applyLimits(s.View(), &order, "n1")
		if memory := order.Spec.Run.Memory.On(2); memory != c.memory || order.Disk != c.disk {
			t.Errorf("%s: got %d bytes of memory and the disk limit %+v, want %d and %+v", name, memory, order.Disk, c.memory, c.disk)
		}
	}
}

func TestALimitOnProcessorsBindsJobsButNoGuest(t *testing.T) {
	v := busyNodes(t, `{kind: Tenant, name: red, limits: {cpus: 2}}`)
	spec := &v.Jobs.Ref(1).Spec
	spec.Run.Memory.Amount = 1 << 30
	run := planFor(v, "n2").Assignments[0].Train.Spec.Run
	expect.Equal(t, "a job's processors", run.CPUs, v.Rules().WrittenLimits("red").CPUs)
	expect.Equal(t, "its memory", run.Memory, spec.Run.Memory)
	spec.Replica = &workload.Replica{Lend: &workload.Lend{}}
	expect.Equal(t, "a guest's processors", planFor(v, "n2").Assignments[0].Train.Spec.Run.CPUs, workload.HostShare{})
}
