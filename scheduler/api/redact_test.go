package api

import (
	"bytes"
	"maps"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api/rest"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// neighbours is a cluster that requires bindings, with people of the tenants research and red.
type neighbours struct {
	*fake
	t       *testing.T
	op      sluicev1.OperatorServer
	handler *rest.Handler
	tokens  map[string]string
}

var neighbourRoles = map[string]identity.Role{
	"rita": identity.Submitter, "lars": identity.Operator, "vito": identity.Viewer, "fina": identity.Finance, // of red
	"sam": identity.Submitter, "olga": identity.Operator, // without a binding
	"bob": identity.Submitter, "vera": identity.Viewer, "ada": identity.Admin,
}

func newNeighbours(t *testing.T) *neighbours {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.apply("{kind: Tenant, name: red}")
	f.apply("{kind: Cluster, name: default, bindings: required}")
	for name, rest := range map[string]string{"rita": "user, scope: {tenant: red}", "lars": "operator, scope: {tenant: red}", "vito": "viewer, scope: {tenant: red}",
		"fina": "finance, scope: {tenant: red}", "bob": "user, scope: {tenant: research}", "vera": "viewer"} {
		f.apply("{kind: RoleBinding, name: " + name + ", subjects: [" + name + "], role: " + rest + "}")
	}
	n, store := &neighbours{fake: f, t: t, op: op, tokens: map[string]string{}}, &tokens{recs: map[string]identity.BearerRecord{}}
	for name, role := range neighbourRoles {
		text, rec, err := identity.NewBearer(name, []identity.Role{role}, 1)
		if err != nil {
			t.Fatal(err)
		}
		store.recs[rec.ID], n.tokens[name] = rec, text
		f.must(state.Command{Bearer: &state.BearerIssued{ID: rec.ID, Name: name, Roles: []string{string(role)}}})
	}
	var err error
	if n.handler, err = rest.NewHandler(restOptions(f, op, binders{store, f})); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.handler.Close() })
	return n
}

