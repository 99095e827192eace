package identity

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func bindings(t *testing.T, texts ...string) config.Rules {
	t.Helper()
	all := []string{"{kind: Tenant, name: lab, users: [{name: ann, account: a}, {name: shared, account: s}, {name: zoe, account: z}]}", "{kind: Tenant, name: open}",
		"{kind: Site, name: s, zone: UTC, power: {cap: 1kW}}"}
	for _, text := range texts {
		all = append(all, "{kind: RoleBinding, name: b"+string(rune('a'+len(all)))+", "+text+"}")
	}
	docs, err := config.Parse("policy", []byte(strings.Join(all, "\n---\n")))
	if err != nil {
		t.Fatal(err)
	}
	set := config.NewSet(docs...)
	if issues := config.Validate(set); len(issues) > 0 {
		t.Fatal(issues)
	}
	return config.Rules{Set: set}
}

// Bindings decide who may submit for which tenant, and as which of its users.
func TestSubmits(t *testing.T) {
	policy := bindings(t, "role: user, subjects: [ann, bob], users: [shared], scope: {tenant: lab}", "role: operator, subjects: [lea], scope: {tenant: lab}",
		"role: viewer, subjects: [vic], scope: {tenant: open}", "role: user, subjects: [all]")
	for _, c := range []struct {
		name   string
		role   Role
		tenant workload.TenantName
		user   string
		want   string // The refusal begins with this text.
	}{
		{"ann", Submitter, "lab", "", ""}, {"ann", Submitter, "lab", "ann", ""}, {"ann", Submitter, "lab", "shared", ""},
		{"ann", Submitter, "lab", "zoe", "run.user: ann may not run jobs as zoe"}, {"bob", Submitter, "lab", "ann", "run.user: "},
		{"ann", Submitter, "open", "", "tenant: ann may not submit jobs of tenant open"}, // A binding names her, so only bindings count.
		{"lea", Submitter, "lab", "zoe", ""}, {"lea", Submitter, "open", "", "tenant: "},
		{"vic", Submitter, "open", "", "tenant: "},
		{"all", Submitter, "lab", "", ""}, {"all", Submitter, "open", "", ""}, {"all", Submitter, "lab", "zoe", "run.user: "},
		{"eve", Submitter, "lab", "", "tenant: "}, {"eve", Submitter, "open", "", ""}, // No binding names her, so she may use tenants without their own people.
		{"oscar", Operator, "lab", "zoe", ""}, {"lea", Operator, "open", "", "tenant: "},
	} {
		err := RightsOf(Caller{Name: c.name, Roles: []Role{c.role}, TokenID: "t"}, policy).CheckSubmit(c.tenant, c.user)
		if (err == nil) != (c.want == "") || (err != nil && (workload.KindOf(err) != workload.Denied || !strings.HasPrefix(err.Error(), c.want) || workload.NextOf(err) == "")) {
			t.Errorf("%s (%s) for %s as %q: %v, want %q", c.name, c.role, c.tenant, c.user, err, c.want)
		}
	}
	// Without bindings the role of the token is all that counts.
	if err := RightsOf(Caller{Name: "eve", Roles: []Role{Submitter}, TokenID: "t"}, bindings(t)).CheckSubmit("lab", "zoe"); err != nil {
		t.Error(err)
	}
}

// A token narrows what bindings give, and bindings what a token gives.
func TestRolesAreWhatBothGive(t *testing.T) {
	for _, c := range []struct {
		token   Role
		binding string
		want    string // It is the highest of the roles.
	}{
		{Admin, "role: viewer", "viewer"}, {Viewer, "role: admin", "viewer"}, {Admin, "role: operator", "operator"}, {Operator, "role: finance", "finance"},
		{Submitter, "role: finance", "viewer"}, {Admin, "role: admin, scope: {tenant: lab}", "submitter"}, {Finance, "role: finance, scope: {tenant: lab}", "viewer"},
		{Operator, "role: viewer, scope: {site: s}", "operator"}, // This binding has no effect.
		{Operator, "role: operator, scope: {site: s}", "viewer"}, // This is her role outside the site.
	} {
		r := RightsOf(Caller{Name: "ann", Roles: []Role{c.token}, TokenID: "t"}, bindings(t, c.binding+", subjects: [ann]"))
		got := ""
		for _, role := range PeopleRoles() {
			if r.Has(role) && got == "" {
				got = string(role)
			}
		}
		if got != c.want {
			t.Errorf("a token of %s with %s: %v, want %s", c.token, c.binding, r.Roles, c.want)
		}
	}
	node := Caller{Name: "n1", Roles: []Role{Agent}}
	if r := RightsOf(node, bindings(t, "role: viewer, subjects: [n1]")); !r.Has(Agent) {
		t.Error("a binding took a machine's role")
	}
}

