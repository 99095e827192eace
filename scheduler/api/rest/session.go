package rest

import (
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"html/template"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/sluice-project/sluice/proto/gateway"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/login"
	"github.com/sluice-project/sluice/workload"
)

const (
	callbackPath = "/login/callback"
	// A browser keeps the prefix's promise: such a cookie came from this host, over TLS.
	secureSession, plainSession = "__Host-sluice", "sluice-session"
	ticketCookie                = "sluice-login"
	ticketLife                  = 10 * time.Minute
)

// bySession puts the token of a page's session where others show theirs. Scripts cannot
// read it, and no request of another origin that changes anything gets here.
func bySession(r *http.Request) {
	if r.Header.Get("Authorization") != "" {
		return
	}
	for _, name := range []string{sessionName(r, true), sessionName(r, false), secureSession, plainSession} {
		if c, err := r.Cookie(name); err == nil && c.Value != "" {
			r.Header.Set("Authorization", "Bearer "+c.Value)
			return
		}
	}
}

// sessionName tells two clusters apart that a browser reaches at ports of one host: cookies
// know hosts alone.
func sessionName(r *http.Request, secure bool) string {
	name := plainSession
	if secure {
		name = secureSession
	}
	if _, port, err := net.SplitHostPort(r.Host); err == nil && port != "" {
		name += "-" + port
	}
	return name
}

// provider tells the page whether there is somewhere to log in.
func (h *Handler) provider(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]bool{"provider": h.o.Core.Login() != nil}) // who has gone needs no answer
}

// ticket is what the browser keeps while its person is at the provider.
type ticket struct {
	login.Ticket
	To string // path of the page to come back to
}

// pageURL is the page as the browser reaches it.
func (h *Handler) pageURL(p *login.Provider, r *http.Request) (string, error) {
	if p.URL != "" {
		return p.URL, nil
	}
	if !login.Loopback(r.Host) {
		return "", workload.Errorf(workload.Invalid, "this server does not know its own address").Hint("start it with --public-url https://...")
	}
	return "http://" + r.Host + strings.TrimSuffix(h.o.Path, "/"), nil
}

