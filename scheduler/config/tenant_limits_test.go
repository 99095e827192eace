package config

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

const (
	redTenant  = "kind: Tenant\nname: red\n"
	twoTenants = "kind: Tenant\nname: blue\n---\n" + redTenant
)

func policyOf(t *testing.T, text string, isNew bool) *Set {
	t.Helper()
	docs, err := Parse("tenants.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if isNew {
		return NewSet(docs...).LimitingTenants().HoldingPrices().RequiringBindings()
	}
	return NewSet(docs...)
}

func TestWhichLimitsAreInForce(t *testing.T) {
	const enforced, off = "kind: Cluster\nname: default\ntenantLimits: enforced\n---\n", "kind: Cluster\nname: default\ntenantLimits: off\n---\n"
	const written = "limits: {waitingJobs: 7, disk: 1KiB, memory: 1GiB per GPU}\n"
	for _, c := range []struct {
		name, policy string
		isNew        bool
		waiting      int
		disk, memory int64
	}{
		{"a new cluster", twoTenants, true, 25_000, 500, 200},
		{"a new cluster with one team", "kind: Tenant\nname: default\n---\n" + redTenant, true, 0, 0, 0},
		{"a new cluster, switched off", off + twoTenants, true, 0, 0, 0},
		{"an upgraded cluster", twoTenants, false, 0, 0, 0},
		{"an upgraded cluster, switched on", enforced + twoTenants, false, 25_000, 500, 200},
		{"written keys, switched off", off + redTenant + written, true, 7, 1 << 10, 2 << 30},
		{"written keys, switched on", twoTenants + written, true, 7, 1 << 10, 2 << 30},
	} {
		set := policyOf(t, c.policy, c.isNew)
		waiting, disk, memory := set.LimitsOf("red").WaitingJobs, set.DiskOf("red").On(1000), set.MemoryOf("red", 2, 8, 800)
		if waiting != c.waiting || disk != c.disk || memory != c.memory {
			t.Errorf("%s: got %d waiting jobs, disk %d, memory %d; want %d, %d, %d", c.name, waiting, disk, memory, c.waiting, c.disk, c.memory)
		}
	}
	if got := policyOf(t, twoTenants, false).DiskOf("red"); got != (workload.DiskLimit{}) {
		t.Errorf("an upgraded cluster: got the disk limit %+v, want none", got)
	}
}
