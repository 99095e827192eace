package wire

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"net/url"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"
	"google.golang.org/grpc"
)

// Route is how agents and clients reach a server: directly, and through the proxy of HTTPS_PROXY
// only where that fails. A proxy is mostly set for the internet, and refuses the site's own machines.
func Route(addr string) grpc.DialOption {
	proxy, err := httpproxy.FromEnvironment().ProxyFunc()(&url.URL{Scheme: "https", Host: addr})
	if err != nil || proxy == nil {
		return grpc.WithNoProxy()
	}
	return grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) { return dialWithFallback(ctx, addr, proxy) })
}

// directTimeout is how long a direct connection may take where a proxy is the other way.
const directTimeout = 3 * time.Second

func dialWithFallback(ctx context.Context, addr string, proxy *url.URL) (net.Conn, error) {
	conn, direct := (&net.Dialer{Timeout: directTimeout}).DialContext(ctx, "tcp", addr)
	if direct == nil {
		return conn, nil
	}
	conn, err := tunnel(ctx, addr, proxy)
	if err != nil {
		return nil, fmt.Errorf("%w; nor through the proxy %s of HTTPS_PROXY, which NO_PROXY turns off for a host: %w", direct, proxy.Host, err)
	}
	return conn, nil
}

func tunnel(ctx context.Context, addr string, proxy *url.URL) (net.Conn, error) {
	host := proxy.Host
	if proxy.Port() == "" {
		host = net.JoinHostPort(proxy.Hostname(), "443") // gRPC uses the same default.
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", host)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	request := "CONNECT " + addr + " HTTP/1.1\r\nHost: " + addr + "\r\n"
	if proxy.User != nil {
		password, _ := proxy.User.Password()
		request += "Proxy-Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(proxy.User.Username()+":"+password)) + "\r\n"
	}
	if err := connect(conn, request+"\r\n"); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// connect asks a proxy for a tunnel. No bytes follow the response, because in TLS the client speaks first.
func connect(conn net.Conn, request string) error {
	if _, err := io.WriteString(conn, request); err != nil {
		return err
	}
	answer := textproto.NewReader(bufio.NewReader(io.LimitReader(conn, 64<<10)))
	line, err := answer.ReadLine()
	if err != nil {
		return err
	}
	if _, status, _ := strings.Cut(line, " "); !strings.HasPrefix(status, "200") {
		return fmt.Errorf("it answers %.80s", status)
	}
	_, err = answer.ReadMIMEHeader()
	return err
}
