package notify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/expect"
)

func TestBadReceiversAreRefusedWithoutTheirText(t *testing.T) {
	letter := func(edit func(*Receiver)) Receiver {
		r := Receiver{Kind: KindMail, To: []string{"a@example.org"}, From: "s@example.org", Server: "smtp.example.org:587"}
		edit(&r)
		return r
	}
	for want, r := range map[string]Receiver{
		"kind: must be":                     {Kind: "MARKER"},
		"kind: is webhook, but chat":        {Kind: KindWebhook, Secret: "https://h/MARKER", Chat: "4"},
		"kind: Telegram takes no webhook":   {Kind: KindWebhook, Secret: "https://api.telegram.org/bot1:MARKER/sendMessage"},
		"secret: the webhook's whole URL":   {Kind: KindWebhook, Secret: "file:///MARKER"},
		"secret: a server does not call":    {Kind: KindWebhook, Secret: "http://169.254.1.1/MARKER"},
		"secret: is longer than":            {Kind: KindWebhook, Secret: "https://h/" + strings.Repeat("MARKER", 400)},
		"format: must be one of":            {Kind: KindWebhook, Secret: "https://h/x", Format: "MARKER"},
		"page: an address":                  {Kind: KindWebhook, Secret: "https://h/x", Page: "https://h/#token=MARKER"},
		"every: 1s is less":                 {Kind: KindWebhook, Secret: "https://h/x", Every: time.Second},
		"secret: a bot's token":             {Kind: KindTelegram, Secret: "1:MARKER/../x?", Chat: "4"},
		"chat: a chat's id":                 {Kind: KindTelegram, Secret: "1:a", Chat: "1:MARKER"},
		"api: an address":                   {Kind: KindTelegram, Secret: "1:a", Chat: "4", API: "http://h/MARKER?"},
		"api: a server does not call":       {Kind: KindTelegram, Secret: "1:a", Chat: "4", API: "http://[fe80::1]"},
		"to: one or more":                   letter(func(r *Receiver) { r.To = []string{"a@example.org\r\nBcc: MARKER@example.org"} }),
		"to: has 11 addresses":              letter(func(r *Receiver) { r.To = strings.Fields(strings.Repeat("a@example.org ", 11)) }),
		"from: an address":                  letter(func(r *Receiver) { r.From = "MARKER" }),
		"server: a host and a port":         letter(func(r *Receiver) { r.Server = "smtp://ann:MARKER@h:587" }),
		"server: a server does not call":    letter(func(r *Receiver) { r.Server = "0.0.0.0:25" }),
		"secret: the user's password":       letter(func(r *Receiver) { r.User = "ann" }),
		"user: is needed with a password":   letter(func(r *Receiver) { r.Secret = "MARKER" }),
		"hello: must be the name of a host": letter(func(r *Receiver) { r.Hello = "a MARKER" }),
	} {
		r, err := r.Replacing(Receiver{})
		if err == nil {
			err = r.Check()
		}
		says(t, want, err, want)
		if strings.Contains(fmt.Sprint(err), "MARKER") {
			t.Errorf("got %v, want no typed text", err)
		}
	}
}

// The test calls the dialer's check directly, so nothing is dialled.
func TestReceiversKeepAwayFromTheAddressesThatFeedsAvoid(t *testing.T) {
	check := Receiver{Kind: KindWebhook}.Entry().network().dialer.Control
	for address, want := range map[string]error{
		"127.0.0.1:80": nil, "10.1.2.3:80": nil, "[2001:db8::1]:80": nil,
		"169.254.1.1:80": errForbidden, "[::ffff:169.254.1.1]:80": errForbidden, "[fe80::1%eth0]:80": errForbidden,
		"224.0.0.1:80": errForbidden, "0.0.0.0:80": errForbidden, "[::]:80": errForbidden,
	} {
		expect.Equal(t, address, check("tcp", address, nil), want)
	}
}

func TestOnlyTheFilesWebhooksAreQuotedAndNeverTheirURL(t *testing.T) {
	var reply string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, reply, http.StatusBadRequest) }))
	defer server.Close()
	const path = "/h/T0/Kq7Zx9Vt3L?sig=a1b2"
	quoted := func(r Route) bool {
		err := Sender{}.Send(t.Context(), r, Message{Notices: hostile})
		says(t, reply, err, "400 Bad Request")
		return !strings.HasSuffix(fmt.Sprint(err), "400 Bad Request")
	}
	for text, want := range map[string]bool{"invalid_payload": true, path: false, url.QueryEscape(path): false, "no key q7zx9v...": false, "bad A1B2": false} {
		reply = text
		expect.Equal(t, "the file's error quotes "+text, quoted(Route{Webhook: server.URL + path}), want)
		expect.Equal(t, "a Receiver's error quotes "+text, quoted(Receiver{Kind: KindWebhook, Secret: server.URL + path}.Entry()), false)
	}
}

