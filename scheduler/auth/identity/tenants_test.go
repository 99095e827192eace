package identity

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// allowedTo lists all that a caller may do under some bindings.
func allowedTo(c Caller, bindings []config.Document) (may []string) {
	r := RightsOf(c, config.Rules{Set: config.NewSet(bindings...), BindingsByDefault: true})
	say := func(ok bool, what ...any) {
		if ok {
			may = append(may, fmt.Sprint(what...))
		}
	}
	for method := range Methods {
		say(Authorize(method, r.Caller) == nil, method)
	}
	submits := Authorize("/sluice.v1.Operator/SubmitJob", r.Caller) == nil
	reads := Authorize("/sluice.v1.Operator/GetJob", r.Caller) == nil
	for _, t := range []workload.TenantName{"red", "blue"} {
		say(submits && r.CheckSubmit(t, "") == nil, "submits", t)
		say(submits && r.CheckSecretAccess(t) == nil, "keeps", t)
		for _, do := range []Action{See, Read, Control} {
			say(reads && r.Can(do, Job{Tenant: t, Owner: c.Name}), "own", do, t)
			say(reads && r.Can(do, Job{Tenant: t, Owner: "other"}), "other", do, t)
		}
	}
	return may
}

func TestNoRightComesFromABindingThatGoes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var bindings []config.Document
		for n := range rapid.IntRange(1, 4).Draw(t, "bindings") {
			bindings = append(bindings, config.Document{Kind: config.KindRoleBinding, Name: fmt.Sprint("b", n), RoleBinding: &config.RoleBinding{
				Role:     rapid.SampledFrom([]string{"viewer", "user", "operator", "finance", "admin"}).Draw(t, "role"),
				Subjects: []string{rapid.SampledFrom([]string{"pat", "other"}).Draw(t, "subject")},
				Scope:    rapid.SampledFrom([]*config.Scope{nil, {Tenant: "red"}, {Tenant: "blue"}, {Site: "north"}}).Draw(t, "scope")}})
		}
		c := Caller{Name: "pat", TokenID: "t", Roles: []Role{rapid.SampledFrom(PeopleRoles()).Draw(t, "token")}, Login: rapid.Bool().Draw(t, "login"),
			Tenant: rapid.SampledFrom([]workload.TenantName{"", "red"}).Draw(t, "tenant")}
		before := allowedTo(c, bindings)
		for _, right := range allowedTo(c, bindings[1:]) {
			if !slices.Contains(before, right) {
				t.Fatalf("gains %s", right)
			}
		}
		if without := allowedTo(c, nil); !slices.Equal(sorted(without), sorted(allowedTo(Caller{Name: "pat", TokenID: "t", Login: true}, nil))) && (c.Login || !c.Has(Admin)) {
			t.Fatalf("without a binding: %v", without)
		}
	})
}

func TestAMemberWhoViewsTheFleetReadsOnlyTheTenantsAudit(t *testing.T) {
	const method = "/sluice.v1.Operator/ListAudit"
	bind := func(name, role string, scope *config.Scope) config.Document {
		return config.Document{Kind: config.KindRoleBinding, Name: name, RoleBinding: &config.RoleBinding{Role: role, Subjects: []string{"pat"}, Scope: scope}}
	}
	for role, want := range map[string][]workload.TenantName{"viewer": {"red"}, "finance": nil} {
		policy := config.Rules{Set: config.NewSet(bind("fleet", role, nil), bind("red", "viewer", &config.Scope{Tenant: "red"})), BindingsByDefault: true}
		c := RightsOf(Caller{Name: "pat", TokenID: "t", Login: true}, policy).Caller
		if got, err := c.calling(method).Tenants, Authorize(method, c); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s of the fleet: got the tenants %v and %v, want %v", role, got, err, want)
		}
	}
}

func sorted(list []string) []string { return slices.Sorted(slices.Values(list)) }

type oneToken struct{ rec BearerRecord }

func (o oneToken) Bearer(string) (BearerRecord, bool) { return o.rec, true }

func TestAStreamEndsWithItsRight(t *testing.T) {
	g := &Guard{Tokens: oneToken{BearerRecord{ID: "t", Name: "lena", Roles: []Role{Submitter}}}}
	ctx, end := context.WithCancelCause(t.Context())
	open := &openStream{method: "/sluice.v1.Operator/ExecJob", caller: Caller{Name: "lena", TokenID: "t"}, end: end}
	defer g.open.add(open)()
	looks := 0
	RecheckStream(context.WithValue(ctx, streamKey{}, open), func(c Caller) error {
		looks++
		if looks == 1 {
			return nil
		}
		return workload.Errorf(workload.Denied, "%s leads no more", c.Name)
	})
	_ = g.Watch(ctx) // It ends with the stream.
	if err := context.Cause(ctx); looks != 2 || status.Code(err) != codes.PermissionDenied {
		t.Errorf("after %d looks: %v", looks, err)
	}
}

func TestRightsAreDescribedInWords(t *testing.T) {
	const fleet, jobs = "the view of the whole fleet", "jobs and secrets of tenant red"
	for binding, want := range map[string][]string{
		"finance":           {"the role finance", fleet},
		"operator at north": {fleet, "overrides at site north"},
		"admin in red":      {jobs, "the admin role of tenant red"},
		"user in red":       {jobs},
		"viewer in red":     {"the view of tenant red"},
	} {
		expect.Equal(t, binding, RightsOf(ann(Operator), annIs(binding)).Describe([]workload.TenantName{"red", "blue"}), want)
	}
	expect.Equal(t, "metrics", RightsOf(ann(Metrics), annIs("user")).Describe([]workload.TenantName{"red"}), []string{"the role metrics"})
}

func TestThePolicyNamesTheTenantsToSubmitFor(t *testing.T) {
	for want, policy := range map[string]config.Rules{
		"[default lab open]": bindings(t),
		"[blue red]":         annIs("user in red", "user in blue", "admin in red", "viewer in green"),
	} {
		expect.Equal(t, "tenants", fmt.Sprint(RightsOf(ann(Submitter), policy).SubmitsFor(policy.Set)), want)
	}
}

func TestTheFleetsFiguresNeedARole(t *testing.T) {
	expect.NoError(t, ann(Viewer).CheckFleetAccess())
	expectMessage(t, Caller{Name: "ann"}.CheckFleetAccess(), "has no permissions")
}

func TestATenantsViewerReadsItsAudit(t *testing.T) {
	expect.NoError(t, Authorize("/sluice.v1.Operator/ListAudit", RightsOf(ann(Viewer), annIs("viewer in red")).Caller))
}
