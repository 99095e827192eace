package identity

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/tap"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

func TestLimits(t *testing.T) {
	var l Limits
	limit := Limit{Every: 10 * time.Millisecond, Burst: 100, Open: 50, who: "this test"}
	now := time.Unix(1000, 0)
	take := func(key string, at time.Duration) error {
		release, err := l.Take(key, limit, now.Add(at))
		if err == nil {
			release()
			release() // A second release has no effect.
		}
		return err
	}
	for i := range 100 {
		if err := take("a", 0); err != nil {
			t.Fatalf("call %d of a burst of 100: %v", i, err)
		}
	}
	err := take("a", 0)
	if workload.KindOf(err) != workload.Exhausted || workload.WaitOf(err) <= 0 || workload.NextOf(err) == "" {
		t.Errorf("call 101: %v", err)
	}
	if err := take("b", 0); err != nil {
		t.Errorf("another caller: %v", err)
	}
	if err := take("a", workload.WaitOf(err)); err != nil {
		t.Errorf("when it was told to come again: %v", err)
	}
	for i := range 100 { // The caller stays within its rate.
		if err := take("a", time.Second+time.Duration(i)*limit.Every); err != nil {
			t.Fatalf("call %d in time: %v", i, err)
		}
	}
	var open []func()
	for range limit.Open {
		release, err := l.Take("c", limit, now)
		if err != nil {
			t.Fatal(err)
		}
		open = append(open, release)
	}
	if err := take("c", time.Second); workload.KindOf(err) != workload.Exhausted {
		t.Errorf("one more than may be open: %v", err)
	}
	open[0]()
	if err := take("c", time.Second); err != nil {
		t.Errorf("after one has ended: %v", err)
	}
	// Calls from ever new addresses neither fill memory nor evict a caller with open calls.
	for i := range 3 * maxTrackedCallers / 2 {
		if err := take(fmt.Sprint(i), time.Duration(i)*time.Microsecond); err != nil {
			t.Fatal(err)
		}
	}
	if len(l.buckets) > maxTrackedCallers || l.buckets["c"] == nil || l.buckets["c"].open != limit.Open-1 {
		t.Errorf("%d callers are remembered", len(l.buckets))
	}
}

// A person is counted by name, from any address. A caller without a valid token is counted by
// address. Machines with a certificate are not counted.
func TestWhomCallsCountFor(t *testing.T) {
	ca := newCA(t, "hall")
	token, rec, err := NewBearer("alice", []Role{Viewer}, 1)
	if err != nil {
		t.Fatal(err)
	}
	node := issue(t, ca, Agent, "n1", time.Now()).Leaf()
	call := func(g *Guard, from, shown string, certified bool) error {
		var s tls.ConnectionState
		if certified {
			s.PeerCertificates = []*x509.Certificate{node}
		}
		ctx := peer.NewContext(t.Context(), &peer.Peer{Addr: &net.TCPAddr{IP: net.ParseIP(from), Port: 1}, AuthInfo: credentials.TLSInfo{State: s}})
		info := &tap.Info{FullMethodName: "/sluice.v1.Operator/GetStatus"}
		if shown != "" {
			info.Header = metadata.MD{"authorization": {"Bearer " + shown}}
		}
		_, err := g.Tap(ctx, info)
		return err
	}
	g := &Guard{Trust: ca.Trust, Tokens: shelf{tokens: map[string]BearerRecord{rec.ID: rec}}}
	for range addressLimit.Open { // None of these calls ends.
		if err := call(g, "192.0.2.1", "", false); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name, from, shown  string
		certified, refused bool
	}{
		{"a stranger", "192.0.2.1", "", false, true},
		{"a made-up token", "192.0.2.1", token + "a", false, true},
		{"a person beside them", "192.0.2.1", token, false, false},
		{"a stranger elsewhere", "192.0.2.2", "", false, false},
		{"a node beside them", "192.0.2.1", "", true, false},
	} {
		if err := call(g, c.from, c.shown, c.certified); (workload.KindOf(err) == workload.Exhausted) != c.refused {
			t.Errorf("%s: %v", c.name, err)
		}
	}
	for i := range personLimit.Open - 1 {
		if err := call(g, fmt.Sprintf("192.0.2.%d", i%200), token, false); err != nil {
			t.Fatalf("stream %d: %v", i, err)
		}
	}
	if err := call(g, "198.51.100.1", token, false); workload.KindOf(err) != workload.Exhausted {
		t.Errorf("from everywhere at once: %v", err)
	}
	// A call that has ended counts no more.
	ctx, end := context.WithCancel(peer.NewContext(t.Context(), &peer.Peer{Addr: &net.TCPAddr{IP: net.ParseIP("192.0.2.9")}}))
	for range 3 * addressLimit.Open / 2 {
		if _, err := g.Tap(ctx, &tap.Info{}); err != nil {
			break
		}
	}
	end()
	wait.Until(t, "ended calls count no more", func() error { return call(g, "192.0.2.9", "", false) })
}

func TestAddressOf(t *testing.T) {
	for text, want := range map[string]string{
		"192.0.2.1:99": "192.0.2.1", "[::ffff:192.0.2.1]:99": "192.0.2.1", "[2001:db8:1:2:3:4:5:6]:99": "2001:db8:1:2::/64",
	} {
		a, err := net.ResolveTCPAddr("tcp", text)
		if err != nil {
			t.Fatal(err)
		}
		if got := AddressOf(a); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
	if AddressOf(nil) != "" {
		t.Error("nobody has an address")
	}
}

func TestWhoPassesOnceStrangersHaveUsedUpTheirAddress(t *testing.T) {
	token, store := annsToken(t, 0)
	g, stranger := &Guard{Tokens: store}, callFrom(t, overTLS(), "")
	for range addressLimit.Open {
		_, err := g.Take("", CallerAddress(stranger))
		expect.NoError(t, err)
	}
	wrong := tap.Info{Header: metadata.Pairs("authorization", "Bearer "+withAnotherSecret(token))}
	for name, c := range map[string]struct {
		ctx    context.Context
		info   tap.Info
		passes bool
	}{
		"a wrong secret":         {stranger, wrong, false},
		"one with a certificate": {callFrom(t, overTLS(&x509.Certificate{}), ""), wrong, false},
		"a node that enrolls":    {stranger, tap.Info{FullMethodName: "/sluice.v1.AgentService/Enroll"}, true},
		"a call without a peer":  {t.Context(), tap.Info{}, true},
	} {
		_, err := g.Tap(c.ctx, &c.info)
		expect.Equal(t, name, err == nil, c.passes)
	}
}

func TestALimitWithoutARateIgnoresTheClock(t *testing.T) {
	var l Limits
	for _, second := range []int64{2, 1} {
		_, err := l.Take("a", Limit{Open: 2}, time.Unix(second, 0))
		expect.NoError(t, err)
	}
}
