package doctor

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestDoctorNamesEachGapBetweenTenants(t *testing.T) {
	const apart = "own accounts, pid namespace, mount namespace, tenant network"
	for _, c := range []struct {
		second, node string // the second tenant's settings, and the node's isolation
		unbound      bool
		want         string
	}{
		{"mounts: [none]", apart, false, "ok: 2 tenants are isolated from each other"},
		{"mounts: [none]", apart, true, "warn: tokens have permissions even without a RoleBinding"},
		{"mounts: [none]\nisolation: open", apart, false, "warn: jobs run without isolation or as root: b"},
		{"", apart, false, "warn: containers may mount every folder that their account can reach: b"},
		{"mounts: [none]", "own accounts, pid namespace, mount namespace; not: tenant network", false, "warn: nodes cannot keep tenants apart: n1 (no tenant network)"},
	} {
		got := Checkup{&sluicev1.Checkup{}}
		got.checkTenants(&sluicev1.ListPoliciesResponse{BindingsRequired: !c.unbound, Policies: []*sluicev1.Policy{
			{Kind: "Tenant", Name: "a", Yaml: "kind: Tenant\nname: a\nmounts: [none]\n"},
			{Kind: "Tenant", Name: "b", Yaml: "kind: Tenant\nname: b\n" + c.second + "\n"},
		}}, []*sluicev1.Node{{Id: "n1", Drivers: []*sluicev1.NodeDriver{{Driver: device.IsolationDriver, Text: c.node}}}})
		var said []string
		for _, f := range got.Findings {
			said = append(said, f.GetVerdict()+": "+f.GetText())
		}
		if strings.Join(said, "\n") != c.want {
			t.Errorf("doctor says %q, want %q", said, c.want)
		}
	}
}
