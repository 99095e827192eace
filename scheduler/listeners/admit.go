package listeners

import (
	"errors"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/workload"
)

// Bounds on a fleet that comes as one. A handshake takes about a millisecond of a
// core: were all begun at once, none would be over before its peer gives up, and
// all would begin anew.
const (
	handshakes    = 32 // at once
	handshakeTime = 10 * time.Second
)

// guests are the connections that one address may have open to a port without a
// certificate of the cluster. Each costs some tens of kilobytes, used or not.
const guests = 1000

// doors counts them.
type doors struct {
	mu sync.Mutex
	by map[string]int
}

// count counts a connection until it is closed; nil where there are too many.
func (d *doors) count(conn net.Conn) net.Conn {
	from := identity.AddressOf(conn.RemoteAddr())
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.by[from] >= guests {
		return nil
	}
	if d.by == nil {
		d.by = map[string]int{}
	}
	d.by[from]++
	return &guest{Conn: conn, leave: sync.OnceFunc(func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.by[from]--
		if d.by[from] == 0 {
			delete(d.by, from)
		}
	})}
}

type guest struct {
	net.Conn
	leave func()
}

func (g *guest) Close() error {
	g.leave()
	return g.Conn.Close()
}

// crowd is a listener for browsers and scripts, with a door.
type crowd struct {
	net.Listener
	doors doors
	plain bool // without TLS, so that a refusal can be told
}

// full is what who comes too often is told.
const full = "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 5\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: 53\r\n\r\n" +
	"this address has too many connections to this server\n"

func (c *crowd) Accept() (net.Conn, error) {
	for {
		conn, err := c.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if in := c.doors.count(conn); in != nil {
			return in, nil
		}
		if c.plain { // it fits the buffer of a new connection: nobody is waited for
			_ = conn.SetWriteDeadline(time.Now().Add(time.Second))
			_, _ = conn.Write([]byte(full))
		}
		_ = conn.Close()
	}
}

// admission lets a few connections at a time shake hands. The others wait in order
// of arrival, which costs a goroutine each; their time to answer begins when it is
// their turn.
type admission struct {
	credentials.TransportCredentials
	slots chan struct{}
	doors *doors
	held  *identity.Held
}

// Admission is the TLS of a server's gRPC, with the bounds on callers that have no name yet.
func Admission(cred *identity.Credential, held *identity.Held) credentials.TransportCredentials {
	return &admission{TransportCredentials: credentials.NewTLS(identity.ListenTLS(cred)), slots: make(chan struct{}, handshakes), doors: &doors{}, held: held}
}

// ServerHandshake of a connection whose peer has said something: one that only
// opens connections takes no place from those that speak.
func (a *admission) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	first := make([]byte, 1)
	if _, err := conn.Read(first); err != nil { // within gRPC's own limit
		return nil, nil, err
	}
	a.slots <- struct{}{}
	defer func() { <-a.slots }()
	if err := conn.SetDeadline(time.Now().Add(handshakeTime)); err != nil {
		return nil, nil, err
	}
	safe, info, err := a.TransportCredentials.ServerHandshake(&begun{Conn: conn, first: first})
	if t, ok := info.(credentials.TLSInfo); err != nil || (ok && len(t.State.PeerCertificates) > 0) {
		return safe, info, err
	}
	in := a.doors.count(safe)
	if in == nil {
		return nil, nil, errors.Join(workload.Errorf(workload.Exhausted, "%s has too many connections without a certificate", conn.RemoteAddr()), safe.Close())
	}
	return newInbox(in, a.held), info, nil
}

func (a *admission) Clone() credentials.TransportCredentials {
	return &admission{TransportCredentials: a.TransportCredentials.Clone(), slots: a.slots, doors: a.doors, held: a.held}
}

// begun is a connection of which the first byte was read already.
type begun struct {
	net.Conn
	first []byte
}

func (b *begun) Read(p []byte) (int, error) {
	if len(b.first) > 0 && len(p) > 0 {
		n := copy(p, b.first)
		b.first = b.first[n:]
		return n, nil
	}
	return b.Conn.Read(p)
}
