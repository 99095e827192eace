package scheduler

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
)

// marker is a part of every secret in the test.
const marker = "Zq7MARKERx9"

// transcript gathers what a server gives out: its log, its traces and its answers.
type transcript struct {
	collector.UnimplementedTraceServiceServer
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *transcript) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *transcript) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

func (o *transcript) Export(_ context.Context, r *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	fmt.Fprintln(o, "trace:", r)
	return &collector.ExportTraceServiceResponse{}, nil
}

func listenOnLoopback(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	expect.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}

// echoingService fails every request with its URL: in a body, in Telegram's form, in the status line, or in a broken answer.
func echoingService(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		echo := r.RequestURI + " " + url.QueryEscape(r.RequestURI)
		raw := map[string]string{"status": "HTTP/1.1 500 " + echo + "\r\nContent-Length: 0\r\n\r\n", "broken": r.RequestURI + "\r\n\r\n"}
		if answer, is := raw[strings.Split(r.URL.Path, "/")[1]]; is {
			conn, _, _ := http.NewResponseController(w).Hijack() // HTTP/1.1 always allows it.
			defer conn.Close()
			fmt.Fprint(conn, answer)
			return
		}
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, `{"ok":false,"error_code":400,"description":%q}`, echo)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// echoingMailServer refuses the login of the user early, and the sender after any other login. Both replies show the password.
func echoingMailServer(t *testing.T) string {
	l := listenOnLoopback(t)
	talk := func(conn net.Conn) {
		defer conn.Close()
		fmt.Fprint(conn, "220 ready\r\n")
		var login []byte
		for in := bufio.NewScanner(conn); in.Scan(); {
			encoded, logsIn := strings.CutPrefix(in.Text(), "AUTH PLAIN ")
			if logsIn {
				login, _ = base64.StdEncoding.DecodeString(encoded) // The test checks that a login was refused.
			}
			switch {
			case strings.HasPrefix(in.Text(), "EHLO"):
				fmt.Fprint(conn, "250-hello\r\n250 AUTH PLAIN\r\n")
			case logsIn && !bytes.Contains(login, []byte("early")):
				fmt.Fprint(conn, "235 in\r\n")
			default:
				fmt.Fprintf(conn, "535 not with %q\r\n", login)
			}
		}
	}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go talk(conn)
		}
	}()
	return l.Addr().String()
}

