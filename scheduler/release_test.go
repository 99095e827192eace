package scheduler

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// Of the calls to the servers themselves this is the only one about what is a site's: the
// others go by role alone.
func TestWhoReleasesWhoseDevice(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s := g.start("s1")
	wait.Until(g.t, "s1 leads", s.leads)
	node := &state.NodeRegistered{Node: "n1", Site: "north", Boot: "b", Instance: "i", Sim: true,
		Devices: []workload.Device{{ID: "n1/0", UUID: "sim", Kind: workload.GPU, Model: "toy", Sim: true, Health: workload.InQuarantine, Code: "XID_79"}}}
	if _, _, err := s.Propose(t.Context(), state.Command{Actor: "node/n1", Node: node}); err != nil {
		t.Fatal(err)
	}
	bindings, err := config.Parse("b.yaml", []byte("{kind: RoleBinding, name: n, role: operator, subjects: [ann], scope: {site: north}}\n---\n{kind: RoleBinding, name: s, role: operator, subjects: [bob], scope: {site: south}}"))
	if err != nil {
		t.Fatal(err)
	}
	policy := config.NewSet(bindings...)
	for name, want := range map[string]workload.Kind{"ann": 0, "bob": workload.Denied, "eve": 0} { // who is bound nowhere operates all
		caller := identity.RightsOf(identity.Caller{Name: name, Roles: []identity.Role{identity.Operator}, TokenID: "t"}, config.Rules{Set: policy}).Caller
		if err := identity.Authorize("/sluice.v1.Cluster/ReleaseDevice", caller); err != nil {
			t.Errorf("%s may not ask at all: %v", name, err)
		}
		_, err := s.admin.ReleaseDevice(identity.WithCaller(t.Context(), caller), &sluicev1.ReleaseDeviceRequest{Device: "n1/0", Because: "new fan"})
		if denied := workload.KindOf(wire.FromStatus(err)) == workload.Denied; denied != (want == workload.Denied) {
			t.Errorf("%s releases a device of north: %v", name, err)
		}
	}
}
