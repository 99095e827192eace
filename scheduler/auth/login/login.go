// Package login asks a company's OpenID Connect provider who somebody is: by code and PKCE
// for the page, by the device grant for a terminal. What the person may do is decided by
// the policy's bindings.
//
// It wraps go-oidc, which checks the keys, signatures and claims of tokens, and oauth2, which talks
// to the provider. Sluice leaves both jobs to maintained libraries, because a mistake in either
// would let strangers in.
package login

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// Config names the provider. Without an Issuer there is none.
type Config struct {
	Issuer string `json:"issuer,omitempty"`
	Client string `json:"client,omitempty"` // Client is this cluster's ID at the provider.
	Secret string `json:"secret,omitempty"` // Secret belongs to a confidential client. Empty means PKCE alone.
	CA     string `json:"-"`                // This file holds the provider's CA.
	CAPEM  string `json:"ca,omitempty"`     // New reads it from CA. Empty means the system's authorities.
	// Name and Groups are the claims with the person's name and their groups.
	Name   string `json:"name,omitempty"`
	Groups string `json:"groups,omitempty"`
	// Scopes are requested beside openid. If it is empty, Provider.scopes chooses them.
	Scopes []string `json:"scopes,omitempty"`
	// Unverified accepts addresses that the provider marks as unverified. Authentik marks all of them so.
	Unverified bool          `json:"unverified,omitempty"`
	Life       time.Duration `json:"life,omitempty"` // A login lasts this long.
	URL        string        `json:"url,omitempty"`  // URL is the page's public address. If empty, a loopback request's is used.
}

// Person describes somebody who has logged in.
type Person struct {
	Name   string
	Groups []string
}

// Provider asks one provider. Its methods may be called from any goroutine.
type Provider struct {
	Config
	client *http.Client
	slots  chan struct{} // This semaphore bounds the requests to the provider.

	mu    sync.Mutex
	found *oidc.Provider
}

const (
	requestTimeout = 10 * time.Second // It bounds each request to the provider.
	maxRequests    = 32               // Requests are limited because their callers are unauthenticated.
)

