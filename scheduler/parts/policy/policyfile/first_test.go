package policyfile

import (
	"errors"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

// newFirstRig names the file with --first-policy, which has given the cluster two tenants.
func newFirstRig(t *testing.T) *rig {
	r := newRig(t)
	r.service.path = ""
	r.service.Begin(r.path)
	r.store(FirstActor, tenants("art:2", "lab:2"))
	return r
}

// ignored changes the file, and returns the keys of the changes that are reported as ignored.
func (r *rig) ignored(text string) string {
	r.write(text)
	f := r.service.result.Load().fault
	if f == nil {
		return ""
	}
	keys, _, _ := strings.Cut(strings.TrimPrefix(f.text, "The change of "), " in ")
	return keys
}

func TestAChangeOfTheFirstPolicyIsReportedUntilThePolicyHasIt(t *testing.T) {
	r := newFirstRig(t)
	first, edited := tenants("art:2", "lab:2"), tenants("art:2", "lab:3")
	r.follower = true
	expect.Equal(t, "on a follower", r.ignored(first), "")
	expect.Equal(t, "record of a follower", r.state.Settings[firstSetting].Index, 0)
	r.follower = false
	expect.Equal(t, "the same file", r.ignored(first), "")
	recorded := r.state.Settings[firstSetting].Index
	r.store("ann", tenants("art:5"))
	expect.Equal(t, "a user's change", r.ignored(first), "")
	expect.Equal(t, "an edit", r.ignored(edited), "Tenant/lab")
	expect.Equal(t, "record", r.state.Settings[firstSetting].Index, recorded)
	r.store("ann", tenants("lab:3"))
	expect.Equal(t, "once a user has made it too", r.ignored(edited), "")
	r.store("ann", tenants("lab:5"))
	expect.Equal(t, "a user's later change", r.ignored(edited), "")
	expect.Equal(t, "a mistake", r.ignored("{kind: Tenent}"), "")
}

func TestWithoutARecordOnlyWhatNoUserCanHaveCausedIsReported(t *testing.T) {
	const override = "---\n{kind: Override, name: stop, scope: {site: north}, use: park, reason: test}"
	edited := tenants("art:3", "lab:3", "new:2") + override
	r := newFirstRig(t)
	r.outage = errors.New("etcd is down")
	expect.Equal(t, "during an outage", r.ignored(edited), "")
	r.outage = nil
	expect.Equal(t, "an untouched policy", r.ignored(edited), "Tenant/art, Tenant/lab, Tenant/new")
	r.store("ann", tenants("art:5"))
	expect.Equal(t, "after a user's change", r.ignored(edited), "Tenant/lab")
}
