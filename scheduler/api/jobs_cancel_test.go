package api

import (
	"bytes"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/api/rest"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// One call cancels all the jobs that it names, or none.
func TestCancelSeveralJobs(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	store, shown := &tokens{recs: map[string]identity.BearerRecord{}}, map[string]string{}
	for _, name := range []string{"eve", "bob"} {
		text, rec, err := identity.NewBearer(name, []identity.Role{identity.Submitter}, 1)
		if err != nil {
			t.Fatal(err)
		}
		store.recs[rec.ID], shown[name] = rec, text
	}
	f.apply("{kind: RoleBinding, name: a, role: user, subjects: [eve, bob], scope: {tenant: research}}")
	h, err := rest.NewHandler(restOptions(f, op, binders{store, f}))
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	post := func(name, path, body string, want int) {
		t.Helper()
		r := httptest.NewRequestWithContext(t.Context(), "POST", "/api/v1/jobs"+path, strings.NewReader(body))
		r.Header.Set("Authorization", "Bearer "+shown[name])
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != want {
			t.Fatalf("%.60s: %d, want %d: %s", path, w.Code, want, w.Body)
		}
	}
	for _, name := range []string{"eve", "eve", "eve", "bob"} {
		post(name, "", "{kind: Job, name: j, tenant: research, gang: {gpus: 1}, run: {command: [x]}}", 200)
	}
	before := f.bytes()
	for query, want := range map[string]int{"ids=2&ids=4": 403, "ids=2&ids=9": 404, "ids=j": 400, "ids=2" + strings.Repeat("&ids=2", workload.MaxCancelled): 400} {
		post("eve", "/1/cancel?"+query, "", want)
		if !bytes.Equal(before, f.bytes()) {
			t.Fatalf("%.60s has changed the state", query)
		}
	}
	post("eve", "/1/cancel?ids=2&ids=3", "", 200)
	for id := workload.JobID(1); id <= 4; id++ {
		if phase := f.View().Jobs.At(id).Phase; (phase == workload.Cancelled) != (id < 4) {
			t.Errorf("job %d is %s", id, phase)
		}
	}
}

func TestACancellationNamesItsAuthorOnlyOnceEveryServerCanReadThat(t *testing.T) {
	f, _ := working(t)
	sue := as(t, "sue", identity.Submitter)
	expect.Equal(t, "before", prepareCancel(sue, f.View(), state.Job{ID: 1}), &state.JobCancelled{Job: 1})
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	expect.Equal(t, "after", prepareCancel(sue, f.View(), state.Job{ID: 1}), &state.JobCancelled{Job: 1, By: "sue"})
}
