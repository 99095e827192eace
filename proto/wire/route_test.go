package wire

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

func TestAProxyIsTheSecondWayToAServer(t *testing.T) {
	var asked, status atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if r.Method != http.MethodConnect || r.Header.Get("Proxy-Authorization") != "Basic YW5uOnNlY3JldA==" {
			t.Errorf("%s with %v", r.Method, r.Header)
		}
		http.Error(w, "<html>\nno\n</html>", int(status.Load()))
	}))
	defer server.Close()
	proxy := &url.URL{Scheme: "http", Host: server.Listener.Addr().String(), User: url.UserPassword("ann", "secret")}
	own, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	dial := func() error {
		conn, err := dialWithFallback(t.Context(), own.Addr().String(), proxy)
		if err == nil {
			conn.Close()
		}
		return err
	}
	if err := dial(); err != nil || asked.Load() != 0 {
		t.Errorf("a server that answers directly: %v, after %d requests to the proxy", err, asked.Load())
	}
	own.Close()
	status.Store(http.StatusOK)
	if err := dial(); err != nil || asked.Load() != 1 {
		t.Errorf("a server behind the proxy: %v", err)
	}
	status.Store(http.StatusForbidden)
	err = dial()
	if err == nil || strings.ContainsAny(err.Error(), "\n<") || strings.Contains(err.Error(), "secret") {
		t.Fatalf("a proxy that refuses: %v", err)
	}
	for _, want := range []string{proxy.Host, "NO_PROXY", "403"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("no %q in: %v", want, err)
		}
	}
}
