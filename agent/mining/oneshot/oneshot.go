// Package oneshot speaks plain HTTP to small servers, with one request per connection. A transport of
// net/http keeps two goroutines and their buffers for each connection, and an agent polls a thousand
// servers that close after every response anyway.
package oneshot

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"time"
)

// headLimit bounds the header of a response.
const headLimit = 64 << 10

// Limits bounds one exchange.
type Limits struct {
	Dial, Whole time.Duration
	Bytes       int64 // Bytes bounds the body. One more is read, so the caller can detect a longer one.
	// Connect replaces the TCP dialer if it is set.
	Connect func(ctx context.Context, network, address string) (net.Conn, error)
}

// Do sends a request to its URL's host, which must name a port. It returns the response and as much of its
// body as arrived. It does not follow redirects.
func Do(request *http.Request, l Limits) (*http.Response, []byte, error) {
	ctx, cancel := context.WithTimeout(request.Context(), l.Whole)
	defer cancel()
	if l.Connect == nil {
		l.Connect = (&net.Dialer{Timeout: l.Dial, KeepAlive: -1}).DialContext
	}
	conn, err := l.Connect(ctx, "tcp", request.URL.Host)
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	request.Close = true
	if err := request.Write(conn); err != nil {
		return nil, nil, err
	}
	in := bufio.NewReader(io.LimitReader(conn, l.Bytes+headLimit))
	response, err := http.ReadResponse(in, request)
	for err == nil && response.StatusCode < http.StatusOK && response.StatusCode != http.StatusSwitchingProtocols { // Skip "100 Continue" and the like.
		response, err = http.ReadResponse(in, request)
	}
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, l.Bytes+1))
	return response, body, err
}