func TestJobsWithoutAnOwnerAreTheOperators(t *testing.T) {
	j := Job{ID: 7, Tenant: "lab"}
	for role, want := range map[Role]bool{Operator: true, Admin: true, Submitter: false, Viewer: false} {
		r := RightsOf(Caller{Name: "x", Roles: []Role{role}, TokenID: "t"}, bindings(t))
		if err := r.Check(Control, j); (err == nil) != want || !r.Can(See, j) {
			t.Errorf("%s: %v", role, err)
		}
	}
	if (Rights{}).Can(Read, j) {
		t.Error("who has shown nothing reads it")
	}
}

func TestMayBind(t *testing.T) {
	ada := Caller{Name: "ada", Roles: []Role{Admin}, TokenID: "t"}
	for binding, want := range map[string]bool{"role: user, subjects: [bob]": true, "role: admin, subjects: [ada]": true, "role: operator, subjects: [ada]": false} {
		if err := MayBind(ada, bindings(t, binding)); (err == nil) != want {
			t.Errorf("%s: %v", binding, err)
		}
	}
	if MayBind(Caller{Name: "oscar", Roles: []Role{Operator}, TokenID: "t"}, bindings(t)) == nil {
		t.Error("an operator says who may do what")
	}
}

// A site's operator gives orders only there, and only with an operator's token.
func TestOperatorsOfASite(t *testing.T) {
	policy := bindings(t, "role: operator, subjects: [ann], scope: {site: s}")
	const order, remove = "/sluice.v1.Operator/ApplyPolicy", "/sluice.v1.Cluster/FenceNode"
	for _, c := range []struct {
		caller Caller
		north  bool
		south  bool
	}{
		{Caller{Name: "ann", Roles: []Role{Operator}, TokenID: "t"}, true, false}, {Caller{Name: "ann", Roles: []Role{Viewer}, TokenID: "t"}, false, false},
		{Caller{Name: "ann", Roles: []Role{Operator}, TokenID: "t", Tenant: "lab"}, false, false}, {Caller{Name: "bob", Roles: []Role{Operator}, TokenID: "t"}, true, true},
	} {
		r := RightsOf(RightsOf(c.caller, policy).Caller, policy).Caller // A request evaluates the rights twice.
		if r.Operates("s") != c.north || r.Operates("other") != c.south || (Authorize(order, r) == nil) != c.north || Authorize(remove, r) == nil {
			t.Errorf("%+v: north %v, south %v, may order: %v", c.caller, r.Operates("s"), r.Operates("other"), Authorize(order, r))
		}
	}
}

// A token for one tenant is good for nothing outside it, whatever its role.
func TestTokenOfOneTenant(t *testing.T) {
	policy := bindings(t, "role: user, subjects: [zoe], scope: {tenant: open}")
	for role, leads := range map[Role]bool{Admin: true, Operator: true, Submitter: false} {
		c := Caller{Name: "ann", Roles: []Role{role}, TokenID: "t", Tenant: "lab"}
		r := RightsOf(RightsOf(c, policy).Caller, policy)
		its, others := Job{ID: 1, Owner: "zoe", Tenant: "lab"}, Job{ID: 2, Owner: "ann", Tenant: "open"}
		if r.Can(Control, its) != leads || r.Can(Control, others) || r.Can(Read, others) || !r.Can(See, others) {
			t.Errorf("%s: its tenant's job %v, another's %v", role, r.Can(Control, its), r.Can(Control, others))
		}
		if r.CheckSubmit("lab", "") != nil || r.CheckSubmit("open", "") == nil || r.CheckSubmit("free", "") == nil || r.Has(Admin) || r.Has(Operator) {
			t.Errorf("%s: submits for others: %v, roles %v", role, r.CheckSubmit("free", ""), r.Roles)
		}
		if (r.CheckSecretAccess("lab") == nil) != true || r.CheckSecretAccess("open") == nil {
			t.Errorf("%s: secrets: %v, %v", role, r.CheckSecretAccess("lab"), r.CheckSecretAccess("open"))
		}
	}
	if r := RightsOf(Caller{Name: "ann", Roles: []Role{Viewer}, TokenID: "t", Tenant: "lab"}, policy); r.Has(Submitter) {
		t.Error("a viewer's token submits")
	}
}

