package rest

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// tokens is a store that knows no token.
type tokens struct{}

func (*tokens) Bearer(string) (identity.BearerRecord, bool) { return identity.BearerRecord{}, false }

// starting is the token store of a server that has not caught up yet.
type starting struct{ tokens }

func (s *starting) Waiting() error {
	return workload.Errorf(workload.Unavailable, "this server has just started").Hint("try again")
}

// The dashboard stops for good at 401, so a temporary failure must be 503.
func TestTemporaryFailureIsNotUnauthorized(t *testing.T) {
	text, _, err := identity.NewBearer("someone", []identity.Role{identity.Viewer}, 1)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		store         identity.TokenStore
		authorization string
		code          int
	}{
		"it has just started":     {&starting{}, "Bearer " + text, http.StatusServiceUnavailable},
		"the token is not known":  {&tokens{}, "Bearer " + text, http.StatusUnauthorized},
		"none is shown":           {&starting{}, "", http.StatusUnauthorized},
		"what is shown is no one": {&starting{}, "Bearer x", http.StatusUnauthorized},
	} {
		h := &Handler{opts: Options{Guard: &identity.Guard{Tokens: c.store}}}
		r := httptest.NewRequest("GET", "/api/v1/events", nil)
		if c.authorization != "" {
			r.Header.Set("Authorization", c.authorization)
		}
		w := httptest.NewRecorder()
		h.requireToken(http.NotFoundHandler()).ServeHTTP(w, r)
		if w.Code != c.code || (w.Header().Get("WWW-Authenticate") != "") != (c.code == http.StatusUnauthorized) {
			t.Errorf("%s: got %d with %v, want %d", name, w.Code, w.Header(), c.code)
		}
	}
}
