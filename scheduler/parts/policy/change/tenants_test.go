package change

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARemovedTenantTakesOnlyThePeopleWhoBelongToItAlone(t *testing.T) {
	v := viewWith(t, `{kind: Tenant, name: lab}
---
{kind: RoleBinding, name: lab, role: submitter, scope: {tenant: lab}, subjects: [bound, admin, twice, roams, tokenless, removed, "group:lab"]}
---
{kind: RoleBinding, name: all, role: viewer, subjects: [twice, outsider, "group:staff"]}`)
	v.Users = map[string]state.User{"removed": {ID: "removed", Name: "removed", State: state.UserGone}}
	v.Bearers = map[string]state.BearerIssued{}
	for name, tokens := range map[string][]state.BearerIssued{
		"bound":    {{}},
		"scoped":   {{Tenant: "lab"}, {Tenant: "lab"}},
		"grouped":  {{Groups: []string{"lab"}}},
		"recorded": nil,
		"admin":    {{Roles: []string{"admin"}}},
		"twice":    {{}},
		"roams":    {{Tenant: "art"}},
		"unbound":  {{}},
		"staff":    {{Groups: []string{"lab", "staff"}}},
	} {
		v.Users[name] = state.User{ID: workload.UserID(name), Name: name, State: state.UserActive, Tenants: []workload.TenantName{"lab"}}
		for i, token := range tokens {
			token.ID = fmt.Sprint(name, i)
			token.Name = name
			v.Bearers[token.ID] = token
		}
	}
	r, err := RemoveTenant(v, "lab")
	expect.NoError(t, err)
	expect.Equal(t, "people", r.People, []workload.UserID{"bound", "grouped", "recorded", "scoped", "tokenless"})
	_, err = RemoveTenant(v, workload.DefaultTenant)
	expect.Equal(t, "error for the default tenant", workload.KindOf(err), workload.Invalid)
}

func TestATargetGoesWithATenantUnlessAStepServesOthers(t *testing.T) {
	for keys, want := range map[string]bool{
		"use: tenant/lab":                                          true,
		"use: tenant/art":                                          false,
		"use: mining, scope: {tenant: lab}":                        true,
		"use: mining, scope: {site: north}":                        false,
		"use: tenant/lab, schedule: [{from: 2030-01-01, min: 5%}]": true,
		"use: tenant/lab, schedule: [{from: 2030-01-01, use: tenant/lab, measure: power, min: 5%}]": true,
		"use: tenant/lab, schedule: [{from: 2030-01-01, use: training, measure: power, min: 5%}]":   false,
	} {
		d, _ := viewWith(t, "{kind: Target, name: t, measure: power, min: 1%, "+keys+"}").Policy.Get(config.Key{Kind: config.KindTarget, Name: "t"})
		expect.Equal(t, keys, belongsTo(d, "lab"), want)
	}
}
