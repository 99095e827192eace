package listeners

import (
	"net"
	"net/http"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"
)

// restProtocol is the ALPN name by which the Python package gets REST on the port of gRPC. A login knows only that
// port and its CA, whereas the dashboard may lie on loopback, behind a proxy or under another certificate.
const restProtocol = "sluice-rest"

// Scripts is the listener to which gRPC's port passes those connections after their handshake.
type Scripts struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// NewScripts returns a listener for both Admission and Config.
func NewScripts() *Scripts { return &Scripts{conns: make(chan net.Conn), closed: make(chan struct{})} }

// take returns the error that makes gRPC leave the connection alone.
func (s *Scripts) take(conn net.Conn) error {
	_ = conn.SetDeadline(time.Time{}) // A broken connection fails its first read.
	select {
	case s.conns <- conn:
	case <-s.closed:
		conn.Close()
	}
	return credentials.ErrConnDispatched
}

// Accept implements net.Listener.
func (s *Scripts) Accept() (net.Conn, error) {
	select {
	case conn := <-s.conns:
		return conn, nil
	case <-s.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (s *Scripts) Close() error {
	s.once.Do(func() { close(s.closed) })
	return nil
}

// Addr implements net.Listener.
func (s *Scripts) Addr() net.Addr { return &net.TCPAddr{} }

// onlyCalls offers nothing that gRPC's port does not offer already: the calls, which need a token.
func onlyCalls(h http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/api/v1/", h)
	return mux
}