func (n *neighbours) ask(name, verb, path, body string) (int, string) {
	r := httptest.NewRequestWithContext(n.t.Context(), verb, path, strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+n.tokens[name])
	w := httptest.NewRecorder()
	n.handler.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

// answersTenants are the routes that answer a tenant's viewer. All others refuse, also those that
// come later. The fake keeps no books, and says so with 503.
var answersTenants = []string{"GetAnswerProgress", "GetBooks", "GetCaller", "GetDiskUsage", "ListIncidents", "ListStatements",
	"GetStatus", "ListAudit", "ListEndpoints", "ListGpus", "ListJobs", "ListLegacy", "ListNodes", "ListPolicies", "ListServices", "PriceJob"}

// Four roles of one tenant and two tokens without a binding take every route, while a job of
// another tenant runs.
func TestNothingCrossesTheBorder(t *testing.T) {
	n := newNeighbours(t)
	if code, body := n.ask("bob", "POST", "/api/v1/jobs", "{kind: Job, name: canary, tenant: research, gang: {gpus: 4}, run: {command: [/canary]}, value: {bid: 2.345 USD/GPU-h}}"); code != 200 {
		t.Fatal(body)
	}
	n.work()
	all := append(everyRoute(t), route{verb: "GET", path: "/metrics"}, route{verb: "GET", path: "/metrics/devices"}, route{verb: "GET", path: "/api/v1/jobs?all=true&counts=true", method: "ListJobs"},
		route{verb: "GET", path: "/api/v1/books?by=tenant,job,person", method: "GetBooks"}, route{verb: "GET", path: "/api/v1/jobs/canary"},
		route{verb: "GET", path: "/api/v1/policies?name=x"})
	checks := 0
	for _, name := range []string{"rita", "lars", "vito", "fina", "sam", "olga"} {
		bound := name != "sam" && name != "olga"
		for _, r := range all {
			if r.method == "Watch" && bound { // never ends
				continue
			}
			before, jobBefore := n.bytes(), n.View().Jobs.At(1)
			code, body := n.ask(name, r.verb, strings.NewReplacer("{id}", "1", "{node}", "n01", "{name}", "x").Replace(r.path), bodies[r.method])
			own := (bound && strings.HasSuffix(r.method, "Secret")) || (bound && (r.method == "ListSecrets" || r.method == "SubmitJob")) // for their own tenant
			if r.method == "ChangeJobs" && code == 200 {                                                                                 // Its answer lists the refusals, and the log remembers them.
				if !strings.Contains(body, `"kind":"not_found"`) || !reflect.DeepEqual(jobBefore, n.View().Jobs.At(1)) {
					t.Errorf("%s %s by %s: got %.200s, want not_found and an unchanged job", r.verb, r.path, name, body)
				}
			} else if (!own && (code == 200 || code == 503) != (bound && slices.Contains(answersTenants, r.method))) || (!own && !bytes.Equal(before, n.bytes())) {
				t.Errorf("%s %s by %s: %d %.200s", r.verb, r.path, name, code, body)
			}
			for _, word := range []string{"research", "bob", "2345000", `"name":"canary"`, `"revenue":9`, `"job":"1"`} {
				if strings.Contains(body, word) {
					t.Errorf("%s %s tells %s of %s: %.400s", r.verb, r.path, name, word, body)
				}
			}
			checks++
		}
	}
	t.Logf("%d pairs of route and person", checks)
	for _, job := range []string{"tenant: research", "tenant: red, after: [{job: canary}]", "tenant: red, after: [{job: '1'}]"} {
		if code, body := n.ask("rita", "POST", "/api/v1/jobs", "{kind: Job, name: j, gang: {gpus: 1}, run: {command: [x]}, "+job+"}"); code != 403 && code != 404 {
			t.Errorf("%s: %d %s", job, code, body)
		}
	}
	if _, body := n.ask("bob", "GET", "/api/v1/jobs", ""); !strings.Contains(body, `"name":"canary"`) {
		t.Errorf("bob does not see his job: %s", body)
	}
	if _, body := n.ask("bob", "GET", "/api/v1/status", ""); strings.Contains(body, `"net"`) {
		t.Errorf("bob sees the fleet's money: %s", body)
	}
}

func TestATenantReadsItsOwnChargesAlone(t *testing.T) {
	rita := identity.Caller{Name: "rita", Tenants: []workload.TenantName{"red"}}
	if err := restrictRequest(&sluicev1.GetBooksRequest{Depreciation: true}, rita); err == nil {
		t.Error("a tenant asks for depreciation: got no error, want a refusal")
	}
	req := &sluicev1.GetBooksRequest{}
	if err := restrictRequest(req, rita); err != nil || !slices.Equal(req.Where, []string{"tenant=red"}) {
		t.Errorf("asks for %v: %v", req.Where, err)
	}
	if err := restrictRequest(&sluicev1.GetBooksRequest{Where: []string{"tenant=blue"}}, rita); workload.KindOf(err) != workload.Denied {
		t.Errorf("another tenant: %v", err)
	}
	event := &sluicev1.WatchResponse{Jobs: []*sluicev1.JobEvent{{Tenant: "blue"}, {Tenant: "red"}}, Documents: []*sluicev1.DocumentEvent{{Name: "blue"}}}
	restrictResponse(event, rita, costFilter{})
	if len(event.Jobs) != 1 || strings.Contains(event.String(), "blue") {
		t.Errorf("hears %v", event)
	}
}

func TestAChangeNamesWhoGainsAndLoses(t *testing.T) {
	n := newNeighbours(t)
	plan := func(document string, remove ...string) string {
		m, err := n.op.PlanPolicy(as(t, "ada", identity.Admin), &sluicev1.PlanPolicyRequest{Document: document, Delete: remove})
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(m.Notes, "\n")
	}
	if got := plan("", "RoleBinding/lars"); got != "lars loses jobs and secrets of tenant red; the admin role of tenant red" {
		t.Errorf("a binding goes: %s", got)
	}
	const optional = "{kind: Cluster, name: default, bindings: optional}"
	if got := plan(optional); !strings.Contains(got, "olga gains") || !strings.Contains(got, "the role operator") || strings.Contains(got, "ada") {
		t.Errorf("bindings become optional: %s", got)
	}
	n.apply("{kind: RoleBinding, name: olga, subjects: [olga], role: operator}")
	if code, body := n.ask("olga", "POST", "/api/v1/policies", optional); code != 403 {
		t.Errorf("an operator makes bindings optional: %d %s", code, body)
	}
	n.apply(optional)
	if got := plan("", "RoleBinding/rita", "RoleBinding/lars"); !strings.Contains(got, "sam gains jobs and secrets of tenant red") {
		t.Errorf("a tenant opens: %s", got)
	}
}

func TestKeysOfFeedsAreMasked(t *testing.T) {
	n := newNeighbours(t)
	const feed = "{kind: Feed, name: paid, unit: USD/BTC, sources: [{url: 'http://127.0.0.1:1/day?api_key=example-key', path: $.price}]}"
	n.apply(feed)
	for _, name := range slices.Sorted(maps.Keys(neighbourRoles)) {
		_, listed := n.ask(name, "GET", "/api/v1/policies", "")
		_, planned := n.ask(name, "POST", "/api/v1/policies/plan", strings.Replace(feed, "example-key", "other", 1))
		if strings.Contains(listed, "example-key") != (name == "ada") || strings.Contains(planned, "example-key") != (name == "ada") {
			t.Errorf("%s reads %.300s and %.300s", name, listed, planned)
		}
	}
}

func TestAMemberSeesANodesSizeButNotItsAddress(t *testing.T) {
	m := &sluicev1.ListNodesResponse{Nodes: []*sluicev1.Node{{Id: "n1", Processors: 8, Memory: 9, Address: "n1.example"}}}
	restrictResponse(m, identity.Caller{}, costFilter{})
	wantMessage(t, "the node", m.GetNodes()[0], &sluicev1.Node{Id: "n1", Processors: 8, Memory: 9})
}