func (h *Handler) login(w http.ResponseWriter, r *http.Request) {
	p := h.o.Core.Login()
	if p == nil {
		h.loginError(w, workload.Errorf(workload.NotFound, "this cluster has no login provider").Hint("sign in with a token"))
		return
	}
	base, err := h.pageURL(p, r)
	if err != nil {
		h.loginError(w, err)
		return
	}
	t := ticket{login.Ticket{State: rand.Text(), Nonce: rand.Text(), Verifier: rand.Text() + rand.Text()}, ownPath(r.URL.Query().Get("to"))}
	to, err := p.Begin(r.Context(), base+callbackPath, t.Ticket)
	if err != nil {
		h.loginError(w, err)
		return
	}
	text, err := json.Marshal(t)
	if err != nil {
		h.loginError(w, err)
		return
	}
	// Lax: the provider sends the browser back from its own site.
	http.SetCookie(w, &http.Cookie{Name: ticketCookie, Value: base64.RawURLEncoding.EncodeToString(text), Path: "/", MaxAge: int(ticketLife.Seconds()), HttpOnly: true, Secure: strings.HasPrefix(base, "https:"), SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, to, http.StatusFound)
}

// ownPath is a path of the page, never an address elsewhere.
func ownPath(to string) string {
	u, err := url.Parse(to)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(to, "/") || strings.HasPrefix(to, "//") || strings.ContainsAny(to, "\\\r\n\t") {
		return "/"
	}
	return to
}

func (h *Handler) loggedIn(w http.ResponseWriter, r *http.Request) {
	token, expires, to, err := h.finish(w, r)
	if err != nil {
		h.loginError(w, err)
		return
	}
	setSession(w, r, strings.HasPrefix(to, "https:"), token, expires)
	http.Redirect(w, r, to, http.StatusSeeOther)
}

func (h *Handler) finish(w http.ResponseWriter, r *http.Request) (token string, expires time.Time, to string, err error) {
	p := h.o.Core.Login()
	var t ticket
	if c, e := r.Cookie(ticketCookie); e == nil {
		if text, e := base64.RawURLEncoding.DecodeString(c.Value); e == nil {
			_ = json.Unmarshal(text, &t) // without a state it is refused below
		}
	}
	http.SetCookie(w, &http.Cookie{Name: ticketCookie, Path: "/", MaxAge: -1, HttpOnly: true})
	q := r.URL.Query()
	if p == nil || t.State == "" || subtle.ConstantTimeCompare([]byte(t.State), []byte(q.Get("state"))) != 1 {
		return "", expires, "", workload.Errorf(workload.Denied, "this browser did not begin this login, or too long ago").Hint("log in again")
	}
	if says := q.Get("error"); says != "" {
		return "", expires, "", login.Refusal(says, q.Get("error_description"))
	}
	base, err := h.pageURL(p, r)
	if err != nil {
		return "", expires, "", err
	}
	who, err := p.Finish(r.Context(), base+callbackPath, q.Get("code"), t.Ticket)
	if err != nil {
		return "", expires, "", err
	}
	from, _, _ := net.SplitHostPort(r.RemoteAddr)
	token, until, err := h.o.Core.IssueLogin(identity.WithCaller(r.Context(), identity.Caller{From: from, Client: "page"}), who)
	return token, until.Time(), base + ownPath(t.To), err
}

func setSession(w http.ResponseWriter, r *http.Request, secure bool, token string, expires time.Time) {
	c := &http.Cookie{Name: sessionName(r, secure), Value: token, Path: "/", Expires: expires, HttpOnly: true, Secure: secure, SameSite: http.SameSiteStrictMode}
	if token == "" {
		c.MaxAge = -1
	}
	http.SetCookie(w, c)
}

// sessionLife is how long a browser keeps a token that was typed or came with a link.
const sessionLife = 12 * time.Hour

// session keeps the token that a page was opened with out of reach of its scripts, and lets
// other tabs in.
func (h *Handler) session(w http.ResponseWriter, r *http.Request) {
	setSession(w, r, overTLS(r), tokenOf(r), time.Now().Add(sessionLife))
	w.WriteHeader(http.StatusNoContent)
}

// overTLS reports whether the browser speaks TLS, to us or to the proxy before us. Who says
// so falsely keeps their own cookie from coming back, and no more.
func overTLS(r *http.Request) bool {
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"
}

func (h *Handler) logout(w http.ResponseWriter, r *http.Request) {
	bySession(r)
	ctx := metadata.AppendToOutgoingContext(r.Context(), "authorization", r.Header.Get("Authorization"), identity.ClientKey, "page")
	setSession(w, r, false, "", time.Time{})
	setSession(w, r, true, "", time.Time{})
	if _, err := h.client.EndLogin(ctx, &sluicev1.EndLoginRequest{}); err != nil {
		err = wire.FromStatus(err)
		if kind := workload.KindOf(err); kind != workload.Denied && kind != workload.Invalid { // else it was over already
			writeError(w, gateway.HTTPStatus(err), err)
			return
		}
	}
	w.WriteHeader(http.StatusNoContent)
}

var loginPage = template.Must(template.New("login").Parse(`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>Sluice: not logged in</title><meta name="viewport" content="width=device-width">
<style>body{font:16px/1.5 system-ui,sans-serif;margin:12vh auto;max-width:36rem;padding:0 1rem}@media(prefers-color-scheme:dark){body{background:#111;color:#ddd}a{color:#8bf}}</style></head>
<body><h1>Not logged in</h1><p>{{.Text}}</p><p>{{.Next}}</p><p><a href="{{.Page}}login">Log in again</a>, or <a href="{{.Page}}">use a token</a>.</p></body></html>
`))

func (h *Handler) loginError(w http.ResponseWriter, err error) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(gateway.HTTPStatus(err))
	_ = loginPage.Execute(w, struct{ Text, Next, Page string }{err.Error(), workload.NextOf(err), h.o.Path}) // who has gone needs no answer
}