// Receivers echo their secrets in every way. The short form fails test messages. The long one also fails real
// messages, until they become an incident.
func TestNoOutputShowsAReceiversSecret(t *testing.T) {
	t.Parallel()
	out, web, mail := &transcript{}, echoingService(t), echoingMailServer(t)
	traces, tracesAt := grpc.NewServer(), listenOnLoopback(t)
	collector.RegisterTraceServiceServer(traces, out)
	go traces.Serve(tracesAt)
	t.Cleanup(traces.Stop)
	file, err := notify.Parse("notify.yaml", fmt.Appendf(nil, "to: [{webhook: '%[1]s/body/%[2]s'}, {telegram: {token: '1:%[2]s', chat: 4, api: '%[1]s'}}]", web, marker))
	expect.NoError(t, err)
	s, err := lone(t, func(c *Config) {
		c.Notify, c.Traces = file, "http://"+tracesAt.Addr().String()
		c.Log = slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	expect.NoError(t, err)
	wait.Until(t, "the server leads and reads all commands", func() bool { return s.leads() && s.View().Has(state.FeatureReceivers) })
	token, err := s.IssueToken(t.Context(), "person", "ann", []string{"admin"}, 0, "test")
	expect.NoError(t, err)
	ask := func(method, path, body string) string {
		req, err := http.NewRequestWithContext(t.Context(), method, s.PageURL()+path, strings.NewReader(body))
		expect.NoError(t, err)
		req.Header.Set("Authorization", "Bearer "+token)
		res, err := http.DefaultClient.Do(req)
		expect.NoError(t, err)
		defer res.Body.Close()
		answer, err := io.ReadAll(res.Body)
		expect.NoError(t, err)
		fmt.Fprintf(out, "%s %s: %v %s\n", method, path, res.Header, answer)
		return string(answer)
	}
	post := func(path, body, want string) {
		t.Helper()
		if got := ask("POST", "/api/v1/"+path, body); !strings.Contains(got, want) {
			t.Errorf("%s with %s: got %s, want %q", path, body, got, want)
		}
	}

	letter := `"kind":"mail","to":["a@example.org"],"from":"s@example.org","server":"` + mail + `","user":`
	for name, c := range map[string]struct{ fields, secret, fails string }{
		"body":   {`"kind":"webhook"`, web + "/body/" + marker, "400 Bad Request"},
		"status": {`"kind":"webhook"`, web + "/status/x?key=" + marker, "500 Internal Server Error"},
		"broken": {`"kind":"webhook"`, web + "/broken/" + marker, "not of the expected protocol"},
		"no-tls": {`"kind":"webhook"`, strings.Replace(web, "http://", "https://ann:"+marker+"@", 1), "does not use TLS"},
		"bot":    {`"kind":"telegram","chat":"4","api":"` + web + `"`, "1:" + marker, "Telegram answers 400"},
		"login":  {letter + `"early"`, marker, "refuses the login"},
		"sender": {letter + `"late"`, marker, "answers 535"},
	} {
		request := fmt.Sprintf(`{"receiver":{"name":%q,%s},"secret":%q`, name, c.fields, c.secret)
		post("receivers/test", request+"}", c.fails)
		post("receivers", request+`,"request_id":"`+name+`"}`, `"source":"settings"`)
		post("receivers", request+"}", "exists already")
		post("receivers/test", fmt.Sprintf(`{"receiver":{"name":%q}}`, name), c.fails)
	}
	post("receivers/test", `{"receiver":{"name":"file/1"}}`, "400 Bad Request")
	post("receivers/test", `{"receiver":{"name":"file/2"}}`, "Telegram answers 400")
	post("receivers/chats", `{"name":"bot","api":"`+web+`"}`, "Telegram answers 400")
	post("receivers", `{"receiver":{"name":"x","kind":"webhook"},"secret":"http://h/%`+marker+`"}`, "whole URL")
	post("receivers", `{"receiver":{"name":"`+marker+`","kind":"webhook"}}`, "name: must be")
	post("receivers", `{"receiver":{"name":"x","kind":"mail","passwordFile":"/`+marker+`"}}`, "passwordFile")
	post("receivers", `{"secret":`+marker+`}`, "error")
	post("receivers", `{"secret":["`+marker+`"]}`, "error")
	post("receivers", `{"receiver":"`+marker+`"}`, "error")

	if !testing.Short() {
		post("policies", `"{kind: Override, name: calm, freeze: true, reason: test}"`, "revision")
		wait.Until(t, "the failures are an incident", func() bool {
			return strings.Contains(ask("GET", "/api/v1/incidents", ""), "notify-failing")
		}, wait.Within(5*time.Minute), wait.Backoff(2*time.Second))
		if list := ask("GET", "/api/v1/receivers", ""); strings.Contains(list, `"error":""`) {
			t.Errorf("got %s, want an error for each receiver", list)
		}
	}
	post("receivers/delete", `{"name":"body"}`, `"name":"body"`)
	for _, path := range []string{"receivers", "receivers?format=csv", "status", "incidents", "incidents/past", "audit", "cluster/members", "policies"} {
		ask("GET", "/api/v1/"+path, "")
	}
	ask("GET", "/metrics", "")
	_, err = s.record.WriteBackup(out, true)
	expect.NoError(t, err)
	wait.Until(t, "the traces have arrived", func() bool { return strings.Contains(out.String(), "Operator/DeleteReceiver") })
	expect.NoError(t, filepath.WalkDir(s.conf.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(marker)) { // A file may have gone meanwhile.
				t.Errorf("got a secret in %s, want none", path)
			}
		}
		return nil
	}))
	for line := range strings.Lines(out.String()) {
		if strings.Contains(line, marker) {
			t.Errorf("got a secret in %.600q, want none", line)
		}
	}
}
