package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

func TestWhatCannotBeReadIsSaidInWords(t *testing.T) {
	s := serve(t)
	for _, c := range []struct{ method, path, body, want string }{
		{"GET", "/api/v1/jobs?limit=ten", "", `limit: \"ten\" is not a whole number`},
		{"GET", "/api/v1/jobs?limit=99999999999999999999", "", "is not in the range of its field"},
		{"GET", "/api/v1/jobs?all=perhaps", "", `all: \"perhaps\" is not true or false`},
		{"POST", "/api/v1/policies/plan", strings.Repeat("a", gateway.MaxBody+1), "the request is larger than 2 MiB"},
	} {
		code, body, _ := s.do(c.method, c.path, identity.Admin, c.body)
		if code != http.StatusBadRequest || !strings.Contains(body, c.want) {
			t.Errorf("%s %s: %d %s", c.method, c.path, code, body)
		}
	}
}

func TestANumberInAQueryMayHaveLeadingZeros(t *testing.T) {
	code, body, _ := serve(t).do("GET", "/api/v1/jobs?limit=07", identity.Admin, "")
	if code != http.StatusOK {
		t.Errorf("got %d %s, want %d", code, body, http.StatusOK)
	}
}
