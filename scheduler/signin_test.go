package scheduler

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
)

func signInServer(t *testing.T) (*Server, sluicev1.OperatorClient, context.Context) {
	t.Helper()
	g := newTestGroup(t)
	s := g.start("s1")
	wait.Until(t, "s1 leads and reads all commands", func() bool { return s.leads() && s.View().Agreed() == state.SchemaVersion })
	return s, sluicev1.NewOperatorClient(connectClient(t, s)), g.asAdmin(s, "ann")
}

// signIn posts a token to a path, and returns the status and how long the new cookie lasts.
func (b *browser) signIn(path, token string) (int, time.Duration) {
	r, err := http.NewRequestWithContext(b.t.Context(), http.MethodPost, b.base+path, nil)
	if err != nil {
		b.t.Error(err)
		return 0, 0
	}
	r.Header.Set("Authorization", "Bearer "+token)
	resp, err := b.Do(r)
	if err != nil {
		b.t.Error(err)
		return 0, 0
	}
	defer resp.Body.Close()
	if cookies := resp.Cookies(); len(cookies) > 0 {
		return resp.StatusCode, time.Until(cookies[0].Expires).Round(time.Hour)
	}
	return resp.StatusCode, 0
}

func (b *browser) callerStatus() int {
	code, _ := b.do(http.MethodGet, "/api/v1/caller", "same-origin")
	return code
}

func newLink(ctx context.Context, t *testing.T, op sluicev1.OperatorClient) *sluicev1.IssueTokenResponse {
	t.Helper()
	link, err := op.IssueToken(ctx, &sluicev1.IssueTokenRequest{Kind: "link", Name: "olga", Roles: []string{"admin"}})
	expect.NoError(t, err)
	return link
}

func TestABrowserIsKeptNoLongerThanItsToken(t *testing.T) {
	t.Parallel()
	s, _, _ := signInServer(t)
	const day = 24 * time.Hour
	for _, c := range []struct {
		path       string
		life, want time.Duration
	}{
		{"/session", 90 * day, 12 * time.Hour},
		{"/session?remember=false", 0, 12 * time.Hour},
		{"/session?remember=true", 0, 30 * day},
		{"/session?remember=true", 90 * day, 30 * day},
		{"/session?remember=true", 3 * day, 3 * day},
	} {
		token, err := s.IssueToken(t.Context(), "person", "olga", []string{"admin"}, c.life, "test")
		expect.NoError(t, err)
		if code, got := newBrowser(t, s).signIn(c.path, token); code != http.StatusNoContent || got != c.want {
			t.Errorf("%s with a token for %s: got %d and %s, want 204 and %s", c.path, c.life, code, got, c.want)
		}
	}
}

func TestALinkSignsInOneOfManyBrowsers(t *testing.T) {
	t.Parallel()
	s, op, admin := signInServer(t)
	link := newLink(admin, t, op)
	expect.Equal(t, "the link", link.GetLink(), "http://"+s.HTTPAddr()+"/#link="+link.GetToken())
	code, _ := newBrowser(t, s).signIn("/session", link.GetToken())
	expect.Equal(t, "the link's token as an ordinary one", code, http.StatusUnauthorized)

	var signedIn atomic.Int32
	var browsers sync.WaitGroup
	for range 5 {
		b := newBrowser(t, s)
		browsers.Go(func() {
			switch code, life := b.signIn("/session/link", link.GetToken()); {
			case code == http.StatusNoContent && life == identity.SessionLife:
				signedIn.Add(1)
			case code != http.StatusUnauthorized:
				t.Errorf("got %d and a cookie for %s, want 204 and 30 days, or 401", code, life)
			}
		})
	}
	browsers.Wait()
	expect.Equal(t, "browsers that are signed in", signedIn.Load(), 1)
}

func TestALinksSessionEnds(t *testing.T) {
	t.Parallel()
	s, op, admin := signInServer(t)
	for name, end := range map[string]func(*browser){
		"logging out": func(b *browser) { b.do(http.MethodPost, "/logout", "same-origin") },
		"a revocation": func(*browser) {
			_, err := op.RevokeToken(admin, &sluicev1.RevokeTokenRequest{Name: "olga"})
			expect.NoError(t, err)
		},
	} {
		b := newBrowser(t, s)
		b.signIn("/session/link", newLink(admin, t, op).GetToken())
		expect.Equal(t, "the status before "+name, b.callerStatus(), http.StatusOK)
		end(b)
		expect.Equal(t, "the status after "+name, b.callerStatus(), http.StatusUnauthorized)
		for _, token := range s.View().Bearers {
			if token.Name == "olga" {
				t.Errorf("after %s: got the token %+v, want none of olga's", name, token)
			}
		}
	}
}

func TestOnlyALinkIsExchanged(t *testing.T) {
	t.Parallel()
	s, op, admin := signInServer(t)
	ordinary, err := s.IssueToken(t.Context(), "person", "bob", []string{"admin"}, time.Hour, "test")
	expect.NoError(t, err)
	link := newLink(admin, t, op).GetToken()
	forged := link[:strings.LastIndex(link, "_")] + ordinary[strings.LastIndex(ordinary, "_"):]
	for name, token := range map[string]string{"an ordinary token": ordinary, "a wrong secret": forged, "half a link": link[:40], "nothing": ""} {
		code, _ := newBrowser(t, s).signIn("/session/link", token)
		expect.Equal(t, name, code, http.StatusUnauthorized)
	}
	code, _ := newBrowser(t, s).signIn("/session/link", link)
	expect.Equal(t, "the link after those tries", code, http.StatusNoContent)
}

// A server takes the set-up's file again if it was stopped before it had removed it.
func TestTheFirstLinkWorksOnce(t *testing.T) {
	t.Parallel()
	s, _, _ := signInServer(t)
	token, link, err := identity.NewBearer("olga", []identity.Role{identity.Admin}, time.Now().UnixMilli())
	expect.NoError(t, err)
	link.ExpiresAt = time.Now().Add(identity.LinkLife).UnixMilli()
	for _, want := range []int{http.StatusNoContent, http.StatusUnauthorized} {
		expect.NoError(t, s.TakeFirst(t.Context(), First{Admin: "olga", Link: &link, Policy: "{kind: Tenant, name: default}"}))
		got, _ := newBrowser(t, s).signIn("/session/link", token)
		expect.Equal(t, "the status", got, want)
	}
}

func TestOnlyBrowsersAreRedirectedToTLS(t *testing.T) {
	t.Parallel()
	s, err := lone(t, func(c *Config) { c.HTTP = ":0" })
	expect.NoError(t, err)
	_, port, err := net.SplitHostPort(s.HTTPAddr())
	expect.NoError(t, err)
	address := "://localhost:" + port + "/devices?show=trouble"
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	for name, c := range map[string]struct {
		header http.Header
		want   string
	}{
		"a browser":             {http.Header{"Accept": {"text/html"}, "Cookie": {strings.Repeat("a", 3000)}}, "https" + address},
		"a script":              {http.Header{}, ""},
		"a script with a token": {http.Header{"Accept": {"text/html"}, "Authorization": {"Bearer x"}}, ""},
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http"+address, nil)
		expect.NoError(t, err)
		r.Header = c.header
		resp, err := client.Do(r)
		expect.NoError(t, err)
		expect.NoError(t, resp.Body.Close())
		expect.Equal(t, "where "+name+" is sent", resp.Header.Get("Location"), c.want)
	}
}
