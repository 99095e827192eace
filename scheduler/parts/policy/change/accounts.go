package change

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// Standing says whether an account that was found in an owner's ASICs should join its list. The API sends the values.
type Standing string

const (
	Allowed   Standing = "allowed"
	Suggested Standing = "suggested"
	Doubtful  Standing = "doubtful" // It joins only if a person names it.
	Foreign   Standing = "foreign"  // It is another owner's, and also joins only if it is named.
)

// StandingOf returns a found account's standing, and the reason for it in words.
func StandingOf(a state.FoundAccount) (Standing, string) {
	switch {
	case a.Party == workload.PartyShare:
		return Allowed, "the host's share"
	case a.Party == workload.PartyFormer && a.Source == "":
		return Allowed, "of a former Pool"
	case a.Party == workload.PartyOwner && a.Source != state.SourceWallet:
		return Allowed, ""
	case a.Party == workload.PartyHost:
		return Foreign, "it is the host's"
	case a.Party == workload.PartyCustomer:
		return Foreign, "it is a customer's who does not own these machines"
	case config.AccountFault(a.Account) != "":
		return Doubtful, "a list cannot hold this name"
	case a.Appeared:
		return Doubtful, "somebody has entered it since the machines arrived"
	case a.Elsewhere > 0:
		return Doubtful, "it is also in " + display.Count(a.Elsewhere, "machine") + " of other owners"
	case a.Unclaimed:
		return Suggested, "check that these machines are not a customer's"
	}
	return Suggested, ""
}

// CheckOwner returns an error unless the host, for "", or a tenant can have allowed accounts.
func CheckOwner(v *state.View, owner workload.TenantName) error {
	switch tenant := v.Policy.Tenant(owner); {
	case !v.Has(state.FeatureAccountLists):
		return workload.Errorf(workload.Conflict, "allowed accounts need a finalized upgrade").Hint("sluice cluster raise")
	case owner == "":
		return nil
	case tenant == nil:
		return workload.Errorf(workload.NotFound, "there is no tenant %.80q", owner).Hint("sluice policy get Tenant")
	case tenant.Internal():
		return workload.Errorf(workload.Invalid, "tenant %s is internal, so its machines are your own", owner).Hint("name no tenant")
	}
	return nil
}

// WithAccounts returns the owner's document with further allowed accounts, and those of them that are new.
func WithAccounts(policy *config.Set, owner workload.TenantName, accounts []string) (config.Document, []string, error) {
	before := policy.AllowedAccounts(owner)
	list := slices.Clone(before)
	for _, account := range accounts {
		account = strings.TrimSpace(account)
		if fault := config.AccountFault(account); fault != "" {
			return config.Document{}, nil, workload.Errorf(workload.Invalid, "%s", fault)
		}
		if !slices.ContainsFunc(list, func(listed string) bool { return strings.EqualFold(listed, account) }) {
			list = append(list, account)
		}
	}
	if owner != "" {
		d, _ := policy.Get(config.Key{Kind: config.KindTenant, Name: string(owner)})
		tenant := *d.Tenant
		tenant.Accounts = list
		d.Tenant = &tenant
		return d, list[len(before):], nil
	}
	var cluster config.Cluster
	if d, stored := policy.Get(config.Key{Kind: config.KindCluster, Name: config.ClusterName}); stored {
		cluster = *d.Cluster
	}
	cluster.Accounts = list
	return config.Document{Kind: config.KindCluster, Name: config.ClusterName, Cluster: &cluster}, list[len(before):], nil
}

// noteLostAccounts warns of a contract that is applied again from a file without the list that a command has filled.
func (c *Change) noteLostAccounts(v *state.View) {
	for _, d := range c.Diff {
		tenant := workload.TenantName(d.Key.Name)
		if d.Key.Kind != config.KindTenant || d.Op != config.Changed || len(c.After.AllowedAccounts(tenant)) > 0 {
			continue
		}
		if lost := v.Policy.AllowedAccounts(tenant); len(lost) > 0 {
			c.Notes = append(c.Notes, fmt.Sprintf("%s loses all its allowed accounts, and is unchecked unless it has a Pool; to keep them, add accounts: [%s]",
				d.Key, strings.Join(lost, ", ")))
		}
	}
}

// changesAccounts reports whether a document's change accepts other pool accounts than before.
func (c Change) changesAccounts(before *config.Set, key config.Key) bool {
	switch owner := workload.TenantName(key.Name); key.Kind {
	case config.KindCluster:
		return !slices.Equal(before.AllowedAccounts(""), c.After.AllowedAccounts(""))
	case config.KindTenant:
		return !slices.Equal(before.AllowedAccounts(owner), c.After.AllowedAccounts(owner)) || before.SharesWithHost(owner) != c.After.SharesWithHost(owner)
	}
	return false
}
