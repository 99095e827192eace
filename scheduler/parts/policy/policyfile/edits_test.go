package policyfile

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAFirstApplicationIsRefusedOnlyForTheChangesOfUsers(t *testing.T) {
	for name, c := range map[string]struct {
		before func(*rig)
		want   string
	}{
		"the first policy":    {func(r *rig) { r.store(FirstActor, tenants("lab:2")) }, ""},
		"an earlier file":     {func(r *rig) { r.store(actorPrefix+"old.yaml", tenants("lab:2")) }, ""},
		"another document":    {func(r *rig) { r.store("ann", tenants("art:2")) }, ""},
		"a user's document":   {func(r *rig) { r.store("ann", tenants("lab:2")) }, "Tenant/lab  fairShare 2 -> 3 (changed by ann)"},
		"an unknown author":   {func(r *rig) { r.store("", tenants("lab:2")) }, "Tenant/lab  fairShare 2 -> 3"},
		"a restored document": {func(r *rig) { r.store("restore", tenants("lab:2")) }, "Tenant/lab  fairShare 2 -> 3"},
		"a restore without it": {func(r *rig) { r.store("restore", tenants("art:2")) },
			"Tenant/lab is added (a user may have deleted it before the policy was restored)"},
		"a user's deletion": {func(r *rig) {
			r.store(FirstActor, tenants("lab:2", "art:2"))
			r.store("ann", "", "Tenant/lab")
		}, "Tenant/lab comes back (deleted by ann)"},
		"a file's deletion after a restore": {func(r *rig) {
			r.store("restore", tenants("lab:2", "art:2"))
			r.store(actorPrefix+"old.yaml", "", "Tenant/lab")
		}, ""},
		"only the edited field counts": {func(r *rig) {
			r.store(FirstActor, tenants("lab:2"))
			r.store("ann", "{kind: Tenant, name: lab, fairShare: 2, borrow: 1 GPU}")
		}, "Tenant/lab  borrow 1 GPU -> none (changed by ann)"},
	} {
		r := newRig(t)
		c.before(r)
		status := r.write(tenants("lab:3"))
		_, got, _ := strings.Cut(status.Text, "would replace what users have set: ")
		expect.Equal(t, name, got, c.want)
		expect.Equal(t, name+": applied", status.State == wire.PolicyFileApplied, c.want == "")

		status = r.write(tenants("lab:3") + " " + overwriteLine + "\n")
		expect.Equal(t, name+": on request", status.State, wire.PolicyFileApplied)
		expect.Equal(t, name+": incidents", r.incidents(), nil)
	}
}

func TestALaterApplicationWarnsOfTheChangesThatItReplaces(t *testing.T) {
	const replaces = "it replaces a user's change: "
	for name, late := range map[string]error{"in time": nil, "late": &workload.Error{Kind: workload.Unavailable, Kept: true}} {
		r := newRig(t)
		r.write(tenants("art:2", "gone:2", "lab:2", "plain:2"))
		r.store("ann", tenants("art:5", "lab:5"), "Tenant/gone")
		r.restore()
		r.late = late
		r.write(tenants("gone:2", "lab:3", "new:2", "plain:3"))
		r.service.Pass(t.Context())
		expect.Equal(t, "warnings "+name, r.service.Status().Warnings, []string{
			"Tenant/art has left the file, but stays because a user has changed it (to remove it: sluice policy delete Tenant/art)",
			replaces + "Tenant/gone comes back", replaces + "Tenant/lab  fairShare 5 -> 3",
		})
		expect.Equal(t, "warnings of the next change", r.write(tenants("gone:2", "lab:4", "new:2")).Warnings, nil)
	}
}

func TestOnlyTheFirstTextsAreShown(t *testing.T) {
	expect.Equal(t, "at the limit", joinFirst([]string{"a", "b"}, 2), "a; b")
	expect.Equal(t, "beyond it", joinFirst([]string{"a", "b", "c"}, 2), "a; b; and 1 more")
}
