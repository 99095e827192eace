package scheduler

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

const bindings = `kind: Tenant
name: research
---
kind: Site
name: north
zone: UTC
power: {cap: 1MW}
---
kind: RoleBinding
name: watchers
role: viewer
subjects: ["group:staff"]
---
kind: RoleBinding
name: leads
role: operator
subjects: ["group:research-leads"]
scope: {tenant: research}
---
kind: RoleBinding
name: north
role: operator
subjects: ["group:north"]
scope: {site: north}
`

// loginServer is a server whose people log in at a provider, and an admin's token of it.
func loginServer(t *testing.T, p *oidcProvider) (*Server, string) {
	t.Helper()
	g := newTestGroup(t)
	g.login = login.Config{Issuer: p.URL, Client: clientID, Name: "email", Groups: "groups", Life: time.Hour}
	s := g.start("s1")
	wait.Until(g.t, "s1 leads and reads all commands", func() bool { return s.leads() && s.machine.View().Agreed() == state.SchemaVersion })
	admin, err := s.IssueToken(t.Context(), "person", "ann", []string{"admin"}, 0, "test")
	if err != nil {
		t.Fatal(err)
	}
	op := sluicev1.NewOperatorClient(connectClient(t, s))
	if _, err := op.ApplyPolicy(metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+admin), &sluicev1.ApplyPolicyRequest{Document: bindings}); err != nil {
		t.Fatal(wire.FromStatus(err))
	}
	return s, admin
}

type browser struct {
	t *testing.T
	http.Client
	base string
}

func newBrowser(t *testing.T, s *Server) *browser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &browser{t: t, Client: http.Client{Jar: jar}, base: "http://" + s.HTTPAddr()}
}

func (b *browser) do(method, path, from string) (int, string) {
	b.t.Helper()
	r, err := http.NewRequestWithContext(b.t.Context(), method, b.base+path, nil)
	if err != nil {
		b.t.Fatal(err)
	}
	r.Header.Set("Sec-Fetch-Site", from)
	resp, err := b.Do(r)
	if err != nil {
		b.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return resp.StatusCode, resp.Request.URL.Path + "?" + resp.Request.URL.RawQuery + " " + string(text)
}

// A person logs in on the page: who they are the provider says, and what they may do the
// bindings of their groups, in the tenant or the site of each.
func TestLoginByPage(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	s, _ := loginServer(t, p)
	for _, c := range []struct {
		claims map[string]any
		code   int
		says   string
		may    []string // of the calls below
	}{
		{map[string]any{"email": "bob@example.org", "email_verified": true, "groups": []string{"staff", "golf"}}, 200, "", []string{"GetStatus"}},
		{map[string]any{"email": "lea@example.org", "groups": []string{"research-leads"}}, 200, "", []string{"GetStatus", "SubmitJob"}},
		{map[string]any{"email": "nora@example.org", "groups": "north"}, 200, "", []string{"GetStatus", "ApplyPolicy"}},
		{map[string]any{"email": "eve@example.org", "groups": []string{"golf"}}, 403, "no RoleBinding names them or any of their groups (golf)", nil},
		{map[string]any{"email": "bob@example.org", "email_verified": false, "groups": []string{"staff"}}, 403, "is not verified", nil},
		{map[string]any{"email": "group:staff", "groups": []string{"staff"}}, 403, "sends no usable name", nil},
		{map[string]any{"email": "node/n1", "groups": []string{"staff"}}, 403, "sends no usable name", nil},
		{map[string]any{"email": "ann", "groups": []string{"staff"}}, 403, "is already used by a token of this cluster", nil},
		{map[string]any{"email": "bob@example.org", "groups": []string{"staff"}, "aud": "another"}, 403, "is not valid", nil},
		{map[string]any{"email": "bob@example.org", "groups": []string{"staff"}, "exp": 5}, 403, "is not valid", nil},
		{map[string]any{"email": "bob@example.org", "groups": []string{"staff"}, "nonce": "another"}, 403, "for another login", nil},
	} {
		p.is(c.claims)
		b := newBrowser(t, s)
		code, text := b.do("GET", "/login?to=/jobs%3Fall=1", "none")
		if code != c.code || !strings.Contains(text, c.says) || (c.code == 200 && !strings.HasPrefix(text, "/jobs?all=1 ")) {
			t.Errorf("%v: %d %.400s", c.claims, code, text)
			continue
		}
		code, text = b.do("GET", "/api/v1/caller", "same-origin")
		if c.code != 200 {
			if code != http.StatusUnauthorized {
				t.Errorf("%v has a session: %d %s", c.claims, code, text)
			}
			continue
		}
		var who sluicev1.Caller
		if err := json.Unmarshal([]byte(text[strings.IndexByte(text, '{'):]), &who); err != nil || who.Name != c.claims["email"] {
			t.Errorf("%s, %v", text, err)
		}
		for _, call := range []string{"GetStatus", "SubmitJob", "ApplyPolicy", "ListTokens"} {
			if may := slices.Contains(who.May, call); may != strings.Contains(strings.Join(c.may, " "), call) {
				t.Errorf("%v: %s %v", c.claims, call, may)
			}
		}
		if code, _ := b.do("POST", "/logout", "cross-site"); code != http.StatusForbidden {
			t.Errorf("another site logs people out: %d", code)
		}
		if code, text := b.do("POST", "/logout", "same-origin"); code != http.StatusNoContent {
			t.Errorf("logout: %d %s", code, text)
		}
		if code, _ := b.do("GET", "/api/v1/caller", "same-origin"); code != http.StatusUnauthorized {
			t.Errorf("after the logout: %d", code)
		}
	}
	for sub, want := range map[string]int{"1": http.StatusOK, "2": http.StatusForbidden} {
		p.is(nil)
		p.told = map[string]any{"sub": sub, "email": "una@example.org", "groups": []string{"staff"}}
		if code, text := newBrowser(t, s).do("GET", "/login", "none"); code != want {
			t.Errorf("a provider that signs no address, of person %s: %d %.300s", sub, code, text)
		}
	}
	b := newBrowser(t, s)
	if code, text := b.do("GET", "/login/callback?code=x&state=y", "cross-site"); code != http.StatusForbidden || !strings.Contains(text, "was not started in this browser") {
		t.Errorf("a login that somebody else began: %d %s", code, text)
	}
	for _, to := range []string{"//evil.example", "https://evil.example/", `/\evil.example`, "javascript:1"} {
		p.is(map[string]any{"email": "bob@example.org", "groups": "staff"})
		if code, text := newBrowser(t, s).do("GET", "/login?to="+to, "none"); code != 200 || !strings.HasPrefix(text, "/? ") {
			t.Errorf("%s: %d %.80s", to, code, text)
		}
	}
}

// A session's cookie is out of reach of scripts and of other sites.
func TestSessionCookie(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	s, _ := loginServer(t, p)
	p.is(map[string]any{"email": "bob@example.org", "groups": "staff"})
	b := newBrowser(t, s)
	var set []string
	b.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		set = append(set, r.Response.Header.Values("Set-Cookie")...)
		return nil
	}
	b.do("GET", "/login", "none")
	found := false
	for _, c := range set {
		if strings.HasPrefix(c, "sluice-session-") {
			found = strings.Contains(c, "HttpOnly") && strings.Contains(c, "SameSite=Strict") && strings.Contains(c, "Path=/;")
		}
	}
	if !found {
		t.Errorf("cookies: %q", set)
	}
}

