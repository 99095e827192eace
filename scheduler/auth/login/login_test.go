package login

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"golang.org/x/oauth2"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

type object = map[string]any

const discoveryPath = "/.well-known/openid-configuration"

// fakeIssuer is a login provider on a loopback port.
type fakeIssuer struct {
	*httptest.Server
	discovery, claims object
	answers           map[string]any // by path
	statuses          map[string]int // by path; 200 where there is none

	mu       sync.Mutex
	requests map[string][]*http.Request // by path
}

// newIssuer starts a provider that knows ann, of the group ops.
func newIssuer(t *testing.T, start func(*httptest.Server)) *fakeIssuer {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	expect.NoError(t, err)
	f := &fakeIssuer{statuses: map[string]int{}, requests: map[string][]*http.Request{}}
	mux := http.NewServeMux()
	mux.Handle("/keys", &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "k", Algorithm: "ES256"}}})
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		defer f.mu.Unlock()
		_ = r.ParseForm() // The tests compare the form.
		path := r.URL.Path
		f.requests[path] = append(f.requests[path], r.Clone(t.Context()))
		answer := f.answers[path]
		if answer == nil && path == "/token" {
			claims, _ := json.Marshal(f.claims)
			answer = object{"access_token": "access", "id_token": oidctest.SignIDToken(key, "k", "ES256", string(claims))}
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(cmp.Or(f.statuses[path], http.StatusOK))
		_ = json.NewEncoder(w).Encode(answer) // The client notices a lost answer.
	})
	f.Server = httptest.NewUnstartedServer(mux)
	f.Config.SetKeepAlivesEnabled(false) // An idle connection would hold synctest's clock.
	start(f.Server)
	t.Cleanup(f.Close)
	f.discovery = object{
		"issuer": f.URL, "authorization_endpoint": f.URL + "/auth", "token_endpoint": f.URL + "/token", "jwks_uri": f.URL + "/keys",
		"userinfo_endpoint": f.URL + "/userinfo", "device_authorization_endpoint": f.URL + "/device",
		"id_token_signing_alg_values_supported": []string{"ES256"},
	}
	f.claims = object{"iss": f.URL, "aud": "sluice", "sub": "17", "exp": time.Now().Add(time.Hour).Unix(), "name": "ann", "groups": "ops"}
	f.answers = map[string]any{discoveryPath: f.discovery, "/userinfo": object{"sub": "17"}, "/device": object{"device_code": "d"}}
	return f
}

func plainIssuer(t *testing.T) *fakeIssuer { return newIssuer(t, (*httptest.Server).Start) }

// provider completes a configuration for this issuer.
func (f *fakeIssuer) provider(t *testing.T, c Config) *Provider {
	t.Helper()
	c.Issuer, c.Client, c.Life, c.Name, c.Groups = f.URL, "sluice", time.Hour, "name", "groups"
	p, err := New(c)
	expect.NoError(t, err)
	return p
}

func (f *fakeIssuer) received(path string) []*http.Request {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.requests[path]
}

func (f *fakeIssuer) refuseTokens(status int, code string) {
	f.statuses["/token"], f.answers["/token"] = status, object{"error": code}
}

func TestWithoutAnIssuerThereIsNoProvider(t *testing.T) {
	p, err := New(Config{})
	expect.NoError(t, err)
	expect.Equal(t, "provider", p, nil)
}

func TestThePublicURLIsCheckedAndLosesItsLastSlash(t *testing.T) {
	f := plainIssuer(t)
	c := f.provider(t, Config{URL: f.URL + "/"}).Config
	expect.Equal(t, "URL", c.URL, f.URL)
	c.URL += "/%"
	_, err := New(c)
	expect.Equal(t, "a malformed URL", workload.KindOf(err), workload.Invalid)
}

func TestAProviderIsTrustedByTheGivenAuthority(t *testing.T) {
	f, file := newIssuer(t, (*httptest.Server).StartTLS), filepath.Join(t.TempDir(), "ca.pem")
	expect.NoError(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: f.Certificate().Raw}), 0o600))
	_, err := f.provider(t, Config{CA: file}).Device(t.Context())
	expect.NoError(t, err)
}

