package listeners

import (
	"errors"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// These bounds protect against a fleet that connects all at once. A handshake takes about a
// millisecond of a core. If all began together, none would finish before its peer gives up and
// starts again.
const (
	maxHandshakes    = 32 // This many run concurrently.
	handshakeTimeout = 10 * time.Second
)

// maxAnonymousConns bounds the connections that one address may have to a port without a
// certificate of the cluster. Each costs some tens of kilobytes, even when idle.
const maxAnonymousConns = 1000

// connLimiter counts open connections by address.
type connLimiter struct {
	mu        sync.Mutex
	byAddress map[string]int
}

// admit counts a connection until it is closed. It returns nil if the address has too many.
func (d *connLimiter) admit(conn net.Conn) net.Conn {
	from := identity.AddressOf(conn.RemoteAddr())
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byAddress[from] >= maxAnonymousConns {
		return nil
	}
	if d.byAddress == nil {
		d.byAddress = map[string]int{}
	}
	d.byAddress[from]++
	return &countedConn{Conn: conn, release: sync.OnceFunc(func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.byAddress[from]--
		if d.byAddress[from] == 0 {
			delete(d.byAddress, from)
		}
	})}
}

type countedConn struct {
	net.Conn
	release func()
}

func (g *countedConn) Close() error {
	g.release()
	return g.Conn.Close()
}

// limitedListener is a listener for browsers and scripts that limits the connections of each address.
type limitedListener struct {
	net.Listener
	limiter connLimiter
	plain   bool // Without TLS, a refusal can be sent as an HTTP response.
}

// tooManyConnsResponse is sent to an address that has too many connections.
const tooManyConnsResponse = "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 5\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: 53\r\n\r\n" +
	"this address has too many connections to this server\n"

func (c *limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := c.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if in := c.limiter.admit(conn); in != nil {
			return in, nil
		}
		if c.plain { // The response fits a new connection's buffer, so the write does not block.
			_ = conn.SetWriteDeadline(time.Now().Add(time.Second))
			_, _ = conn.Write([]byte(tooManyConnsResponse))
		}
		_ = conn.Close()
	}
}

// admission limits concurrent handshakes. Other connections wait in order of arrival, at the cost
// of a goroutine each. Their timeout starts when they get a slot.
type admission struct {
	credentials.TransportCredentials
	slots   chan struct{}
	limiter *connLimiter
	held    *identity.PendingBytes
	scripts *Scripts
}

// Admission returns the TLS credentials of a server's gRPC, with limits on unauthenticated callers.
func Admission(cred *identity.Credential, held *identity.PendingBytes, scripts *Scripts) credentials.TransportCredentials {
	conf := identity.ListenTLS(cred)
	conf.NextProtos = []string{"h2", restProtocol}
	return &admission{TransportCredentials: credentials.NewTLS(conf), slots: make(chan struct{}, maxHandshakes), limiter: &connLimiter{},
		held: held, scripts: scripts}
}

// ServerHandshake takes a slot only after the peer's first byte, so that silent connections cannot
// block others.
func (a *admission) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	first := make([]byte, 1)
	if _, err := conn.Read(first); err != nil { // gRPC's own timeout bounds this read.
		return nil, nil, err
	}
	a.slots <- struct{}{}
	defer func() { <-a.slots }()
	if err := conn.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, nil, err
	}
	safe, info, err := a.TransportCredentials.ServerHandshake(&peekedConn{Conn: conn, first: first})
	t, _ := info.(credentials.TLSInfo)
	if err != nil || len(t.State.PeerCertificates) > 0 {
		return safe, info, err
	}
	in := a.limiter.admit(safe)
	if in == nil {
		return nil, nil, errors.Join(workload.Errorf(workload.Exhausted, "%s has too many connections without a certificate", conn.RemoteAddr()), safe.Close())
	}
	if t.State.NegotiatedProtocol == restProtocol {
		return nil, nil, a.scripts.take(in)
	}
	return newInbox(in, a.held), info, nil
}

func (a *admission) Clone() credentials.TransportCredentials {
	return &admission{TransportCredentials: a.TransportCredentials.Clone(), slots: a.slots, limiter: a.limiter, held: a.held, scripts: a.scripts}
}

// peekedConn is a connection whose first byte has been read.
type peekedConn struct {
	net.Conn
	first []byte
}

func (b *peekedConn) Read(p []byte) (int, error) {
	if len(b.first) > 0 && len(p) > 0 {
		n := copy(p, b.first)
		b.first = b.first[n:]
		return n, nil
	}
	return b.Conn.Read(p)
}
