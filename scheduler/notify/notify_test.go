package notify

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func read(t *testing.T, text string) (*Config, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "notify.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read(file)
}

func TestRead(t *testing.T) {
	c, err := read(t, `page: https://sluice.example.org/
to:
  - {webhook: "https://hooks.slack.com/services/T/B/secret"}
  - {webhook: "https://chat.example.org/hook", as: slack, about: [critical], every: 1m}
  - mail: [oncall@example.org, "Ann <ann@example.org>"]
    from: sluice@example.org
    server: smtp.example.org:587
    about: [jobs]
`)
	if err != nil {
		t.Fatal(err)
	}
	if c.To[0].As != "slack" || c.To[0].Every != usualEvery || len(c.To[0].About) != 3 || c.To[1].Every != time.Minute || c.To[2].Name() != "mail to oncall@example.org, Ann <ann@example.org>" {
		t.Errorf("%+v", c.To)
	}
	for text, want := range map[string]string{
		"to: []":                                "names nobody",
		"to: [{webhok: x}]":                     "webhok",
		"to: [{webhook: hooks.example/secret}]": "https://host/path",
		"to: [{webhook: 'https://h.example/x', as: irc}]":                                          "irc",
		"to: [{webhook: 'https://h.example/x', mail: [a@b.example]}]":                              "an entry to each",
		"to: [{webhook: 'https://h.example/x', about: [everything]}]":                              "everything",
		"to: [{webhook: 'https://h.example/x', every: 1s}]":                                        "less than",
		"to: [{mail: [a@b.example], server: 's:25'}]":                                              "address of mail",
		"to: [{mail: [a@b.example], from: c@d.example, server: s}]":                                "host:port",
		"to: [{mail: [a@b.example], from: c@d.example, server: 's:25', user: x}]":                  "go together",
		"to: [{mail: [\"a@b.example\\r\\nBcc: x@y.example\"], from: c@d.example, server: 's:25'}]": "address of mail",
	} {
		if _, err := read(t, text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v; want a word about %s", text, err, want)
		}
	}
}

// A hall that fails fails in hundreds of devices: who is told gets one message.
func TestOutbox(t *testing.T) {
	start := time.Unix(1_800_000_000, 0)
	d := Outbox{Route: Route{About: []About{Critical, Warning}, Every: 5 * time.Minute}}
	add := func(key string, about About, over bool, at time.Duration) {
		d.Add(Notice{Key: key, About: about, Over: over}, start.Add(at))
	}
	due := func(at time.Duration, want ...string) []Notice {
		t.Helper()
		told, _ := d.Due(start.Add(at))
		var keys []string
		for _, n := range told {
			keys = append(keys, n.Key)
		}
		if fmt.Sprint(keys) != fmt.Sprint(want) {
			t.Errorf("after %s: %v, want %v", at, keys, want)
		}
		return told
	}
	add("a", Warning, false, 0)
	add("job", Jobs, false, 0) // not asked for
	add("flap", Warning, false, time.Second)
	due(10 * time.Second) // others may follow
	add("flap", Warning, true, 11*time.Second)
	add("b", Critical, false, 12*time.Second)
	told := due(20*time.Second, "b", "a")
	d.Told(told, errors.New("refused"), start.Add(21*time.Second))
	due(30 * time.Second)
	add("c", Warning, false, 35*time.Second)
	told = due(40*time.Second, "b", "a", "c")
	add("d", Warning, false, 41*time.Second) // while it is sent
	d.Told(told, nil, start.Add(42*time.Second))
	due(4 * time.Minute) // not more often than every 5 minutes
	add("e", Critical, false, 4*time.Minute)
	told = due(4*time.Minute+time.Second, "e", "d") // but for what is critical
	d.Told(told, nil, start.Add(4*time.Minute+time.Second))
	add("f", Critical, false, 4*time.Minute+2*time.Second)
	due(4*time.Minute + 40*time.Second) // which comes once a minute at most
	add("a", Warning, true, 5*time.Minute)
	due(6*time.Minute, "f", "a")
	told = due(6*time.Minute, "f", "a")
	d.Told(told, nil, start.Add(6*time.Minute))
	d.Add(Notice{Key: "g", About: Critical}, start.Add(7*time.Minute))
	d.Add(Notice{Key: "g", About: Critical, By: "ann"}, start.Add(7*time.Minute+time.Second)) // before anybody was told
	d.Add(Notice{Key: "f", About: Critical, By: "bob"}, start.Add(7*time.Minute+time.Second))
	due(8 * time.Minute) // that somebody sees to it is not pressing
	told = due(11*time.Minute, "g", "f")
	if text := body("", told, 0); text != "- ann sees to \n- bob sees to \n" {
		t.Errorf("%q", text)
	}
	d.Told(told, nil, start.Add(11*time.Minute))
	d.Add(Notice{Key: "f", About: Critical, Title: "n1", Again: true}, start.Add(12*time.Minute))
	if told = due(13*time.Minute, "f"); subject("c", told) != "Sluice c: still: n1" {
		t.Errorf("%q", subject("c", told))
	}
	d.Told(told, nil, start.Add(13*time.Minute))
	for i := range kept + 10 {
		add(fmt.Sprint(i), Warning, false, 14*time.Minute)
	}
	if told, lost := d.Due(start.Add(time.Hour)); len(told) != kept || lost != 10 {
		t.Errorf("%d wait, %d were left out", len(told), lost)
	}
}