// speaker answers each connection with a text.
func speaker(t *testing.T, text string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = io.WriteString(conn, text) // The client's error tells the rest.
			_, _ = io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestAnotherServicesBannerIsNotShown(t *testing.T) {
	address := speaker(t, "INNER-2.0 service\r\n\r\n")
	for _, r := range []Receiver{
		{Kind: KindWebhook, Secret: "http://" + address + "/x"},
		{Kind: KindWebhook, Secret: "https://" + address + "/x"},
		{Kind: KindTelegram, Secret: "1:a", Chat: "4", API: "http://" + address},
		{Kind: KindMail, Server: address},
	} {
		if err := (Sender{}).Send(t.Context(), r.Entry(), Message{Notices: hostile}); err == nil || strings.Contains(err.Error(), "INNER") {
			t.Errorf("%s: got %v, want an error without the banner", r.Kind, err)
		}
	}
}

func TestAWebhooksKeyInItsHostIsNotShown(t *testing.T) {
	for address, want := range map[string]string{"https://key.m.example.net/": "m.example.net", "https://discord.com/x": "discord.com", "http://10.0.0.1:80/x": "10.0.0.1"} {
		expect.Equal(t, address, Receiver{Kind: KindWebhook, Secret: address}.Entry().Destination(), "webhook at "+want)
	}
}

func TestMailFailuresAreExplained(t *testing.T) {
	address, letters := relay(t, "PLAIN")
	send := func(user, password string) error {
		r := Receiver{Kind: KindMail, To: []string{"a@example.org"}, From: "s@example.org", Server: address, User: user, Secret: password}
		return Sender{OwnPage: "https://rig/"}.Send(t.Context(), (&Config{}).With([]Receiver{r}).Routes()[0], Message{Notices: hostile})
	}
	says(t, "a wrong password", send("ann", "wrong"), "refuses the login with the code 535; check the user and the password")
	says(t, "no login", send("", ""), "530: log in first; give a user and a password")
	expect.NoError(t, send("ann", "secret"))
	if letter := <-letters; !strings.Contains(letter, "https://rig/incidents") {
		t.Errorf("got\n%s\nwant a link to the server's own dashboard", letter)
	}
}

func TestMailPortsAreToldApart(t *testing.T) {
	for _, c := range []struct{ port, greeting, want string }{
		{"465", "220 ready\r\n", "begins in plain text; use the server's port for STARTTLS, which is usually 587"},
		{"587", "", "may expect TLS from the first byte; use port 465"},
	} {
		synctest.Test(t, func(t *testing.T) {
			own, other := net.Pipe()
			defer own.Close()
			go io.Copy(io.Discard, other)
			if c.greeting != "" {
				go io.WriteString(other, c.greeting)
			}
			expect.NoError(t, own.SetDeadline(time.Now().Add(SendTimeout)))
			says(t, "port "+c.port, Sender{}.sendSMTP(t.Context(), own, Route{Server: "smtp.example.org:" + c.port}, Message{}), c.want)
		})
	}
}

func TestNetworkFailuresAreExplained(t *testing.T) {
	for want, cause := range map[string]error{
		"cannot be resolved": &net.DNSError{Name: "MARKER.example.org"}, "does not answer in time": context.DeadlineExceeded,
		"does not use TLS": http.ErrSchemeMismatch, "closed the connection": io.EOF, "not of the expected protocol": errors.New("MARKER"),
	} {
		err := explainNetwork(&url.Error{Op: "Post", URL: "https://h/MARKER", Err: cause})
		says(t, want, err, want)
		expect.Equal(t, want+" shows the URL", strings.Contains(err.Error(), "MARKER"), false)
	}
}

func TestWhichReceiversEarlierServersCannotServe(t *testing.T) {
	for _, c := range []struct {
		receiver Receiver
		want     bool
	}{
		{Receiver{Kind: KindWebhook, Format: asJSON}, false},
		{Receiver{Kind: KindWebhook, Format: " text"}, true},
		{Receiver{Kind: " heartbeat"}, true},
		{Receiver{Kind: KindMail, OAuthURL: " "}, false},
		{Receiver{Kind: KindMail, OAuthURL: "https://login.example.org/token"}, true},
	} {
		expect.Equal(t, fmt.Sprintf("%+v", c.receiver), c.receiver.NeedsVersion17(), c.want)
	}
}

func TestAHeartbeatWithAnotherURLHasOtherReaders(t *testing.T) {
	former := Receiver{Name: "pulse", Kind: KindHeartbeat, Secret: "https://hc.example.org/key", Serial: "first"}
	for secret, same := range map[string]bool{"": true, former.Secret: true, "https://hc.example.org/other": false} {
		got, err := Receiver{Name: "pulse", Kind: KindHeartbeat, Secret: secret}.Replacing(former)
		expect.NoError(t, err)
		expect.Equal(t, "same serial with the URL "+secret, got.Serial == former.Serial, same)
	}
}

func TestAStoredSecretGoesToNoOtherPlace(t *testing.T) {
	former := Receiver{Name: "mail", Kind: KindMail, Secret: "key", To: []string{"ops@example.org"}, From: "sluice@example.org",
		Server: "mail.example.org:587", User: "sluice", OAuthURL: "https://login.example.org/token", OAuthClient: "app"}
	for field, edit := range map[string]func(*Receiver){
		"kind":      func(r *Receiver) { r.Kind = KindWebhook },
		"api":       func(r *Receiver) { r.API = "https://api.example.org" },
		"server":    func(r *Receiver) { r.Server = "other.example.org:587" },
		"user":      func(r *Receiver) { r.User = "other" },
		"oauth_url": func(r *Receiver) { r.OAuthURL = "https://other.example.org/token" },
	} {
		edited := former
		edited.Secret = ""
		edit(&edited)
		_, err := edited.Replacing(former)
		says(t, "another "+field, err, "must be given again")
	}
}

func TestAnOAuthLoginNeedsASafeAddressAClientAndAUser(t *testing.T) {
	for _, c := range []struct{ address, client, user, want string }{
		{"https://login.example.org/token", "app", "sluice", ""},
		{"http://localhost/token", "app", "sluice", ""},
		{"http://login.example.org/token", "app", "sluice", "the https address"},
		{"https://login.example.org/token?key=1", "app", "sluice", "the https address"},
		{"", "app", "sluice", "the https address"},
		{"https://login.example.org/token", "", "sluice", "the client's id"},
		{"https://login.example.org/token", "app", "", "is needed with OAuth"},
	} {
		r := Receiver{Kind: KindMail, To: []string{"ops@example.org"}, From: "sluice@example.org", Server: "mail.example.org:587", OAuthURL: c.address,
			OAuthClient: c.client}
		if c.user != "" {
			r.User = c.user
			r.Secret = "key"
		}
		if err := r.Check(); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAWebhookNamesTheTypeOfItsFormat(t *testing.T) {
	for format, want := range map[string]string{asText: "text/plain; charset=utf-8", asSlack: jsonType} {
		service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			expect.Equal(t, "type of "+format, r.Header.Get("Content-Type"), want)
		}))
		r := Receiver{Name: "chat", Kind: KindWebhook, Secret: service.URL, Format: format}
		expect.NoError(t, r.Check())
		expect.NoError(t, Sender{}.Send(t.Context(), r.Entry(), TestMessage(r.Entry(), time.Now())))
		service.Close()
	}
}

func TestAWebhookWithoutAFormatGetsThatOfItsHost(t *testing.T) {
	for address, want := range map[string]string{"https://ntfy.sh/a": asText, "https://ntfy.sh/a?tpl=1": asJSON, "https://example.org/a": asJSON} {
		expect.Equal(t, address, Receiver{Kind: KindWebhook, Secret: address}.Entry().As, want)
	}
}

func TestANewSecretMeansNewReadersOnlyIfItIsTheAddress(t *testing.T) {
	for kind, want := range map[string]bool{KindWebhook: false, KindHeartbeat: false, KindTelegram: true} {
		r, err := Receiver{Kind: kind, Secret: "new"}.Replacing(Receiver{Kind: kind, Secret: "old", Serial: "first"})
		expect.NoError(t, err)
		expect.Equal(t, kind+" keeps its serial", r.Serial == "first", want)
	}
}

func TestAMailServersReplyHidesBothSecretsOfOAuth(t *testing.T) {
	entry := Receiver{Kind: KindMail, OAuthURL: "https://example.org/token", Secret: "key\nrefresh"}.Entry()
	expect.Equal(t, "the secrets", entry.mailSecrets(), []string{"key", "refresh"})
}