func TestAnOperatorClosesNoMonth(t *testing.T) {
	policy := bindings(t, "role: operator, subjects: [oscar, both]", "role: finance, subjects: [both]")
	for _, c := range []Caller{
		{Name: "oscar", Roles: []Role{Operator}}, {Name: "oscar", Roles: []Role{Admin}, Login: true}, {Name: "both", Roles: []Role{Operator}},
	} {
		c.TokenID = "t"
		if roles := RightsOf(c, policy).Roles; !slices.Contains(roles, Operator) || slices.Contains(roles, Finance) != (c.Name == "both") {
			t.Errorf("%+v has %v", c, roles)
		}
	}
}

func ann(role Role) Caller { return Caller{Name: "ann", TokenID: "t", Roles: []Role{role}} }

// annIs requires bindings, and gives ann some such as "viewer", "user in red" (a tenant) or "operator at north" (a site).
func annIs(roles ...string) config.Rules {
	var docs []config.Document
	for i, text := range roles {
		b := &config.RoleBinding{Role: strings.Fields(text)[0], Subjects: []string{"ann"}}
		if _, tenant, ok := strings.Cut(text, " in "); ok {
			b.Scope = &config.Scope{Tenant: workload.TenantName(tenant)}
		}
		if _, site, ok := strings.Cut(text, " at "); ok {
			b.Scope = &config.Scope{Site: workload.SiteName(site)}
		}
		docs = append(docs, config.Document{Kind: config.KindRoleBinding, Name: fmt.Sprint("b", i), RoleBinding: b})
	}
	return config.Rules{Set: config.NewSet(docs...), BindingsByDefault: true}
}

func optional(policy config.Rules) config.Rules { return config.Rules{Set: policy.Set} }

func onlyInRed(c Caller) Caller {
	c.Tenant = "red"
	return c
}

func TestWhichRolesAndTenantsBindingsLeave(t *testing.T) {
	login := Caller{Name: "ann", TokenID: "t", Login: true}
	for name, c := range map[string]struct {
		caller Caller
		policy config.Rules
		want   string
	}{
		"an admin's token needs none": {ann(Admin), annIs(), "[admin] []"},
		"nor does one for metrics":    {ann(Metrics), annIs(), "[metrics] []"},
		"a login always does":         {login, optional(annIs()), "[] []"},
		"an admin keeps the books":    {login, annIs("admin", "viewer"), "[admin finance metrics operator submitter viewer] []"},
		"several tenants":             {login, annIs("viewer in red", "viewer in blue", "finance in red"), "[viewer] [blue red]"},
		"a token for her tenant":      {onlyInRed(ann(Submitter)), annIs("user in red", "user in blue"), "[submitter viewer] [red]"},
		"a token for another":         {onlyInRed(ann(Submitter)), annIs("user in blue"), "[] [blue]"},
		"an unbound token":            {Caller{Name: "ann", TokenID: "t", Roles: []Role{Finance, Operator}}, optional(annIs()), "[finance operator] []"},
	} {
		r := RightsOf(c.caller, c.policy)
		expect.Equal(t, name, fmt.Sprint(r.Roles, r.Tenants), c.want)
	}
}

func TestOnlyALoginsGroupsMatchAGroupsBinding(t *testing.T) {
	for subject, want := range map[string]bool{"group:ops": true, "group:dev": false, "ops": false} {
		c := Caller{Name: "ann", Groups: []string{"ops"}}
		expect.Equal(t, subject+" and a token", c.isAmong(&config.RoleBinding{Subjects: []string{subject}}), false)
		c.Login = true
		expect.Equal(t, subject+" and a login", c.isAmong(&config.RoleBinding{Subjects: []string{subject}}), want)
	}
}

