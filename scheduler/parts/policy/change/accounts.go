package change

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/incident"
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
	case a.Machines == 0 && !a.Party.IsWrong():
		return Doubtful, "no machine of this owner has it; check the spelling, and leave out the worker name"
	case a.Party == workload.PartyOwner && a.Source != state.SourceWallet:
		return Allowed, ""
	case a.Party == workload.PartyHost:
		return Foreign, "it is the host's"
	case a.Party == workload.PartyCustomer:
		return Foreign, "it belongs to a customer who does not own these machines"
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
		return part.NotRaisedError(int(state.FeatureAccountLists), v.Agreed())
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
		if fault := config.AccountFault(account); fault != "" {
			return config.Document{}, nil, workload.Errorf(workload.Invalid, "%s", fault)
		}
		if !state.ContainsAccount(list, account) {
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

// noteAccounts warns of likely mistakes in the contracts and the lists of allowed accounts.
func (c *Change) noteAccounts(v *state.View) {
	for _, d := range c.Diff {
		var notes []string
		switch tenant := workload.TenantName(d.Key.Name); {
		case d.Key.Kind == config.KindCluster:
			notes = c.listNotes(v, "")
		case d.Key.Kind == config.KindTenant && d.Op != config.Removed:
			notes = append(c.listNotes(v, tenant), c.leavingNotes(v, tenant)...)
		}
		for _, note := range notes[:min(len(notes), maxEffectNotes)] {
			c.Notes = append(c.Notes, d.Key.String()+": "+note)
		}
	}
}

// listNotes compares a changed list with the owner's machines.
func (c *Change) listNotes(v *state.View, owner workload.TenantName) (notes []string) {
	before, after := v.Policy.AllowedAccounts(owner), c.After.AllowedAccounts(owner)
	if slices.Equal(before, after) {
		return nil
	}
	if owner != "" && len(after) == 0 { // The contract may come from a file without the list that a command has filled.
		return []string{"it loses all its allowed accounts, and is unchecked unless it has a Pool; to keep them, add accounts: [" +
			strings.Join(before, ", ") + "]"}
	}
	found := v.WithOwners(c.After).FoundAccounts(owner, after...)
	hasMachines := len(found) > 0 && found[0].Machines > 0
	for _, a := range found {
		was, is := state.ContainsAccount(before, a.Account), state.ContainsAccount(after, a.Account)
		switch standing, reason := StandingOf(a); {
		case was && !is && a.Source == state.SourceList:
			notes = append(notes, fmt.Sprintf("it withdraws %q, which is still set in %s", a.Account, display.Count(a.Machines, "machine")))
		case is && !was && (standing == Foreign || (a.Machines == 0 && hasMachines)):
			notes = append(notes, fmt.Sprintf("it allows %q, but %s", a.Account, reason))
		}
	}
	return notes
}

// leavingNotes names the machines that become the host's, as a mistyped MAC or half a sale also does that.
func (c *Change) leavingNotes(v *state.View, tenant workload.TenantName) []string {
	if before := v.Policy.Tenant(tenant); before == nil || reflect.DeepEqual(before.Machines, c.After.Tenant(tenant).Machines) {
		return nil
	}
	machines := c.disowned(v, tenant)
	if len(machines) == 0 {
		return nil
	}
	slices.SortFunc(machines, workload.DeviceID.Compare)
	return []string{"these machines leave the contract, and count as yours: " + incident.FormatDevices(machines) +
		"; for a sale to another customer, apply both Tenants together"}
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
