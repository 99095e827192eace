package listeners

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
)

// maxRedirectedRequest limits the bytes that are read of a request without TLS.
const maxRedirectedRequest = 16 << 10

var errRedirected = errors.New("a browser came without TLS, and was redirected")

// redirectingListener lies below TLS. It sends a browser from http://host:port to https://host:port, because people
// type an address without its scheme.
type redirectingListener struct{ net.Listener }

func (l redirectingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &redirectingConn{Conn: conn}, nil
}

type redirectingConn struct {
	net.Conn
	checked bool
}

// Read looks at the first bytes, within the timeout of the TLS handshake. Other callers than browsers get the HTTP
// server's own error: a script that followed a redirect would go on sending its token in the clear.
func (c *redirectingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.checked || n == 0 {
		return n, err
	}
	c.checked = true
	first := string(p[:n])
	if !strings.HasPrefix(first, "GET /") {
		return n, err
	}
	whole := io.MultiReader(strings.NewReader(first), io.LimitReader(c.Conn, maxRedirectedRequest))
	req, parseErr := http.ReadRequest(bufio.NewReader(whole))
	if parseErr != nil || req.Host == "" || req.Header.Get("Authorization") != "" || !strings.Contains(req.Header.Get("Accept"), "text/html") {
		return n, err
	}
	to := url.URL{Scheme: "https", Host: req.Host, Path: req.URL.Path, RawPath: req.URL.RawPath, RawQuery: req.URL.RawQuery}
	redirect := http.Response{StatusCode: http.StatusTemporaryRedirect, ProtoMajor: 1, ProtoMinor: 1, Close: true,
		Header: http.Header{"Location": {to.String()}}}
	return 0, errors.Join(errRedirected, redirect.Write(c.Conn))
}