// The same by terminal, with a code that is typed at the provider; and a provider that is gone
// keeps nobody out who has a token or is logged in.
func TestLoginByTerminal(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	s, admin := loginServer(t, p)
	op := sluicev1.NewOperatorClient(connect(t, s, credentials.NewTLS(identity.ClientTLS(s.keys.Trust()))))
	ctx := t.Context()
	began, err := op.BeginLogin(ctx, &sluicev1.BeginLoginRequest{})
	if err != nil || began.GetUserCode() != "BDFG-HJKL" || began.GetVerificationUri() != p.URL+"/activate" || began.GetIntervalMs() != 1000 {
		t.Fatal(began, wire.FromStatus(err))
	}
	p.is(map[string]any{"email": "bob@example.org", "groups": []string{"staff"}})
	finish := func() (*sluicev1.FinishLoginResponse, error) {
		m, err := op.FinishLogin(ctx, &sluicev1.FinishLoginRequest{DeviceCode: began.GetDeviceCode(), IntervalMs: began.GetIntervalMs()})
		return m, wire.FromStatus(err)
	}
	go func() { // the person answers once they have been asked for
		for {
			p.mu.Lock()
			p.agreed = p.polled > 1
			done := p.agreed
			p.mu.Unlock()
			if done {
				return
			}
			time.Sleep(20 * time.Millisecond)
		}
	}()
	var done *sluicev1.FinishLoginResponse
	for done == nil || done.GetPending() {
		if done, err = finish(); err != nil {
			t.Fatal(err)
		}
	}
	if done.GetName() != "bob@example.org" || strings.Join(done.GetRoles(), " ") != "viewer" || done.GetExpiresMs() == 0 {
		t.Errorf("%v", done)
	}
	if _, err := finish(); workload.KindOf(err) != workload.Denied {
		t.Errorf("a code that was used: %v", err)
	}
	as := func(token string) error {
		_, err := op.GetStatus(metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token), &sluicev1.GetStatusRequest{})
		return wire.FromStatus(err)
	}
	p.Close()
	s.authority.Login().Forget()
	if err := as(done.GetToken()); err != nil {
		t.Errorf("without the provider: %v", err)
	}
	if err := as(admin); err != nil {
		t.Errorf("with a token: %v", err)
	}
	if _, err := op.BeginLogin(ctx, &sluicev1.BeginLoginRequest{}); workload.KindOf(wire.FromStatus(err)) != workload.Unavailable {
		t.Errorf("without the provider: %v", err)
	}
	if code, text := newBrowser(t, s).do("GET", "/login", "none"); code != http.StatusServiceUnavailable || !strings.Contains(text, "no valid response") {
		t.Errorf("the page without the provider: %d %.300s", code, text)
	}
	bob := metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+done.GetToken())
	if _, err := op.EndLogin(bob, &sluicev1.EndLoginRequest{}); err != nil {
		t.Error(wire.FromStatus(err))
	}
	if err := as(done.GetToken()); workload.KindOf(err) != workload.Denied {
		t.Errorf("after the logout: %v", err)
	}
}
