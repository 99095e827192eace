package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAChangedSecretNamesItsServicesUntilTheyRestart(t *testing.T) {
	n := newNeighbours(t)
	const (
		document = "{kind: Service, name: chat, tenant: red, job: {gang: {gpus: 1}, run: {command: [x], secrets: [key]}, value: {bid: 9 USD/GPU-h}}, serve: {}}"
		oldValue = `{"name":"key","value":"b2xk"}`
		newValue = `{"name":"key","value":"bmV3"}`
		advice   = "sluice service restart red/chat"
	)
	answers := func(who, verb, path, body string, status int, want string) string {
		t.Helper()
		code, got := n.ask(who, verb, "/api/v1/"+path, body)
		if code != status || !strings.Contains(got, want) {
			t.Fatalf("%s, %s %s: got %d %s, want %d with %s", who, verb, path, code, got, status, want)
		}
		return got
	}
	answers("rita", "POST", "secrets", oldValue, 200, `"outdated_services":[]`)
	answers("rita", "POST", "services", document, 200, `"outcome":"added"`)
	n.scale()
	answers("rita", "POST", "secrets", oldValue, 200, `"outdated_services":[]`)
	answers("rita", "POST", "secrets", newValue, 200, advice)
	answers("rita", "POST", "services", document, 200, advice)
	answers("rita", "GET", "services/chat", "", 200, `"old_secrets":["key"]`)

	answers("bob", "POST", "secrets", newValue, 200, `"outdated_services":[]`)
	answers("lars", "POST", "secrets", `{"name":"key","value":"bmV3","tenant":"red"}`, 200, `"outdated_services":[]`)
	answers("vito", "GET", "services/chat", "", 200, `"secrets_note":""`)
	answers("vito", "GET", "services/chat", "", 200, `"old_secrets":[]`)
	answers("vito", "POST", "services/chat/restart", "", 403, "")
	answers("bob", "POST", "services/chat/restart", "", 404, "there is no service")

	answers("lars", "POST", "services/chat/restart?dry_run=true", "", 200, `"restarted_by":""`)
	answers("lars", "POST", "services/chat/restart", "", 200, `"actor":"rita","revision":2`)
	answers("rita", "POST", "services", document, 200, `"outcome":"unchanged"`)
	answers("rita", "GET", "services/chat", "", 200, "a rolling update is under way")
	n.scale()
	n.scale()
	if got := answers("rita", "GET", "services/chat", "", 200, `"state":"ready"`); strings.Contains(got, "old value") {
		t.Errorf("got %s, want no old value after the restart", got)
	}

	answers("rita", "POST", "secrets/delete", `{"name":"key"}`, 200, advice) // The tenant's secret takes its place.
	n.apply("{kind: RoleBinding, name: rita, subjects: [rita], role: user, scope: {tenant: research}}")
	answers("rita", "POST", "secrets", oldValue, 200, `"outdated_services":[]`) // She no longer sees her service.
	answers("rita", "POST", "secrets/delete", `{"name":"key"}`, 200, `"warnings":[]`)
	answers("lars", "POST", "secrets/delete", `{"name":"key","tenant":"red"}`, 200, "cannot restart")
	answers("lars", "POST", "services/chat/restart", "", 409, "has a secret key")
}

func TestARestartIsCheckedAndPreviewedLikeAnUpdate(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	const document = "{kind: Service, name: chat, job: {gang: {gpus: 1}, run: {command: [v1], secrets: [key]}, value: {bid: 9 USD/GPU-h}}, serve: {}}"
	apply := func(program string) *sluicev1.ApplyServiceResponse {
		m, err := c.op.ApplyService(c.rita, &sluicev1.ApplyServiceRequest{Document: strings.Replace(document, "v1", program, 1)})
		expect.NoError(t, err)
		return m
	}
	fail := func() {
		svc := c.View().Services["red/chat"]
		c.must(state.Command{Scaled: &state.ServiceScaled{Service: "red/chat", Over: svc.Index, Wanted: 1, Result: state.TrialFailed,
			Reason: workload.Why(workload.CodeUpdateFailed)}})
	}
	restart := func(dryRun bool) string {
		m, err := c.op.RestartService(c.rita, &sluicev1.RestartServiceRequest{Name: "chat", DryRun: dryRun})
		return strings.Join(m.GetWarnings(), "\n") + refusal(err)
	}
	c.must(state.Command{Secret: &state.SecretChanged{Name: "key", Person: "rita", Sealed: []byte("x")}})
	apply("v1")
	c.scale()
	c.scale()
	m, err := c.op.PreviewStops(c.rita, &sluicev1.PreviewStopsRequest{RestartService: &sluicev1.RestartServiceRequest{Name: "chat"}})
	expect.NoError(t, err)
	expect.Equal(t, "when the replica stops", m.GetJobs()[0].GetWhen(), "replaced")

	apply("v2")
	fail()
	wantParts(t, restart(true), "the last update has failed, and the restart tries it again")
	expect.Equal(t, "the outcome of going back", apply("v1").GetOutcome(), "changed")
	expect.Equal(t, "the warnings of a plain restart", restart(false), "")
	fail()
	expect.Equal(t, "those after a failed one", restart(true), "")
	again := apply("v1")
	wantParts(t, again.GetOutcome()+": "+strings.Join(again.GetWarnings(), "\n"), "unchanged: ", "the last restart has failed")

	c.must(state.Command{Secret: &state.SecretChanged{Name: "key", Person: "rita"}})
	wantParts(t, restart(true), "has a secret key")
}

