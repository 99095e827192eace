package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/testenv"
)

// What one client may do to a server, and what the others notice of it: promised are 128 MiB
// of memory and twice the time that their calls take.
const (
	abuseMemory = 128 << 10 // KiB
	abuseFactor = 2
	abuseFloor  = 150 * time.Millisecond // below which a busy machine decides
)

func (s *server) resident(t testing.TB) int64 {
	t.Helper()
	return s.memory(t, "VmRSS")
}

// memory returns a figure of the process's status, in KiB.
func (s *server) memory(t testing.TB, name string) int64 {
	t.Helper()
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.pid))
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile(name + `:\s+(\d+) kB`).FindSubmatch(data)
	if m == nil {
		t.Fatal("no " + name)
	}
	kb, err := strconv.ParseInt(string(m[1]), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return kb
}

// TestAbuseIsRefused has a server of its own treated as by people who mean no good, or whose
// script runs wild, while somebody else works.
func TestAbuseIsRefused(t *testing.T) {
	testenv.LongOnly(t, "it times calls for half a minute, with no other test beside it")
	h := newHome(t)
	c := lone(h)
	s := c.servers[0]
	victim, wild := c.cli().must("", "token", "person", "vic", "--role", "viewer", "--bind"), c.cli().must("", "token", "person", "wild", "--role", "submitter", "--bind")
	dial := func(token string) sluicev1.OperatorClient {
		conn := abused{GRPC: s.grpc, CA: c.ca()}.dial(token)
		t.Cleanup(func() { conn.Close() })
		return sluicev1.NewOperatorClient(conn)
	}
	mine := dial(victim)
	var slow sync.Mutex // work is one call after another
	work := func(stop <-chan struct{}) (took []time.Duration) {
		slow.Lock()
		defer slow.Unlock()
		for {
			began := time.Now()
			if _, err := mine.GetStatus(brief(t, time.Minute), &sluicev1.GetStatusRequest{}); err != nil {
				t.Errorf("who works is refused: %v", err)
				return took
			}
			took = append(took, time.Since(began))
			select {
			case <-stop:
				return took
			case <-time.After(5 * time.Millisecond):
			}
		}
	}
	during := func(f func()) (spread, int64) {
		stop, done, most := make(chan struct{}), make(chan []time.Duration, 1), s.resident(t)
		go func() { done <- work(stop) }()
		f()
		most = max(most, s.resident(t))
		close(stop)
		return spreadOf(<-done), most
	}
	during(func() { time.Sleep(time.Second) }) // the first calls make connections
	calm, before := during(func() { time.Sleep(2 * abuseTime) })

	for _, name := range abuseNames {
		at := abused{Name: name, GRPC: s.grpc, HTTP: s.http, CA: c.ca(), Token: wild}
		if name == usedToken {
			at.Join = c.cli().must("", "token", "node", "n1")
		}
		var got abuseResult
		begun := abuse(t, at)
		times, memory := during(func() { got = begun() })
		figure(t, "%s: %d of %d refused; others' calls %v (before: %v); memory %+d MiB", name, got.Refused, got.All, times, calm, (memory-before)>>10)
		if got.Refused < got.All || got.All == 0 || got.Why != "" {
			t.Errorf("%s: %d of %d were not refused %s", name, got.All-got.Refused, got.All, got.Why)
		}
		if memory-before > abuseMemory {
			t.Errorf("%s: the server grew by %d MiB", name, (memory-before)>>10)
		}
		if limit := max(abuseFactor*calm.p99, abuseFloor*patience); times.p99 > limit {
			t.Errorf("%s: others wait %s, and %s before", name, times.p99, calm.p99)
		}
	}
	// An honest loop is nobody's abuse, nor is one that was refused and waits as it is told.
	began := time.Now()
	loop := dial(wild)
	for i := range 1000 {
		if _, err := loop.GetStatus(brief(t, time.Minute), &sluicev1.GetStatusRequest{}); err != nil {
			t.Fatalf("call %d of a loop: %v", i, err)
		}
	}
	figure(t, "a loop of 1,000 calls: %s", time.Since(began))
}

// abuse runs in a process of its own, behind all others: who attacks has a machine of their
// own, and does not take processors from the server. It returns as the attack begins.
func abuse(t *testing.T, at abused) (end func() abuseResult) {
	t.Helper()
	text, err := json.Marshal(at)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "nice", "-n", "19", os.Args[0], abuseVerb, string(text))
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	said := json.NewDecoder(out)
	var ready bool
	if err := said.Decode(&ready); err != nil {
		t.Fatalf("%s: %v, %v", at.Name, err, cmd.Wait())
	}
	return func() (got abuseResult) {
		t.Helper()
		if err := errors.Join(said.Decode(&got), cmd.Wait()); err != nil {
			t.Fatalf("%s: %v", at.Name, err)
		}
		return got
	}
}
