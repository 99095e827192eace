package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnUpgradedClusterAnswersAsItsReleaseAndWarns(t *testing.T) {
	s := serve(t)
	(&neighbours{fake: s.fake, t: t}).keepAudit()
	s.must(state.Command{Raise: &state.SchemaRaised{To: state.Version10}})
	s.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, Keep: true}})
	const job = `{kind: Job, name: j, gang: {gpus: 1}, run: {command: [x]}, checkpoint: {dir: "/data/{job}"}}`
	calls := []struct {
		verb, path, body, behaviour string
		retired                     int
	}{
		{"GET", "/api/v1/status?board=wall", "", "lenient-requests", 400},
		{"GET", "/api/v1/jobs?phases=running", "", "lenient-requests", 400},
		{"GET", "/api/v1/audit?object=jobs/1", "", "lenient-filters", 400},
		{"GET", "/api/openapi.json", "", "swagger-2", 200},
		{"POST", "/api/v1/jobs", job, "root-checkpoint-dirs", 200},
	}
	for _, c := range calls {
		code, body, header := s.do(c.verb, c.path, identity.Operator, c.body)
		if warning := header.Get("Warning"); code != 200 || !strings.Contains(warning, c.behaviour) {
			t.Errorf("%s: got %d with the warning %q, want 200 and %s: %.200s", c.path, code, warning, c.behaviour, body)
		}
	}
	if code, _, _ := s.do("POST", "/api/v1/policies?dry_run=true", identity.Operator, "{kind: Tenant, name: t}"); code != 400 {
		t.Errorf("a dry run that the call lacks: got %d, want 400", code)
	}
	for role, want := range map[identity.Role]bool{identity.Operator: true, identity.Viewer: false} {
		_, body, _ := s.do("GET", "/api/v1/legacy", role, "")
		if job, caller := strings.Contains(body, `"job 1"`), strings.Contains(body, "a call by"); job != want || caller != want {
			t.Errorf("%s: got the job %t and a caller %t, want %t", role, job, caller, want)
		}
	}

	s.apply("{kind: Cluster, name: default, retire: [all]}")
	for _, c := range calls {
		if code, _, header := s.do(c.verb, c.path, identity.Operator, c.body); code != c.retired || header.Get("Warning") != "" {
			t.Errorf("%s once retired: got %d with the warning %q, want %d and none", c.path, code, header.Get("Warning"), c.retired)
		}
	}
}

func TestACopyOfPreview5CoversTheFirstNode(t *testing.T) {
	s := serve(t)
	s.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion, New: true}})
	o, nodes := &operator{core: s.fake.core(), log: quiet()}, []workload.NodeID{"a", "b"}
	expect.Equal(t, "a new cluster", o.nodesToCopy(t.Context(), nodes), nodes)
	s.apply("{kind: Cluster, name: default, behaveAs: preview-5}")
	expect.Equal(t, "as Preview 5", o.nodesToCopy(t.Context(), nodes), nodes[:1])
}
