package client

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// closed is an address at which nobody listens.
const closed = "127.0.0.1:1"

// server refuses calls with its errors, one each, and answers those that follow.
type server struct {
	sluicev1.UnimplementedOperatorServer
	sluicev1.UnimplementedClusterServer
	addr, ca string

	mu     sync.Mutex
	errors []error
	ids    []string      // It holds the request ID of every submission.
	age    time.Duration // GetCaller answers from a state of this age.
}

func serve(t *testing.T, errs ...error) *server {
	t.Helper()
	lender := httptest.NewTLSServer(nil) // It only supplies a certificate for loopback.
	lender.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &server{addr: l.Addr().String(), ca: filepath.Join(t.TempDir(), "ca.pem"), errors: errs}
	if err := os.WriteFile(s.ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: lender.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	g := grpc.NewServer(grpc.Creds(credentials.NewServerTLSFromCert(&lender.TLS.Certificates[0])))
	sluicev1.RegisterOperatorServer(g, s)
	sluicev1.RegisterClusterServer(g, s)
	go g.Serve(l)
	t.Cleanup(g.Stop)
	return s
}

func (s *server) next(id string) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ids = append(s.ids, id)
	if len(s.errors) > 0 {
		err, s.errors = s.errors[0], s.errors[1:]
	}
	return wire.ToStatus(err)
}

func (s *server) calls() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.ids)
}

func (s *server) SubmitJob(_ context.Context, req *sluicev1.SubmitJobRequest) (*sluicev1.SubmitJobResponse, error) {
	return &sluicev1.SubmitJobResponse{Id: "7"}, s.next(req.GetRequestId())
}

func (s *server) GetMembers(context.Context, *sluicev1.GetMembersRequest) (*sluicev1.GetMembersResponse, error) {
	return &sluicev1.GetMembersResponse{Leader: s.addr}, s.next("")
}

func (s *server) GetStatus(ctx context.Context, _ *sluicev1.GetStatusRequest) (*sluicev1.Status, error) {
	<-ctx.Done()
	return nil, wire.ToStatus(ctx.Err())
}

// JobLogs sends one letter of its log before each error.
func (s *server) JobLogs(req *sluicev1.JobLogsRequest, out grpc.ServerStreamingServer[sluicev1.JobLogsResponse]) error {
	rest, err := "abcdef"[req.GetOffset():], s.next("")
	if err != nil {
		rest = rest[:1]
	}
	return cmp.Or(out.Send(&sluicev1.JobLogsResponse{Offset: req.GetOffset(), Data: []byte(rest)}), err)
}

