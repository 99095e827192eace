package api

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// paths says of every pattern that the HTTP face answers by itself who gets through. What is
// behind the gateway is in routes. A test of package rest fails when a pattern is added.
var paths = map[string]string{
	"GET /healthz": "nobody", "GET /readyz": "nobody", "/": "nobody",
	"GET /api/login": "nobody", "GET /login": "nobody", "GET /login/callback": "nobody", "POST /logout": "nobody", "POST /session/link": "link",
	"GET /api/v1/cluster/snapshot": "admin", "/api/": "routes", "GET /api/openapi.json": "nobody", "GET /api/swagger.json": "nobody", "POST /session": "token",
	"GET /api/v1/endpoints/prometheus": "reader",

	"GET /api/v1/events": "reader", "GET /api/v1/endpoints/traefik": "reader", "GET /allocation": "reader", "GET /allocation/compute": "reader",
	"POST /api/v1/code": "submitter", "POST /api/v1/data/piece": "submitter", "GET /metrics": "token", "GET /metrics/devices": "token",
}

// Every path of its own by every role, and by who shows nothing.
func TestWhoMayTakeWhichPath(t *testing.T) {
	s := serve(t)
	checks := 0
	for _, pattern := range slices.Sorted(maps.Keys(paths)) {
		who := paths[pattern]
		method, path, ok := strings.Cut(pattern, " ")
		if !ok {
			method, path = "GET", pattern
		}
		if who == "routes" || path == "/api/v1/events" { // whose answer never ends: it is Watch
			continue
		}
		for _, role := range append([]identity.Role{""}, identity.PeopleRoles()...) {
			address := path
			if strings.HasPrefix(path, "/allocation") {
				address += "?window=7d"
			}
			code, body, _ := s.do(method, address, role, "")
			refused := code == 401 || code == 403
			may := who == "nobody" || (role != "" && (who == "token" || (who == "reader" && role != identity.Metrics) || (who == "admin" && role == identity.Admin)))
			may = may || (who == "submitter" && slices.Contains([]identity.Role{identity.Submitter, identity.Operator, identity.Admin}, role))
			if path == "/login" || path == "/login/callback" { // there is no provider here
				refused = false
			}
			if refused == may {
				t.Errorf("%s %s by %q: %d %.200s", method, path, role, code, body)
			}
			checks++
		}
	}
	t.Logf("%d pairs of path and role", checks)
}

// A token that the page was opened with becomes a cookie that scripts cannot read, of this
// cluster alone, and goes when its person says so.
func TestTokenBecomesASession(t *testing.T) {
	s := serve(t)
	kept := func(head http.Header) *http.Cookie {
		for _, c := range (&http.Response{Header: head}).Cookies() {
			if c.Value != "" {
				return c
			}
		}
		return nil
	}
	code, body, head := s.do("POST", "/session", identity.Viewer, "")
	c := kept(head)
	if code != 204 || c == nil || !c.HttpOnly || c.Secure || c.SameSite != http.SameSiteStrictMode || !strings.HasSuffix(s.url, strings.TrimPrefix(c.Name, "sluice-session-")) {
		t.Fatalf("%d %s %v", code, body, c)
	}
	if code, body, _ := s.do("GET", "/api/v1/caller", "", "", "Cookie", c.Name+"="+c.Value); code != 200 || !strings.Contains(body, "the-viewer") {
		t.Errorf("with the cookie alone: %d %s", code, body)
	}
	if _, _, head := s.do("POST", "/session", identity.Viewer, "", "X-Forwarded-Proto", "https"); kept(head) == nil || !kept(head).Secure || !strings.HasPrefix(kept(head).Name, "__Host-") {
		t.Errorf("behind a proxy with TLS: %v", kept(head))
	}
	if code, _, head := s.do("POST", "/logout", "", "", "Cookie", c.Name+"="+c.Value); code != 204 || !strings.Contains(strings.Join(head.Values("Set-Cookie"), "\n"), c.Name+"=;") {
		t.Errorf("logout: %d %v", code, head)
	}
	if code, _, _ := s.do("POST", "/session", "", "", "Authorization", "Bearer x"); code != 401 {
		t.Errorf("no token: %d", code)
	}
}