// servingWithSecrets has rita's service chat, whose two replicas use her secrets a and b.
func servingWithSecrets(t *testing.T) (c *sharedCluster, document string, set func(name, value string) *sluicev1.Secret) {
	c = newSharedCluster(t, config.LimitsEnforced, "")
	document = "{kind: Service, name: chat, replicas: {min: 2, max: 2}, job: {gang: {gpus: 1}, run: {command: [v1], secrets: [b, a]}}, serve: {}}"
	set = func(name, value string) *sluicev1.Secret {
		m, err := c.op.SetSecret(c.rita, &sluicev1.SetSecretRequest{Name: name, Value: []byte(value)})
		expect.NoError(t, err)
		return m
	}
	set("a", "old")
	set("b", "old")
	_, err := c.op.ApplyService(c.rita, &sluicev1.ApplyServiceRequest{Document: document})
	expect.NoError(t, err)
	c.scale()
	return c, document, set
}

func TestTheWarningOfOldSecretsNamesEachOnceUntilAnUpdateReplacesThem(t *testing.T) {
	c, document, set := servingWithSecrets(t)
	set("b", "new")
	m := set("a", "new")
	const warning = "service red/chat still has the old value of secret a, b in 2 replicas; for the new value, run: sluice service restart red/chat"
	expect.Equal(t, "services and warnings", [][]string{m.GetOutdatedServices(), m.GetWarnings()}, [][]string{{"red/chat"}, {warning}})
	for text, want := range map[string]bool{document: true, strings.Replace(document, "v1", "v2", 1): false} {
		applied, err := c.op.ApplyService(c.rita, &sluicev1.ApplyServiceRequest{Document: text, DryRun: true})
		expect.NoError(t, err)
		expect.Equal(t, "the warning if the service is "+applied.GetOutcome(), slices.Contains(applied.GetWarnings(), warning), want)
	}
}

func TestARepeatedRestartHappensOnceAndNamesItsAuthorUntilTheNextUpdate(t *testing.T) {
	c, document, _ := servingWithSecrets(t)
	req := &sluicev1.RestartServiceRequest{Name: "chat", RequestId: string(state.NewRequestID(c.Wall(), "restart"))}
	for range 2 {
		m, err := c.op.RestartService(c.lea, req)
		expect.NoError(t, err)
		expect.Equal(t, "revision and author", fmt.Sprint(m.GetService().GetRevision(), " ", m.GetService().GetRestartedBy()), "2 lea")
	}
	m, err := c.op.ApplyService(c.rita, &sluicev1.ApplyServiceRequest{Document: strings.Replace(document, "v1", "v2", 1)})
	expect.NoError(t, err)
	expect.Equal(t, "the author after an update", m.GetService().GetRestartedBy(), "")
}

func TestOnlyThoseWhoControlAServiceChangeOrRestartIt(t *testing.T) {
	c, document, _ := servingWithSecrets(t)
	c.apply("{kind: RoleBinding, name: ron, role: submitter, subjects: [ron], scope: {tenant: red}}")
	ron := as(t, "ron", identity.Submitter)
	c.want("a colleague's restart", workload.Denied)(c.op.RestartService(ron, &sluicev1.RestartServiceRequest{Name: "chat", DryRun: true}))
	_, err := c.op.ApplyService(ron, &sluicev1.ApplyServiceRequest{Document: document, DryRun: true})
	wantParts(t, refusal(err), "ron may not change it")
	for who, want := range map[context.Context]bool{c.rita: true, ron: false} {
		expect.Equal(t, "may change", c.op.(*operator).service(rights(who, c.View()), c.View(), c.View().Services["red/chat"]).GetMayChange(), want)
	}
}