func dial(t *testing.T, c Config) *Client {
	t.Helper()
	client, err := Dial(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

var (
	noLeader = workload.Errorf(workload.NotLeader, "no leader")
	starting = workload.Errorf(workload.Unavailable, "this server starts")
)

// A rate-limited call is repeated under the same ID at the time that the server names, but not
// after the caller's deadline.
func TestPersist(t *testing.T) {
	later := func(wait time.Duration) error {
		return &workload.Error{Kind: workload.Exhausted, Text: "too many calls", Wait: wait}
	}
	for name, c := range map[string]struct {
		err         error
		commandLine bool
		calls       int
		ends        string
	}{
		"it has had too many calls":         {err: later(time.Millisecond), calls: 3},
		"it asks for more than patience":    {err: later(time.Hour), calls: 1, ends: "exhausted"},
		"nobody leads":                      {err: noLeader, calls: 3},
		"nobody leads, and a person waits":  {err: noLeader, commandLine: true, calls: 3},
		"it is away":                        {err: starting, calls: 3},
		"it is away, and a person waits":    {err: starting, commandLine: true, calls: 1, ends: "unavailable"},
		"a quota is used up":                {err: workload.Errorf(workload.Exhausted, "no more jobs"), calls: 1, ends: "exhausted"},
		"it is stored and will be done":     {err: &workload.Error{Kind: workload.Unavailable, Text: "later", Kept: true}, calls: 1, ends: "unavailable"},
		"the request cannot be carried out": {err: workload.Errorf(workload.Invalid, "no such field"), calls: 1, ends: "invalid"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serve(t, c.err, c.err)
			_, err := dial(t, Config{Addresses: []string{s.addr}, CA: s.ca, Wait: time.Minute, CommandLine: c.commandLine}).Submit(t.Context(), "")
			if ids := s.calls(); len(ids) != c.calls || ids[0] == "" || len(slices.Compact(ids)) != 1 {
				t.Errorf("calls with ids %q, want %d with one id", s.calls(), c.calls)
			}
			if e := ErrorOf(err); (e == nil) != (c.ends == "") || (e != nil && e.Kind != c.ends) {
				t.Errorf("ends with %v", err)
			}
		})
	}
}

func TestTheServerThatAnsweredIsAskedFirst(t *testing.T) {
	t.Parallel()
	cutOff, leader := serve(t, noLeader, noLeader), serve(t)
	c := dial(t, Config{Addresses: []string{closed, cutOff.addr, leader.addr}, CA: leader.ca, Timeout: time.Minute})
	for range 2 {
		if m, err := c.GetMembers(t.Context(), &sluicev1.GetMembersRequest{}); err != nil || m.GetLeader() != leader.addr {
			t.Fatalf("%v, %v", m, err)
		}
	}
	if n := len(cutOff.calls()); n != 1 {
		t.Errorf("the server without a leader was asked %d times", n)
	}
}

// Programs find the kind, the next step and gRPC's code in an error, also where no server gave it.
func TestErrors(t *testing.T) {
	t.Parallel()
	s := serve(t, workload.Errorf(workload.NotFound, "there is no job 7").Hint("look"))
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	submit := func(ctx context.Context, c Config) error { _, err := dial(t, c).Submit(ctx, ""); return err }
	_, late := dial(t, Config{Addresses: []string{s.addr}, CA: s.ca, Timeout: 300 * time.Millisecond}).GetStatus(t.Context(), &sluicev1.GetStatusRequest{})
	for _, c := range []struct {
		err        error
		kind, text string
		code       codes.Code
	}{
		{submit(t.Context(), Config{Addresses: []string{s.addr}, CA: s.ca}), "not_found", "there is no job 7 (next: look)", codes.NotFound},
		{submit(t.Context(), Config{Addresses: []string{closed}, Wait: time.Millisecond}), "unavailable", "cannot reach 127.0.0.1:1: connection refused (next: is a server running", codes.Unavailable},
		{submit(t.Context(), Config{Addresses: []string{closed, s.addr}, Wait: time.Millisecond}), "unavailable", "none of 2 servers could answer", codes.Unavailable},
		{submit(cancelled, Config{Addresses: []string{s.addr}, CA: s.ca}), "unavailable", "context canceled", codes.Canceled},
		{late, "unavailable", "no answer within 300ms from " + s.addr, codes.DeadlineExceeded},
	} {
		e, ok := errors.AsType[*Error](c.err)
		if !ok || e.Kind != c.kind || !strings.HasPrefix(e.Error(), c.text) || status.Code(c.err) != c.code {
			t.Errorf("%#v with code %v, want %s %q", c.err, status.Code(c.err), c.kind, c.text)
		}
	}
}

func TestALogGoesOnBehindItsLastByte(t *testing.T) {
	t.Parallel()
	for follow, want := range map[bool]string{true: "abcdef", false: "ab"} {
		a, b := serve(t, starting, starting), serve(t, starting, starting)
		var log strings.Builder
		err := dial(t, Config{Addresses: []string{a.addr, b.addr}, CA: a.ca, CommandLine: true}).ReadLog(t.Context(), &sluicev1.JobLogsRequest{Follow: follow},
			func(m *sluicev1.JobLogsResponse) error { log.Write(m.GetData()); return nil })
		if log.String() != want || (err == nil) != follow {
			t.Errorf("follow %t: %q, %v", follow, &log, err)
		}
	}
}

// A program finds its servers as the command line does.
func TestFromEnvironmentReadsContexts(t *testing.T) {
	s, home := serve(t), t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "sluice"), 0o700); err != nil {
		t.Fatal(err)
	}
	text := "current: old\ncontexts:\n  old: {addr: '" + closed + "'}\n  hall: {addr: '" + s.addr + "', cacert: '" + s.ca + "'}\n"
	if err := os.WriteFile(filepath.Join(home, "sluice", "config.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"SLUICE_ADDR", "SLUICE_CACERT", "SLUICE_TOKEN", "SLUICE_TOKEN_FILE"} {
		t.Setenv(name, "")
	}
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("SLUICE_CONTEXT", "hall")
	if id, err := dial(t, FromEnvironment()).Submit(t.Context(), ""); err != nil || id != "7" {
		t.Errorf("%q, %v", id, err)
	}
	t.Setenv("SLUICE_CONTEXT", "hal")
	if _, err := Dial(FromEnvironment()); err == nil || !strings.Contains(err.Error(), `has no context "hal"`) {
		t.Errorf("a context that is not there: %v", err)
	}
}
