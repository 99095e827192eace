package config

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Tenant is an owner of jobs.
type Tenant struct {
	Guarantee      int                   `json:"guarantee,omitempty" doc:"guarantee,gpus,=0 GPU,the number of GPUs guaranteed to the tenant's jobs, whatever others bid"`
	Borrow         int                   `json:"borrow,omitempty" doc:"borrow,gpus,=0 GPU,the number of GPUs that the tenant may use beyond its guarantee; the sum of both is its GPU quota, and if both are 0 there is no limit"`
	Budget         *Amount               `json:"budget,omitempty" doc:"budget,per:month,no limit,the spending limit of the tenant's jobs in a calendar month; a job that could exceed it waits, and running jobs continue; replicas stop once it is used up"`
	TransferPrice  *Amount               `json:"transfer_price,omitempty" doc:"transferPrice,per:GPU-h,nothing,the price of a GPU-hour, such as for internal chargeback; it applies until an entry of prices sets one"`
	Billing        string                `json:"billing,omitempty" since:"12" doc:"billing,enum:internal|customer,internal with a transferPrice and no hosting price; otherwise customer,whether the tenant is your own team (internal) or a paying customer; reports show internal chargeback separately from customers' payments. With billing: internal, jobs need neither a bid nor a price; the same holds in the tenant default, unless it has billing: customer"`
	Prices         []TenantPrices        `json:"prices,omitempty" since:"15" doc:"prices,,none,the agreed prices, in order of date; an entry changes only the prices that it names"`
	Users          []User                `json:"users,omitempty" doc:"users,,none,the Linux users that the tenant's jobs may run as on the nodes"`
	Isolation      workload.Profile      `json:"isolation,omitempty" doc:"isolation,enum:open|sealed|strict|training,=training,the isolation profile (sandbox) of the tenant's jobs; a job may choose a stricter one"`
	Mounts         []string              `json:"mounts,omitempty" since:"11" doc:"mounts,text,all that its account can reach,the folders of the nodes that the tenant's containers may mount, with :ro after read-only folders; [none] allows no mount"`
	Reaches        []workload.TenantName `json:"reaches,omitempty" since:"11" doc:"reaches,name,none,the tenants whose jobs the tenant's jobs may reach over the network; both tenants must name each other"`
	RegistrySecret string                `json:"registry_secret,omitempty" since:"11" doc:"registrySecret,name,the node's own credentials,the tenant's secret with which nodes pull its images: a config.json as docker login writes it"`
	Machines       []Machines            `json:"machines,omitempty" since:"11" doc:"machines,,none,the devices that the tenant owns; they mine for the pools whose scope names the tenant; a customer's machines are hosted: you earn the customer's hosting prices for them, and no coins"`
	FairShare      int                   `json:"fair_share,omitempty" since:"12" doc:"fairShare,int,1,the tenant's fair-share weight: among equal jobs, the tenant with the lowest past usage per weight goes first"`
	Limits         *TenantLimits         `json:"limits,omitempty" since:"12" doc:"limits,,see each key,the limits on the tenant's bids, priorities and use of shared resources; most defaults need tenantLimits: enforced and two Tenants besides default"`

	Accounts       []string `json:"accounts,omitempty" since:"17" doc:"accounts,word,only those of its Pools,the pool accounts that the tenant's ASICs may pay, without a worker name; Sluice reports any other, and never writes these into a machine; a customer without accounts and Pools is unchecked"`
	SharesWithHost bool     `json:"shares_with_host,omitempty" since:"17" doc:"sharesWithHost,bool,=false,the contract gives you a share of the hashrate, so the tenant's ASICs may have your accounts in any slot but the first; Sluice cannot write such a split, and leaves their pools alone"`

	Schedule []TenantStep `json:"schedule,omitempty" since:"17" doc:"schedule,,none,the dated changes of guarantee, borrow and machines, in order of date; a step changes only the keys that it names"`

	datedQuota bool // On sets it; see Quota.
}

// Internal reports whether the tenant belongs to the company, so that its charges bring in no money.
func (t *Tenant) Internal() bool {
	return t.Billing == "internal" || (t.Billing == "" && t.TransferPrice != nil)
}