func TestABrowsersLoginIsBoundToItsTicket(t *testing.T) {
	f := plainIssuer(t)
	f.claims["nonce"] = "n"
	p, ticket, back := f.provider(t, Config{}), Ticket{State: "s", Nonce: "n", Verifier: "v"}, f.URL+"/back"
	to, err := p.Begin(t.Context(), back, ticket)
	expect.NoError(t, err)
	expect.Equal(t, "the browser goes to", to, f.URL+"/auth?"+url.Values{
		"client_id": {"sluice"}, "response_type": {"code"}, "redirect_uri": {back}, "scope": {"openid profile email"},
		"state": {"s"}, "nonce": {"n"}, "code_challenge": {oauth2.S256ChallengeFromVerifier("v")}, "code_challenge_method": {"S256"},
	}.Encode())
	who, err := p.Finish(t.Context(), back, "c", ticket)
	expect.NoError(t, err)
	expect.Equal(t, "person", who, Person{"ann", []string{"ops"}})
	expect.Equal(t, "the exchange", f.received("/token")[0].PostForm, url.Values{
		"client_id": {"sluice"}, "grant_type": {"authorization_code"}, "redirect_uri": {back}, "code": {"c"}, "code_verifier": {"v"},
	})
	expect.Equal(t, "requests for userinfo", len(f.received("/userinfo")), 0)
}

func TestWhichAnswersLogNobodyIn(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fakeIssuer)
		want   workload.Kind
	}{
		"for another client": {func(f *fakeIssuer) { f.claims["aud"] = "other" }, workload.Denied},
		"for another login":  {func(f *fakeIssuer) { f.claims["nonce"] = "other" }, workload.Denied},
		"expired":            {func(f *fakeIssuer) { f.claims["exp"] = 1 }, workload.Denied},
		"a machine's name":   {func(f *fakeIssuer) { f.claims["name"] = "node/n1" }, workload.Denied},
		"two people":         {func(f *fakeIssuer) { f.claims["sub"], f.claims["groups"] = "18", nil }, workload.Denied},
		"a refused code":     {func(f *fakeIssuer) { f.refuseTokens(400, "invalid_grant") }, workload.Denied},
		"an outage":          {func(f *fakeIssuer) { f.refuseTokens(500, "server_error") }, workload.Unavailable},
		"no userinfo":        {func(f *fakeIssuer) { f.statuses["/userinfo"], f.claims["groups"] = 500, nil }, workload.Unavailable},
		"no discovery":       {func(f *fakeIssuer) { f.statuses[discoveryPath] = 404 }, workload.Unavailable},
		"another issuer":     {func(f *fakeIssuer) { f.discovery["issuer"] = plainIssuer(t).URL }, workload.Unavailable},
	} {
		f := plainIssuer(t)
		c.change(f)
		who, err := f.provider(t, Config{}).Finish(t.Context(), "", "c", Ticket{})
		expect.Equal(t, name, workload.KindOf(err), c.want)
		expect.Equal(t, name+": person", who, Person{})
	}
}

func TestUserinfoAddsOnlyWhatTheTokenLacks(t *testing.T) {
	for name, c := range map[string]struct {
		claim, endpoint string // Both are left out.
		want            Person
	}{
		"the name":         {"name", "", Person{"bob", []string{"ops"}}},
		"the groups":       {"groups", "", Person{"ann", []string{"lab", "dev"}}},
		"without userinfo": {"groups", "userinfo_endpoint", Person{Name: "ann"}},
	} {
		f := plainIssuer(t)
		f.answers["/userinfo"] = object{"sub": "17", "name": "bob", "groups": []any{"lab", 7, "dev"}}
		delete(f.claims, c.claim)
		delete(f.discovery, c.endpoint)
		who, err := f.provider(t, Config{}).Finish(t.Context(), "", "c", Ticket{})
		expect.NoError(t, err)
		expect.Equal(t, name, who, c.want)
	}
}

