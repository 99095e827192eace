package policyfile

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
)

func TestWarningsAreAnIncidentOfTheLeaderForADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.write(tenants("lab:2"))
		r.store("ann", tenants("lab:5"))
		r.write(tenants("lab:3"))
		time.Sleep(alertFor - time.Millisecond)
		expect.Equal(t, "just within the day", r.incidents(), []string{incident.PolicyFileWarningsCheck})
		r.follower = true
		expect.Equal(t, "on a follower", r.incidents(), nil)
		r.follower = false
		time.Sleep(time.Millisecond)
		expect.Equal(t, "after the day", r.incidents(), nil)
	})
}

func TestTheStatusFollowsTheFileAndThePolicy(t *testing.T) {
	r := newRig(t)
	expectState := func(when, want, words string, incidents ...string) {
		t.Helper()
		if got := r.service.Status(); got.State != want || !strings.Contains(got.Text, words) || !slices.Equal(r.incidents(), incidents) {
			t.Errorf("%s: got %v with the incidents %q, want %s, %q and %q", when, got, r.incidents(), want, words, incidents)
		}
	}
	own := incident.PolicyFileCheck("s1")
	expectState("before the first pass", wire.PolicyFilePending, "has no result yet")
	r.write("# nothing\n")
	expectState("with only a comment", wire.PolicyFileEmpty, "has no documents")
	expect.Equal(t, "next step", r.write("{kind: Tenent}").Next, "correct the file, and the server applies it by itself")
	expectState("with a mistake", wire.PolicyFileRefused, "is refused", own)
	r.store("ann", tenants("art:2"))
	expectState("after a change of the policy", wire.PolicyFilePending, "has no result yet", own)
	r.write(tenants("lab:2"))
	r.store("ann", tenants("art:3"))
	expectState("after its correction", wire.PolicyFileApplied, "is applied")
	r.follower = true
	r.write(tenants("lab:3"))
	expectState("ahead of the leader's file", wire.PolicyFilePending, "has no result yet")
	expect.NoError(t, errors.Join(os.Remove(r.path), os.Mkdir(r.path, 0o700)))
	r.service.Pass(t.Context())
	r.service.Pass(t.Context())
	expectState("as a folder", wire.PolicyFileRefused, "it is not a regular file", own)
	r.service.path = ""
	expect.Equal(t, "status without the flag", r.service.Status(), nil)
}