// BillingIsAmbiguous reports whether the tenant has both an internal team's price and a customer's, and names no billing.
func (t *Tenant) BillingIsAmbiguous() bool {
	return t.Billing == "" && t.TransferPrice != nil && slices.ContainsFunc(t.Prices, TenantPrices.PricesHosting)
}

// Machines are the devices that fit all keys of an entry.
type Machines struct {
	Site workload.SiteName `json:"site,omitempty" doc:"site,name,any,only machines at this site"`
	Hall workload.HallName `json:"hall,omitempty" doc:"hall,name,any,only machines in this hall; name its site, too"`
	Rack workload.RackName `json:"rack,omitempty" doc:"rack,name,any,only machines in this rack; name its hall, too"`
	Node workload.NodeID   `json:"node,omitempty" doc:"node,name,any,only machines of this node"`
	MACs []string          `json:"macs,omitempty" doc:"macs,mac,any,only machines with one of these MAC addresses"`
}

// User maps a name in run.user to an account on the nodes. A tenant's jobs run under no other account.
// Root must be set if the account has root's ID, whatever its name.
type User struct {
	Name    string `json:"name" doc:"name,word,required,the name that a job gives in run.user"`
	Account string `json:"account" doc:"account,word,required,the Linux user that such a job runs as on the nodes"`
	Root    bool   `json:"root,omitempty" doc:"root,bool,=false,must be true if that Linux user is root"`

	Groups []string `json:"groups,omitempty" since:"15" doc:"groups,word,only its primary group,further Linux groups of such a job, by name or number"`
}

// User looks up the name that a job gives in run.user.
func (t *Tenant) User(name string) (User, bool) {
	if t == nil {
		return User{}, false
	}
	i := slices.IndexFunc(t.Users, func(u User) bool { return u.Name == name })
	if i < 0 {
		return User{}, false
	}
	return t.Users[i], true
}

// RoleBinding says what people may do. Package identity reads the bindings.
type RoleBinding struct {
	Role     string   `json:"role" doc:"role,enum:viewer|submitter|operator|finance|admin|user,required,the role to grant: a submitter (or user) submits and controls their own jobs; an operator whose scope is a tenant is a tenant admin and controls all its jobs"`
	Subjects []string `json:"subjects" doc:"subjects,text,required,the users who get the role, by token name or login name; write group:NAME for a group at the login provider"`
	Users    []string `json:"users,omitempty" doc:"users,word,their own name,the entries of Tenant.users that these subjects may run jobs as, besides their own name; a tenant admin may use all of them"`
	Scope    *Scope   `json:"scope,omitempty" doc:"scope,,everywhere,the tenant or site that the role covers; a site's operator may change that site, and control and release its devices"`
	Sets     []string `json:"sets,omitempty" since:"14" doc:"sets,enum:prices|budgets|customers,only targets,what the role finance may also change: prices for Tariff documents, budgets for the budget of an existing Tenant, customers for its prices and the guarantees in its schedule"`
}

// Includes reports whether the binding's subjects have a user's name, or one of their groups at the login provider.
func (b *RoleBinding) Includes(name string, groups []string) bool {
	return slices.ContainsFunc(b.Subjects, func(subject string) bool {
		group, isGroup := strings.CutPrefix(subject, workload.GroupPrefix)
		return workload.SameName(subject, name) || (isGroup && slices.Contains(groups, group))
	})
}

// TakesEffect reports whether the binding takes effect. One that is scoped to a site does so only for
// operators and admins, because a job has no site before it runs.
func (b *RoleBinding) TakesEffect() bool {
	return b.Scope == nil || b.Scope.Site == "" || b.Site() != ""
}

// Site returns the site whose operators the binding names, or "" if there is none.
func (b *RoleBinding) Site() workload.SiteName {
	if b.Scope == nil || b.Scope.Tenant != "" || (b.Role != "operator" && b.Role != "admin") {
		return ""
	}
	return b.Scope.Site
}

// Tenant returns the tenant that the binding is scoped to, or "" for all tenants.
func (b *RoleBinding) Tenant() workload.TenantName {
	if b.Scope == nil {
		return ""
	}
	return b.Scope.Tenant
}