func TestWhoControlsATenantsJobsAndSecrets(t *testing.T) {
	type may struct{ own, others, asOperator, secrets bool }
	lead, member := may{own: true, others: true, secrets: true}, may{own: true}
	bob := Caller{Name: "bob", TokenID: "t", Roles: []Role{Submitter}}
	for name, c := range map[string]struct {
		caller Caller
		policy config.Rules
		want   may
	}{
		"an operator":                {ann(Operator), annIs("operator"), may{true, true, true, true}},
		"an operator who leads":      {ann(Operator), annIs("operator", "admin in red"), lead},
		"a lead":                     {ann(Submitter), annIs("admin in red", "user in red"), lead},
		"with the tenant's token":    {onlyInRed(ann(Submitter)), annIs("admin in red"), lead},
		"a member":                   {ann(Submitter), annIs("user in red"), member},
		"a former member":            {ann(Submitter), annIs("user in blue"), may{}},
		"so under optional bindings": {ann(Submitter), optional(annIs("user in blue")), member},
		"the tenant has its people":  {ann(Submitter), optional(annIs("user in red", "viewer in red")), member},
		"all tenants have":           {ann(Submitter), optional(annIs("user")), member},
		"only a site has":            {bob, optional(annIs("operator at north")), may{own: true, secrets: true}},
	} {
		r := RightsOf(c.caller, c.policy)
		own, others := Job{Tenant: "red", Owner: r.Name}, Job{Tenant: "red", Owner: "zoe"}
		got := may{r.Can(Control, own), r.Can(Control, others), r.ActsAsOperator(others), r.CheckSecretAccess("red") == nil}
		expect.Equal(t, name, got, c.want)
		expect.Equal(t, name+": an operator for an own job", r.ActsAsOperator(own), false)
	}
}

func TestARefusalNamesAJobsPeopleOnlyWithinItsTenant(t *testing.T) {
	r := RightsOf(ann(Viewer), annIs("admin in red"))
	expect.Equal(t, "another tenant's", workload.KindOf(r.Check(See, Job{Tenant: "blue"})), workload.NotFound)
	expectMessage(t, r.Check(Read, Job{Tenant: "red", Owner: "zoe"}), "belongs to zoe: ann may not read")
	err := r.Check(Control, Job{Tenant: "red"})
	expectMessage(t, err, "ann may not act on it")
	expect.Equal(t, "next step", workload.NextOf(err), "that is for the leads of tenant red and operators")
}

func TestAnUnscopedBindingsUsersCountInEveryTenant(t *testing.T) {
	policy := annIs("user")
	for d := range policy.OfKind(config.KindRoleBinding) {
		d.RoleBinding.Users = []string{"shared"}
	}
	expect.NoError(t, RightsOf(ann(Submitter), policy).CheckSubmit("red", "shared"))
}

func TestNobodyBindsThemselvesAsAdmin(t *testing.T) {
	operator := RightsOf(Caller{Name: "ann", TokenID: "t", Login: true}, annIs("operator")).Caller
	expect.Equal(t, "kind", workload.KindOf(MayBind(operator, annIs("admin"))), workload.Denied)
}

func TestOperatorsOfAnOldClusterStillCloseMonths(t *testing.T) {
	const closeMonth = "/sluice.v1.Operator/CloseMonth"
	policy := annIs("operator")
	policy.UpgradedFrom = 1
	operator := RightsOf(ann(Operator), policy).Caller
	expect.NoError(t, Authorize(closeMonth, operator))
	expectMessage(t, Authorize("/sluice.v1.Operator/Reprice", operator), "requires the role finance")
	expect.Equal(t, "with a tenant's token", RightsOf(onlyInRed(ann(Operator)), policy).UsesOperatorFinance(closeMonth), false)
}

func TestAJobBelongsToAUserAndNotToAName(t *testing.T) {
	r := RightsOf(Caller{Name: "ann", User: "ann~2", TokenID: "t", Roles: []Role{Submitter}}, config.Rules{Set: config.NewSet()})
	for job, want := range map[Job]string{
		{Owner: "ann", User: "ann~2"}: "ann: read true, control true",
		{Owner: "ann"}:                "another user named ann: read false, control false",
		{Owner: "bob", Heir: "ann~2"}: "bob: read true, control false",
		{Owner: "bob", Heir: "ann"}:   "bob: read false, control false",
		{}:                            "an unknown owner: read false, control false",
	} {
		job.Tenant = workload.DefaultTenant
		expect.Equal(t, fmt.Sprintf("%+v", job), fmt.Sprintf("%s: read %t, control %t", r.DescribeOwner(job), r.Can(Read, job), r.Can(Control, job)), want)
	}
}

func TestHighestRolesLeaveOutThoseThatOthersCover(t *testing.T) {
	expect.Equal(t, "an admin", HighestRoles([]Role{Viewer, Admin, Operator}), []Role{Admin})
	expect.Equal(t, "a submitter", HighestRoles([]Role{Viewer, Submitter, Submitter}), []Role{Submitter})
}