// What people write stays text: it calls nobody, and ends no header.
var hostile = []Notice{{Key: "k", About: Critical, Title: "rack <!channel> @everyone\r\nBcc: x@y.example", Text: "a & b [x](https://evil.example)\u202e", Next: "sluice explain gpu n1/0"},
	{Key: "l", About: Warning, Title: "n2 is back", Over: true}}

func TestWebhooks(t *testing.T) {
	var got string
	status := http.StatusOK
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		raw, _ := io.ReadAll(r.Body)
		got = r.URL.Path + " " + string(raw)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, "no_service")
	}))
	defer server.Close()
	s := Sender{Cluster: "c1", Page: "https://sluice.example.org/"}
	for form, want := range map[string][]string{
		asSlack:   {`"text":"Sluice c1: rack \u0026lt;!channel\u0026gt; @everyone Bcc: x@y.example, and 1 more\n- rack`, `next: sluice explain gpu n1/0`, `over: n2 is back`, `/incidents`},
		asDiscord: {`"allowed_mentions":{"parse":[]}`, `"content":"Sluice c1`},
		asTeams:   {`"contentType":"application/vnd.microsoft.card.adaptive"`, `\\[x\\](https`},
		asJSON:    {`"key":"k","about":"critical"`, `"cluster":"c1"`, `"over":true`},
	} {
		if err := s.Send(t.Context(), Route{Webhook: server.URL + "/secret", As: form}, hostile, 0); err != nil {
			t.Fatal(err)
		}
		for _, w := range want {
			if !strings.Contains(got, w) {
				t.Errorf("%s: no %s in %s", form, w, got)
			}
		}
		if _, body, _ := strings.Cut(got, " "); !json.Valid([]byte(body)) {
			t.Errorf("%s: %s", form, body)
		}
	}
	long := Notice{Key: "long", Title: strings.Repeat("ü", 3000)}
	if data, err := payload(asDiscord, "c", "", []Notice{long}, 0); err != nil || len([]rune(string(data))) > discordMost+100 {
		t.Errorf("%d characters for Discord, %v", len([]rune(string(data))), err)
	}
	status = http.StatusNotFound
	if err := s.Send(t.Context(), Route{Webhook: server.URL + "/secret", As: asSlack}, hostile, 0); err == nil || !strings.Contains(err.Error(), "no_service") || strings.Contains(err.Error(), "secret") {
		t.Errorf("a refusal: %v", err)
	}
	server.Close()
	if err := s.Send(t.Context(), Route{Webhook: server.URL + "/secret", As: asSlack}, hostile, 0); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("nobody there: %v", err)
	}
}

// TestMail speaks to a server of mail that knows the least.
func TestMail(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	heard := make(chan string, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		var all strings.Builder
		lines := bufio.NewScanner(conn)
		answer := func(s string) { _, _ = io.WriteString(conn, s+"\r\n") }
		answer("220 ready")
		for data := false; lines.Scan(); {
			line := lines.Text()
			all.WriteString(line + "\n")
			switch {
			case data && line == ".":
				data = false
				answer("250 taken")
			case data:
			case line == "DATA":
				data = true
				answer("354 go on")
			case line == "QUIT":
				answer("221 bye")
				heard <- all.String()
				return
			default:
				answer("250 ok")
			}
		}
	}()
	r := Route{Mail: []string{"Ann <ann@example.org>", "bob@example.org"}, From: "Sluice <sluice@example.org>", Server: l.Addr().String()}
	if err := (Sender{Cluster: "c1"}).Send(t.Context(), r, hostile, 3); err != nil {
		t.Fatal(err)
	}
	letter := <-heard
	for _, want := range []string{"MAIL FROM:<sluice@example.org>", "RCPT TO:<ann@example.org>", "RCPT TO:<bob@example.org>", "Subject: Sluice c1: rack <!channel> @everyone Bcc: x@y.example, and 1 more\n",
		"Auto-Submitted: auto-generated", "- over: n2 is back", "3 older ones were left out"} {
		if !strings.Contains(letter, want) {
			t.Errorf("no %q in\n%s", want, letter)
		}
	}
	if strings.Contains(letter, "\nBcc:") {
		t.Errorf("people's text made a header:\n%s", letter)
	}
}