// New checks the configuration; the provider itself is asked at the first login, so that a
// server starts without it. It returns nil where none is named.
func New(c Config) (*Provider, error) {
	if c.Issuer == "" {
		return nil, nil
	}
	u, err := url.Parse(c.Issuer)
	switch {
	case err != nil || u.Host == "" || (u.Scheme != "https" && (u.Scheme != "http" || !Loopback(u.Host))):
		return nil, workload.Errorf(workload.Invalid, "--oidc-issuer %q is not an https URL", c.Issuer).Hint("use the provider's issuer URL, such as https://login.example.org/realms/main")
	case c.Client == "":
		return nil, workload.Errorf(workload.Invalid, "--oidc-client is missing").Hint("give this cluster's client id at the login provider")
	case c.Life < time.Minute || c.Life > 30*24*time.Hour:
		return nil, workload.Errorf(workload.Invalid, "--oidc-life must be from 1m to 720h, not %s", c.Life)
	}
	if c.URL != "" {
		if u, err = url.Parse(c.URL); err != nil || (u.Scheme != "https" && (u.Scheme != "http" || !Loopback(u.Host))) {
			return nil, workload.Errorf(workload.Invalid, "--public-url %q is not an https URL", c.URL)
		}
		c.URL = strings.TrimSuffix(c.URL, "/")
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if c.CA != "" {
		pem, err := os.ReadFile(c.CA)
		if err != nil {
			return nil, workload.Errorf(workload.Invalid, "--oidc-cacert: %w", err)
		}
		c.CAPEM = string(pem)
	}
	if c.CA != "" || c.CAPEM != "" {
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM([]byte(c.CAPEM)) {
			return nil, workload.Errorf(workload.Invalid, "--oidc-cacert: %s holds no certificate", c.CA)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	return &Provider{Config: c, client: &http.Client{Transport: transport, Timeout: requestTimeout}, slots: make(chan struct{}, maxRequests)}, nil
}

// Loopback reports whether a host, with or without a port, is this machine.
func Loopback(host string) bool {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	ip := net.ParseIP(strings.Trim(host, "[]"))
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}

// call runs one exchange with the provider. It first fetches the discovery document if necessary.
func (p *Provider) call(ctx context.Context, do func(context.Context, *oidc.Provider) error) error {
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	default:
		return workload.Errorf(workload.Exhausted, "too many concurrent logins").Hint("try again in a moment")
	}
	found, err := p.provider()
	if err != nil {
		return err
	}
	return p.convertError(do(oidc.ClientContext(ctx, p.client), found))
}

func (p *Provider) provider() (*oidc.Provider, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.found == nil {
		// Its keys are read with this context later on as well.
		ctx := oidc.ClientContext(context.Background(), p.client)
		found, err := oidc.NewProvider(ctx, p.Issuer)
		if other, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok && strings.TrimSuffix(other.Discovered, "/") == strings.TrimSuffix(p.Issuer, "/") {
			found, err = oidc.NewProvider(ctx, other.Discovered) // Authentik's issuer ends with a slash.
		}
		if err != nil {
			return nil, p.convertError(err)
		}
		p.found = found
	}
	return p.found, nil
}

// convertError turns the provider's refusals and outages into Sluice's errors.
func (p *Provider) convertError(err error) error {
	if err == nil || workload.KindOf(err) != workload.Internal {
		return err
	}
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refused.Response != nil && refused.Response.StatusCode < 500 {
		return Refusal(refused.ErrorCode, refused.ErrorDescription)
	}
	return workload.Errorf(workload.Unavailable, "no valid response from the login provider %s: %w", p.Issuer, err).
		Hint("existing logins stay valid; otherwise use a token: an admin makes one with `sluice token person NAME --role ROLE`")
}

// Forget drops the cached discovery document.
func (p *Provider) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.found = nil
}

func (p *Provider) oauth(found *oidc.Provider, redirect string) *oauth2.Config {
	at := found.Endpoint()
	// The style is set explicitly. Otherwise oauth2 tries both styles and returns the second refusal,
	// even if the first only said that the person has not answered yet.
	at.AuthStyle = oauth2.AuthStyleInParams
	says := describe(found)
	if p.Secret != "" && says.takesBasic() {
		at.AuthStyle = oauth2.AuthStyleInHeader
	}
	return &oauth2.Config{ClientID: p.Client, ClientSecret: p.Secret, Endpoint: at, RedirectURL: redirect, Scopes: p.scopes(says)}
}

// Ticket is what a browser keeps while its person is at the provider.
type Ticket struct {
	State, Nonce, Verifier string
}

// Begin returns where to send a browser.
func (p *Provider) Begin(ctx context.Context, redirect string, t Ticket) (to string, err error) {
	err = p.call(ctx, func(_ context.Context, found *oidc.Provider) error {
		to = p.oauth(found, redirect).AuthCodeURL(t.State, oidc.Nonce(t.Nonce), oauth2.S256ChallengeOption(t.Verifier))
		return nil
	})
	return to, err
}

// Finish trades the code that a browser returned with for the person's identity.
func (p *Provider) Finish(ctx context.Context, redirect, code string, t Ticket) (who Person, err error) {
	err = p.call(ctx, func(ctx context.Context, found *oidc.Provider) error {
		token, err := p.oauth(found, redirect).Exchange(ctx, code, oauth2.VerifierOption(t.Verifier))
		if err == nil {
			who, err = p.person(ctx, found, token, t.Nonce)
		}
		return err
	})
	return who, err
}

// secret adds the client secret to a device's first request, in which oauth2 does not send it.
func (p *Provider) secret() []oauth2.AuthCodeOption {
	if p.Secret == "" {
		return nil
	}
	return []oauth2.AuthCodeOption{oauth2.SetAuthURLParam("client_secret", p.Secret)}
}

// Device begins a login on another machine.
func (p *Provider) Device(ctx context.Context) (d *oauth2.DeviceAuthResponse, err error) {
	err = p.call(ctx, func(ctx context.Context, found *oidc.Provider) error {
		if found.Endpoint().DeviceAuthURL == "" {
			return workload.Errorf(workload.Invalid, "the login provider does not support the device grant (RFC 8628)").Hint("log in on the dashboard, or use a token")
		}
		d, err = p.oauth(found, "").DeviceAuth(ctx, p.secret()...)
		return err
	})
	return d, err
}

// Await waits a while for the person's answer. done is false where there is none yet.
func (p *Provider) Await(ctx context.Context, code string, interval, wait time.Duration) (who Person, done bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	err = p.call(ctx, func(ctx context.Context, found *oidc.Provider) error {
		conf := p.oauth(found, "")
		token, err := conf.DeviceAccessToken(ctx, &oauth2.DeviceAuthResponse{DeviceCode: code, Interval: int64(interval / time.Second)})
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil {
			return nil
		}
		if err == nil {
			done = true
			who, err = p.person(ctx, found, token, "")
		}
		return err
	})
	return who, done && err == nil, err
}

// maxName bounds a person's name, in characters.
const maxName = 128

// validName accepts the names that a provider's people may have. It rejects those of machines and
// cluster parts, and those that a binding would read as a group. A regular expression would take
// longer to compile than the rest of the program's startup.
func validName(name string) bool {
	for i, r := range name {
		if !unicode.IsLetter(r) && !unicode.IsNumber(r) && (i == 0 || !strings.ContainsRune(" ._+@'-", r)) {
			return false
		}
	}
	return name != "" && !identity.Reserved(name) && utf8.ValidString(name) && utf8.RuneCountInString(name) <= maxName
}

// person verifies the ID token and reads the person from its claims.
func (p *Provider) person(ctx context.Context, found *oidc.Provider, token *oauth2.Token, nonce string) (Person, error) {
	raw, _ := token.Extra("id_token").(string)
	signed, err := found.Verifier(&oidc.Config{ClientID: p.Client}).Verify(ctx, raw)
	if err != nil {
		return Person{}, workload.Errorf(workload.Denied, "the login provider's answer is not valid: %w", err).Hint("log in again")
	}
	if signed.Nonce != nonce {
		return Person{}, workload.Errorf(workload.Denied, "the login provider's answer is for another login").Hint("log in again")
	}
	claims := map[string]any{}
	if err := signed.Claims(&claims); err != nil {
		return Person{}, err
	}
	if claims[p.Name] == nil || claims[p.Groups] == nil { // Many providers give them only through userinfo.
		if err := addUserInfo(ctx, found, token, signed.Subject, claims); err != nil {
			return Person{}, err
		}
	}
	name, err := p.name(claims)
	if err != nil {
		return Person{}, err
	}
	groups, err := p.groups(ctx, found, token, claims)
	return Person{Name: name, Groups: groups}, err
}

// addUserInfo adds the claims of the userinfo endpoint that the signed token lacks.
func addUserInfo(ctx context.Context, found *oidc.Provider, token *oauth2.Token, subject string, claims map[string]any) error {
	if found.UserInfoEndpoint() == "" {
		return nil
	}
	info, err := found.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		return err
	}
	more := map[string]any{}
	if err := info.Claims(&more); err != nil {
		return err
	}
	if info.Subject != subject {
		return workload.Errorf(workload.Denied, "the login provider's answers name two different people").Hint("log in again")
	}
	for name, value := range more { // Order does not matter.
		if _, signed := claims[name]; !signed {
			claims[name] = value
		}
	}
	return nil
}
