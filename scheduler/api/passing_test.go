package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/workload"
)

// starting is a server's memory of tokens before it has caught up.
type starting struct{ tokens }

func (s *starting) Waiting() error {
	return workload.Errorf(workload.Unavailable, "this server has just started").Hint("try again")
}

// A page stops for good at 401. What passes by itself is 503, and the page goes on.
func TestAPassingStateIsNoRefusal(t *testing.T) {
	text, _, err := identity.NewBearer("someone", []identity.Role{identity.Viewer}, 1)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		store identity.TokenStore
		shown string
		code  int
	}{
		"it has just started":     {&starting{}, "Bearer " + text, http.StatusServiceUnavailable},
		"the token is not known":  {&tokens{}, "Bearer " + text, http.StatusUnauthorized},
		"none is shown":           {&starting{}, "", http.StatusUnauthorized},
		"what is shown is no one": {&starting{}, "Bearer x", http.StatusUnauthorized},
	} {
		h := &Handler{o: Options{Guard: &identity.Guard{Tokens: c.store}}}
		r := httptest.NewRequest("GET", "/api/v1/events", nil)
		if c.shown != "" {
			r.Header.Set("Authorization", c.shown)
		}
		w := httptest.NewRecorder()
		h.people(http.NotFoundHandler()).ServeHTTP(w, r)
		if w.Code != c.code || (w.Header().Get("WWW-Authenticate") != "") != (c.code == http.StatusUnauthorized) {
			t.Errorf("%s: %d %v", name, w.Code, w.Header())
		}
	}
}

// told is a core that says something else of the policy store.
type told struct {
	*fake
	text string
}

func (c told) PolicyState() (string, time.Duration, []config.Issue) { return c.text, 0, nil }

// A store with a document that cannot be used can be written all the same.
func TestTheStoresGauge(t *testing.T) {
	f, _ := working(t)
	for text, want := range map[string]string{"ok": "1", "ok, but Site/x is invalid": "1", "read policy: etcd did not answer": "0"} {
		w := httptest.NewRecorder()
		core := f.core()
		core.Policies = told{f, text}
		NewMetrics(core, nil).handler().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		if !strings.Contains(w.Body.String(), "sluice_policy_store_ok "+want+"\n") {
			t.Errorf("%q is not shown as %s", text, want)
		}
	}
}
