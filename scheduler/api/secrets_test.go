package api

import (
	"bytes"
	"context"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A secret is its owner's or its tenant's, the state has it sealed, and a job gets only what
// its submitter may name.
func TestSecrets(t *testing.T) {
	fine := kindOf(nil)
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.apply("{kind: RoleBinding, name: a, role: user, subjects: [alice], scope: {tenant: research}}")
	f.apply("{kind: RoleBinding, name: b, role: operator, subjects: [lea], scope: {tenant: research}}")
	set := func(who, name, tenant string, value string) workload.Kind {
		_, err := op.SetSecret(as(t, who, identity.Submitter), &sluicev1.SetSecretRequest{Name: name, Tenant: tenant, Value: []byte(value)})
		return kindOf(err)
	}
	for _, c := range []struct {
		who, name, tenant, value string
		want                     workload.Kind
	}{
		{"alice", "own", "", "canary", fine}, {"lea", "shared", "research", "canary", fine},
		{"alice", "shared", "research", "x", workload.Denied}, {"bob", "shared", "research", "x", workload.Denied}, {"lea", "k", "nowhere", "x", workload.NotFound},
		{"alice", "No", "", "x", workload.Invalid}, {"alice", "empty", "", "", workload.Invalid}, {"alice", "long", "", string(make([]byte, workload.MaxSecret+1)), workload.Invalid},
	} {
		if got := set(c.who, c.name, c.tenant, c.value); got != c.want {
			t.Errorf("%s sets %s of %q: %v, want %v", c.who, c.name, c.tenant, got, c.want)
		}
	}
	if bytes.Contains(f.bytes(), []byte("canary")) {
		t.Error("the state has a value")
	}
	for who, want := range map[string]int{"alice": 2, "lea": 1, "bob": 0} {
		if m, err := op.ListSecrets(as(t, who, identity.Submitter), &sluicev1.ListSecretsRequest{}); err != nil || len(m.Secrets) != want {
			t.Errorf("%s sees %v, %v", who, m, err)
		}
	}
	submit := func(who, names string) workload.Kind {
		_, err := op.SubmitJob(as(t, who, identity.Submitter), &sluicev1.SubmitJobRequest{DryRun: true,
			Document: "{kind: Job, name: j, tenant: research, gang: {gpus: 1}, run: {command: [x], " + names + "}, value: {bid: 2 USD/GPU-h}}"})
		return kindOf(err)
	}
	if a, b := submit("alice", "secrets: [own], secretFiles: [shared]"), submit("lea", "secrets: [own]"); a != fine || b != workload.NotFound {
		t.Errorf("alice's job: %v, lea's with alice's secret: %v", a, b)
	}
	before := f.View().Secrets["research/shared/"]
	if m, err := op.RotateSecrets(as(t, "ada", identity.Admin), &sluicev1.RotateSecretsRequest{}); err != nil || m.Secrets != 2 {
		t.Errorf("%v, %v", m, err)
	}
	after := f.View().Secrets["research/shared/"]
	value, err := f.Seal().Open(after.Key(), after.Sealed)
	if string(value) != "canary" || err != nil || bytes.Equal(before.Sealed, after.Sealed) || after.Version != before.Version {
		t.Errorf("sealed anew: %q, %v, %+v", value, err, after)
	}
	if _, err := f.Seal().Open("research/other/", after.Sealed); workload.KindOf(err) != workload.Denied {
		t.Errorf("under another name: %v", err)
	}
	if _, err := op.DeleteSecret(as(t, "alice", identity.Submitter), &sluicev1.DeleteSecretRequest{Name: "own"}); err != nil || len(f.View().Secrets) != 1 {
		t.Error(err)
	}
}

func TestANameMeansTheOnlyNamesakeWhoHasTheSecret(t *testing.T) {
	f, _ := withTwoBobs(t)
	for _, step := range []struct{ sets, want workload.UserID }{{"kim", "bob"}, {"bob~2", "bob~2"}, {"bob", "bob"}} {
		f.must(state.Command{Secret: &state.SecretChanged{Name: "key", Person: step.sets, Sealed: []byte("x")}})
		expect.Equal(t, "once "+string(step.sets)+" has it", secretOwner(f.View(), "key", "bob"), step.want)
	}
}

func TestWhoseSecretAPersonNamesAndWhoSeesItListed(t *testing.T) {
	f, op := withTwoBobs(t)
	f.must(state.Command{Secret: &state.SecretChanged{Name: "key", Person: "bob~2", Sealed: []byte("sealed with another key")}})
	kim, olga, ada := as(t, "kim", identity.Submitter), as(t, "olga", identity.Operator), as(t, "ada", identity.Admin)
	_, err := op.SetSecret(kim, &sluicev1.SetSecretRequest{Name: "own", Value: []byte("x")})
	expect.NoError(t, err)
	listed := func(who context.Context) map[string]bool {
		m, err := op.ListSecrets(who, &sluicev1.ListSecretsRequest{})
		expect.NoError(t, err)
		unreadable := map[string]bool{}
		for _, s := range m.GetSecrets() {
			unreadable[s.GetName()] = s.GetUnreadable()
		}
		return unreadable
	}
	expect.Equal(t, "kim's list", listed(kim), map[string]bool{"own": false})
	expect.Equal(t, "an operator's list", listed(olga), map[string]bool{"own": false, "key": true})
	expect.Equal(t, "an admin's list", listed(ada), listed(olga))
	_, err = op.DeleteSecret(kim, &sluicev1.DeleteSecretRequest{Name: "key", Person: "bob"})
	expect.Equal(t, "kim's deletion of bob's", kindOf(err), workload.Denied)
	_, err = op.DeleteSecret(olga, &sluicev1.DeleteSecretRequest{Name: "key", Person: "bob"})
	expect.NoError(t, err)
	_, err = op.DeleteSecret(kim, &sluicev1.DeleteSecretRequest{Name: "own", Person: "kim"})
	expect.NoError(t, err)
	expect.Equal(t, "the list after both deletions", listed(olga), map[string]bool{})
}
