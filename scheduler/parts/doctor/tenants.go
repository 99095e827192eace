package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// isolationDriver is the driver name under which an agent reports how it isolates workloads.
const isolationDriver = "isolation"

const tenantsDocPath = "docs/admin/tenants.md"

// checkTenants checks the settings that keep tenants apart, in a cluster that has several.
func (c Checkup) checkTenants(docs *sluicev1.ListPoliciesResponse, nodes []*sluicev1.Node) {
	var all []config.Document
	for _, p := range docs.GetPolicies() {
		parsed, _ := config.Parse(PolicyKey(p), []byte(p.GetYaml())) // A newer program may have written it.
		all = append(all, parsed...)
	}
	set, before := config.NewSet(all...), len(c.Findings)
	c.checkMinerSignatures(set)
	tenants := slices.Collect(set.OfKind(config.KindTenant))
	if len(tenants) < 2 {
		return
	}
	if !docs.GetBindingsRequired() {
		c.Advise("tenants", "give every person a RoleBinding, then set bindings: required in the Cluster document; "+tenantsDocPath, "tokens have permissions even without a RoleBinding")
	}
	var open, unlisted []string
	for _, d := range tenants {
		if d.Tenant.Isolation == workload.ProfileOpen || slices.ContainsFunc(d.Tenant.Users, func(u config.User) bool { return u.Root }) {
			open = append(open, d.Name)
		}
		if len(d.Tenant.Mounts) == 0 {
			unlisted = append(unlisted, d.Name)
		}
	}
	for _, f := range []struct {
		names      []string
		text, next string
	}{
		{open, "jobs run without isolation or as root", "take isolation: open and root: true out of the Tenant"},
		{unlisted, "containers may mount every folder that their account can reach", "list the folders under mounts of the Tenant, or write mounts: [none]"},
		{describeSharedAccounts(tenants), "tenants share a Linux account on the nodes", "give each tenant its own users, or rename a tenant"},
		{poorlyIsolatedNodes(nodes), "nodes cannot keep tenants apart", "run this version of the agent as root, with cgroups of version 2, on Linux 5.10 or later"},
	} {
		if len(f.names) > 0 {
			c.Advise("tenants", f.next+"; "+tenantsDocPath, "%s: %s", f.text, display.FirstFew(f.names))
		}
	}
	if len(c.Findings) == before {
		c.OK("tenants", "%d tenants are isolated from each other", len(tenants))
	}
}

// checkMinerSignatures warns of signed wallets whose signature does not include the command lines of their miners.
func (c Checkup) checkMinerSignatures(set *config.Set) {
	var wallets []string
	for d := range set.OfKind(config.KindWallet) {
		if d.Wallet.Signature != "" && len(d.Wallet.Miners) == 0 && len(set.MinersOf(d.Wallet)) > 0 {
			wallets = append(wallets, d.Name)
		}
	}
	if len(wallets) > 0 {
		c.Advise("payout", "upgrade every agent, then sluice wallet sign", "the signature does not cover the miners of wallet %s", display.FirstFew(wallets))
	}
}

func describeSharedAccounts(tenants []config.Document) (shared []string) {
	holders := map[string]string{}
	for _, d := range tenants {
		accounts := []string{fmt.Sprint(workload.TenantName(d.Name).Account())}
		for _, u := range d.Tenant.Users {
			accounts = append(accounts, u.Account)
		}
		for _, account := range accounts {
			if other, held := holders[account]; held && other != d.Name {
				shared = append(shared, fmt.Sprintf("%s and %s (%s)", other, d.Name, account))
			}
			holders[account] = d.Name
		}
	}
	return shared
}

// poorlyIsolatedNodes lists the nodes that lack a kind of isolation needed to keep tenants apart.
func poorlyIsolatedNodes(nodes []*sluicev1.Node) (weak []string) {
	for _, n := range nodes {
		for _, d := range n.GetDrivers() {
			if d.GetDriver() != isolationDriver {
				continue
			}
			status := workload.DriverStatus{Text: d.GetText(), Isolation: wire.IsolationFromProto(d.GetIsolation())}
			has := status.Isolates()
			var lacks []string
			for _, part := range []struct {
				name    string
				present bool
			}{{"own accounts", has.OwnAccounts}, {"pid namespace", has.PIDNamespace}, {"mount namespace", has.MountNamespace}, {"tenant network", has.TenantNetwork}} {
				if !part.present {
					lacks = append(lacks, part.name)
				}
			}
			if len(lacks) > 0 {
				weak = append(weak, fmt.Sprintf("%s (no %s)", n.GetId(), strings.Join(lacks, ", no ")))
			}
		}
	}
	return weak
}
