package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/smtp"
	"net/textproto"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/login"
	"github.com/sluice-project/sluice/workload"
)

// lines bounds the connections to each mail server: Microsoft 365 takes three at once.
var lines sync.Map // host:port to chan struct{}

const linesAtOnce = 2

// mail hands a message to a server, over TLS wherever that can be had, and with a login not without.
func (s Sender) mail(ctx context.Context, r Route, m Message) error {
	err := s.converse(ctx, r, m)
	if err == nil {
		return nil
	}
	kind, next := workload.Unavailable, workload.NextOf(err)
	if workload.KindOf(err) == workload.NotFound {
		kind = workload.NotFound
	}
	return &workload.Error{Kind: kind, Text: fmt.Sprintf("%s by %s: %s", r.Name(), r.Server, plain(err.Error())), Next: next}
}

func (s Sender) converse(ctx context.Context, r Route, m Message) error {
	slots, _ := lines.LoadOrStore(r.Server, make(chan struct{}, linesAtOnce))
	select {
	case slots.(chan struct{}) <- struct{}{}:
		defer func() { <-slots.(chan struct{}) }()
	case <-ctx.Done():
		return ctx.Err()
	}
	host, port, err := net.SplitHostPort(r.Server)
	if err != nil {
		return err
	}
	raw, err := dialer.DialContext(ctx, "tcp", r.Server)
	if err != nil {
		return err
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { _ = raw.SetDeadline(time.Now()) })() // it is closed anyway
	conn, security := raw, &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if port == "465" { // TLS from the first byte
		conn = tls.Client(raw, security)
	}
	c, err := smtp.NewClient(conn, host)
	if err != nil {
		return err
	}
	hello := cmp.Or(r.Hello, ownName(raw.LocalAddr()))
	if err := c.Hello(hello); err != nil {
		return workload.Errorf(workload.Unavailable, "the greeting as %s: %w", hello, err).Hint("hello in the file of notifications gives another name")
	}
	if offered, _ := c.Extension("STARTTLS"); offered && conn == raw {
		if err := c.StartTLS(security); err != nil {
			return err
		}
	}
	if r.User != "" {
		if err := r.logIn(ctx, c, host); err != nil {
			return err
		}
	}
	from, err := mail.ParseAddress(r.From)
	if err != nil {
		return err
	}
	to, err := mail.ParseAddress(r.recipient)
	if err != nil {
		return err
	}
	if err := c.Mail(from.Address); err != nil {
		return err
	}
	if err := c.Rcpt(to.Address); err != nil {
		if said, ok := errors.AsType[*textproto.Error](err); ok && said.Code >= 500 {
			return workload.Errorf(workload.NotFound, "%w", err).Hint("correct the address, or take it out of the file of notifications")
		}
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(s.letter(r, m, time.Now())); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	_ = c.Quit() // the server has the letter: RFC 5321, 4.2.5
	return nil
}

// ownName is the greeting that RFC 5321 asks for: the host's full name, or else its address.
func ownName(own net.Addr) string {
	if name, err := os.Hostname(); err == nil && strings.Contains(name, ".") && !strings.HasPrefix(name, "localhost") {
		return name
	}
	host, _, _ := net.SplitHostPort(own.String())
	if strings.Contains(host, ":") {
		return "[IPv6:" + host + "]"
	}
	return "[" + host + "]"
}

func local(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// logIn takes the first way that the route has a secret for and that the server offers.
func (r Route) logIn(ctx context.Context, c *smtp.Client, host string) error {
	if _, secure := c.TLSConnectionState(); !secure && !local(host) {
		return workload.Errorf(workload.Unavailable, "it offers no TLS, and a login would travel in the clear").Hint("take its port 587 or 465")
	}
	_, list := c.Extension("AUTH")
	offers := func(way string) bool { return slices.Contains(strings.Fields(strings.ToUpper(list)), way) }
	if r.OAuth != nil && offers("XOAUTH2") {
		token, err := r.OAuth.token(ctx)
		if err != nil {
			return err
		}
		// A refusal comes as a challenge, and its verdict after an empty answer.
		return c.Auth(&answers{way: "XOAUTH2", first: "user=" + r.User + "\x01auth=Bearer " + token + "\x01\x01", later: []string{""}})
	}
	if r.OAuth != nil || (!offers("PLAIN") && !offers("LOGIN")) {
		return workload.Errorf(workload.Unavailable, "its ways to log in are: %s", cmp.Or(list, "none")).
			Hint("passwordFile needs PLAIN or LOGIN, oauth needs XOAUTH2; leave user out where the server takes mail without a login")
	}
	password, err := secret(r.PasswordFile)
	if err != nil {
		return err
	}
	if offers("PLAIN") {
		return c.Auth(&answers{way: "PLAIN", first: "\x00" + r.User + "\x00" + password})
	}
	return c.Auth(&answers{way: "LOGIN", later: []string{r.User, password}})
}

// answers is a way to log in whose words are known beforehand.
type answers struct {
	way, first string
	later      []string
}

func (a *answers) Start(*smtp.ServerInfo) (string, []byte, error) { return a.way, []byte(a.first), nil }

func (a *answers) Next(_ []byte, more bool) ([]byte, error) {
	if !more {
		return nil, nil
	}
	if len(a.later) == 0 {
		return nil, fmt.Errorf("it asks for more than %s has to say", a.way)
	}
	next := a.later[0]
	a.later = a.later[1:]
	return []byte(next), nil
}

func secret(file string) (string, error) {
	text, err := os.ReadFile(file)
	return strings.TrimSpace(string(text)), err
}

// token asks the provider anew for each letter: they are few, and a token lives an hour.
func (o *OAuth) token(ctx context.Context) (string, error) {
	key, err := secret(o.SecretFile)
	if err != nil {
		return "", err
	}
	app := login.App{TokenURL: o.URL, Client: o.Client, Secret: key, Scopes: strings.Fields(o.Scope)}
	if o.RefreshTokenFile != "" {
		if app.RefreshToken, err = secret(o.RefreshTokenFile); err != nil {
			return "", err
		}
	}
	return app.Token(ctx, client)
}

// letter is the message with its header. What people wrote cannot end a line of it.
func (s Sender) letter(r Route, m Message, at time.Time) []byte {
	var b bytes.Buffer
	head := func(name, value string) { fmt.Fprintf(&b, "%s: %s\r\n", name, value) }
	head("From", r.From)
	head("To", strings.Join(r.Mail, ", "))
	head("Subject", mime.QEncoding.Encode("utf-8", subject(s.Cluster, m.Notices)))
	head("Date", at.Format(time.RFC1123Z))
	head("Message-ID", fmt.Sprintf("<%s.%s@sluice>", m.ID(), s.Cluster))
	head("Auto-Submitted", "auto-generated") // no holiday reply
	head("MIME-Version", "1.0")
	head("Content-Type", "text/plain; charset=utf-8")
	head("Content-Transfer-Encoding", "quoted-printable")
	b.WriteString("\r\n")
	q := quotedprintable.NewWriter(&b)
	_, _ = io.WriteString(q, strings.ReplaceAll(body(s.Page, m.Notices, m.LeftOut), "\n", "\r\n")) // a buffer takes all
	_ = q.Close()
	return b.Bytes()
}