func TestAnIssuerMayEndWithASlash(t *testing.T) {
	f := plainIssuer(t)
	f.discovery["issuer"], f.claims["iss"] = f.URL+"/", f.URL+"/"
	_, err := f.provider(t, Config{}).Finish(t.Context(), "", "c", Ticket{})
	expect.NoError(t, err)
}

func TestDiscoveryIsKeptUntilItIsForgotten(t *testing.T) {
	f := plainIssuer(t)
	p := f.provider(t, Config{})
	for want := 1; want <= 2; want++ {
		for range 2 {
			_, err := p.Begin(t.Context(), "", Ticket{})
			expect.NoError(t, err)
		}
		expect.Equal(t, "discoveries", len(f.received(discoveryPath)), want)
		p.Forget()
	}
}

func TestOnlyConcurrentLoginsAreLimited(t *testing.T) {
	p := plainIssuer(t).provider(t, Config{})
	for range maxRequests {
		_, err := p.Begin(t.Context(), "", Ticket{})
		expect.NoError(t, err)
		expect.Equal(t, "requests in progress", len(p.slots), 0)
	}
	for len(p.slots) < maxRequests {
		p.slots <- struct{}{}
	}
	_, err := p.Begin(t.Context(), "", Ticket{})
	expect.Equal(t, "one more", workload.KindOf(err), workload.Exhausted)
}

func TestTheSecretGoesWhereTheProviderTakesIt(t *testing.T) {
	for methods, want := range map[string][2]string{
		"": {"s", ""}, "client_secret_post client_secret_basic": {"s", ""}, "client_secret_post": {"", "s"},
	} {
		f := plainIssuer(t)
		f.discovery["token_endpoint_auth_methods_supported"] = strings.Fields(methods)
		_, err := f.provider(t, Config{Secret: "s"}).Finish(t.Context(), "", "c", Ticket{})
		expect.NoError(t, err)
		r := f.received("/token")[0]
		_, header, _ := r.BasicAuth()
		expect.Equal(t, "header and form for "+methods, [2]string{header, r.PostForm.Get("client_secret")}, want)
	}
}

func TestADevicesLoginBeginsWithTheClientsSecret(t *testing.T) {
	for secret, want := range map[string][]string{"": nil, "s": {"s"}} {
		f := plainIssuer(t)
		d, err := f.provider(t, Config{Secret: secret}).Device(t.Context())
		expect.NoError(t, err)
		expect.Equal(t, "code", d.DeviceCode, "d")
		expect.Equal(t, "secret", f.received("/device")[0].PostForm["client_secret"], want)
	}
}

func TestAProviderWithoutTheDeviceGrantIsNoOutage(t *testing.T) {
	f := plainIssuer(t)
	delete(f.discovery, "device_authorization_endpoint")
	_, err := f.provider(t, Config{}).Device(t.Context())
	expect.Equal(t, "kind", workload.KindOf(err), workload.Invalid)
}

func TestADevicesLoginIsDoneOnlyWithAValidAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*fakeIssuer)
		who     string
		refused bool
	}{
		"approved":           {func(*fakeIssuer) {}, "ann", false},
		"pending":            {func(f *fakeIssuer) { f.refuseTokens(400, "authorization_pending") }, "", false},
		"declined":           {func(f *fakeIssuer) { f.refuseTokens(400, "access_denied") }, "", true},
		"for another client": {func(f *fakeIssuer) { f.claims["aud"] = "other" }, "", true},
	} {
		f := plainIssuer(t)
		c.change(f)
		synctest.Test(t, func(t *testing.T) {
			who, done, err := f.provider(t, Config{}).Await(t.Context(), "d", 2*time.Second, 3*time.Second)
			expect.Equal(t, name, who.Name, c.who)
			expect.Equal(t, name+": done", done, c.who != "")
			expect.Equal(t, name+": refused", err != nil, c.refused)
		})
	}
}
