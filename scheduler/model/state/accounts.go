package state

import (
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// Listing says for whom a policy's Pools, Wallets and Miners have an account.
type Listing struct {
	Account string `json:"account"`
	// Tenant is the scope of a Pool that pays the account. It is empty for the host's pools.
	Tenant workload.TenantName `json:"tenant,omitempty"`
	// Anybody marks a Wallet that no Pool uses. It is right for every owner, until a list of allowed accounts has it.
	Anybody bool `json:"anybody,omitempty"`
}

// maxFormerListings bounds State.FormerListings. The oldest entries go first.
const maxFormerListings = 1000

// walletPlaceholder stands for the account in a Miner's arguments.
const walletPlaceholder = "{wallet.address}"

// listingsOf returns the accounts of a policy, apart from its lists of allowed accounts.
func listingsOf(set *config.Set) (listings []Listing) {
	used := map[string]bool{}
	for d := range set.OfKind(config.KindPool) {
		wallet := set.Wallet(d.Pool.Wallet)
		if wallet == nil {
			continue
		}
		listing := Listing{Account: wallet.Address}
		if d.Pool.Scope != nil {
			listing.Tenant = d.Pool.Scope.Tenant
		}
		used[d.Pool.Wallet] = true
		listings = append(listings, listing)
	}
	for d := range set.OfKind(config.KindWallet) {
		if !used[d.Name] {
			listings = append(listings, Listing{Account: d.Wallet.Address, Anybody: true})
		}
	}
	for _, template := range workerTemplates(set) {
		if !strings.Contains(template, walletPlaceholder) { // The Miner spells an account out.
			listings = append(listings, Listing{Account: workload.AccountOf(template), Anybody: true})
		}
	}
	return listings
}

// allowedListings returns the entries of all lists of allowed accounts.
func allowedListings(set *config.Set) (listings []Listing) {
	for _, account := range set.Cluster().Accounts {
		listings = append(listings, Listing{Account: account})
	}
	for d := range set.OfKind(config.KindTenant) {
		for _, account := range d.Tenant.Accounts {
			listings = append(listings, Listing{Account: account, Tenant: workload.TenantName(d.Name)})
		}
	}
	return listings
}

// workerTemplates returns the forms in which Sluice writes a pool's user into an ASIC.
func workerTemplates(set *config.Set) (templates []string) {
	for d := range set.OfKind(config.KindMiner) {
		if order := set.MinerOrder(d.Name); mining.ControlsDevice(order) {
			templates = append(templates, mining.FlagValues(order.Command, "--worker")...)
		}
	}
	return templates
}

// formerListingsUnder returns the accounts that this cluster has listed, and that a new policy does not. An
// account that leaves a list of allowed accounts is not among them: a person has withdrawn it.
func (s *State) formerListingsUnder(set *config.Set) (former []Listing) {
	present, seen := map[string]bool{}, map[Listing]bool{}
	for _, listing := range slices.Concat(listingsOf(set), allowedListings(set)) {
		present[strings.ToLower(listing.Account)] = true
	}
	for _, listing := range slices.Concat(s.FormerListings, listingsOf(s.Policy)) {
		if !present[strings.ToLower(listing.Account)] && !seen[listing] {
			seen[listing] = true
			former = append(former, listing)
		}
	}
	return former[max(len(former)-maxFormerListings, 0):]
}

// accounts finds out whose account a pool's user is, under one policy.
type accounts struct {
	set *config.Set
	// byName is keyed by the account in lower case.
	byName map[string]*listedAccount
	// anywhere lists all keys if a Miner puts the account into the user in an unusual way. It is nil otherwise.
	anywhere []string
	// checked holds the owners that have a Pool or an allowed account.
	checked map[workload.TenantName]bool
}

// listedAccount says whose an account is. Its lists of owners have "" for the host.
type listedAccount struct {
	name   string
	former bool
	// holders have a Pool that pays it.
	holders []workload.TenantName
	// allowers have it in their list of allowed accounts.
	allowers []workload.TenantName
	anybody  bool
}

func (l *listedAccount) belongsTo(owner workload.TenantName) bool {
	return slices.Contains(l.holders, owner) || slices.Contains(l.allowers, owner)
}

func newAccounts(set *config.Set, former []Listing) *accounts {
	a := &accounts{set: set, byName: map[string]*listedAccount{}, checked: map[workload.TenantName]bool{"": true}}
	for _, listing := range listingsOf(set) {
		a.add(listing, false)
		a.checked[listing.Tenant] = true
	}
	for _, listing := range former {
		a.add(listing, true)
	}
	for _, listing := range allowedListings(set) {
		account := a.entry(listing.Account, false)
		account.allowers = append(account.allowers, a.ownerOf(listing))
		account.anybody = false
		a.checked[listing.Tenant] = true
	}
	unusual := func(template string) bool { return !workload.HasAccount(template, walletPlaceholder) }
	if slices.ContainsFunc(workerTemplates(set), unusual) {
		a.anywhere = slices.Sorted(maps.Keys(a.byName))
		slices.SortStableFunc(a.anywhere, func(x, y string) int { return len(y) - len(x) })
	}
	return a
}

func (a *accounts) entry(name string, former bool) *listedAccount {
	key := strings.ToLower(name)
	if a.byName[key] == nil {
		a.byName[key] = &listedAccount{name: name, former: former}
	}
	return a.byName[key]
}

func (a *accounts) add(listing Listing, former bool) {
	account := a.entry(listing.Account, former)
	if listing.Anybody {
		account.anybody = true
		return
	}
	account.holders = append(account.holders, a.ownerOf(listing))
}

// ownerOf returns a listing's tenant, or "" if that is part of the host.
func (a *accounts) ownerOf(listing Listing) workload.TenantName {
	if tenant := a.set.Tenant(listing.Tenant); tenant != nil && tenant.Internal() {
		return ""
	}
	return listing.Tenant
}

// find returns the longest listed account that a user belongs to, or nil.
func (a *accounts) find(user string) *listedAccount {
	user = strings.ToLower(user)
	for end := len(user); end > 0; end = strings.LastIndexAny(user[:end], workload.WorkerSeparators) {
		if account := a.byName[user[:end]]; account != nil {
			return account
		}
	}
	for _, key := range a.anywhere {
		if strings.Contains(user, key) {
			return a.byName[key]
		}
	}
	return nil
}

// payee compares a pool's user with a machine's owner, which is "" for the host.
func (a *accounts) payee(user string, owner workload.TenantName) Payee {
	account := a.find(user)
	if account == nil {
		return Payee{Account: workload.AccountOf(user), Party: workload.PartyUnlisted}
	}
	payee := Payee{Account: account.name, Party: workload.PartyCustomer}
	switch isOwners := account.anybody || account.belongsTo(owner); {
	case isOwners && account.former:
		payee.Party = workload.PartyFormer
	case isOwners:
		payee.Party = workload.PartyOwner
	case account.belongsTo(""):
		payee.Party = workload.PartyHost
	}
	switch {
	case slices.Contains(account.holders, owner):
	case account.anybody:
		payee.Source = SourceWallet
	case payee.Party.IsOwner(), len(account.holders) == 0:
		payee.Source = SourceList
	}
	return payee
}

// UnassignedAccounts returns the present accounts that count as right in every owner's machine, sorted.
func (s *State) UnassignedAccounts() (names []string) {
	for _, account := range newAccounts(s.Policy, nil).byName { // The result is sorted below.
		if account.anybody {
			names = append(names, account.name)
		}
	}
	slices.Sort(names)
	return names
}

// accounts returns the index for the policy in force.
func (s *State) accounts() *accounts {
	if a := s.memo.accounts; a == nil || a.set != s.Policy {
		s.memo.accounts = newAccounts(s.Policy, s.FormerListings)
	}
	return s.memo.accounts
}
