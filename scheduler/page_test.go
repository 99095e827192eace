package scheduler

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// lone starts a server with settings of its own.
func lone(t *testing.T, change func(*Config)) (*Server, error) {
	t.Helper()
	dir, err := os.MkdirTemp("", "slp")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	conf := Config{ID: "s1", Dir: dir, GRPC: "127.0.0.1:0", HTTP: "127.0.0.1:0", Raft: "127.0.0.1:0", Bootstrap: true, Volatile: true, WriteDeadline: time.Minute}
	change(&conf)
	s, err := New(conf)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s, nil
}

func browserThatTrusts(pem []byte) *http.Client {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}, Timeout: time.Minute}
}

func fetch(t *testing.T, c *http.Client, url string) (*http.Response, string, error) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := c.Do(r)
	if err != nil {
		return nil, "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	return resp, string(text), err
}

// Beyond loopback the page speaks TLS, whoever asks: no token passes in the clear.
func TestPageBeyondLoopbackIsOverTLS(t *testing.T) {
	t.Parallel()
	s, err := lone(t, func(c *Config) { c.HTTP = ":0" })
	if err != nil {
		t.Fatal(err)
	}
	_, port, err := net.SplitHostPort(s.HTTPAddr())
	if err != nil {
		t.Fatal(err)
	}
	resp, _, err := fetch(t, browserThatTrusts(s.CAPEM()), "https://localhost:"+port+"/healthz")
	if err != nil || resp.StatusCode != 200 || resp.ProtoMajor != 2 || !strings.Contains(resp.Header.Get("Content-Security-Policy"), "default-src 'none'") {
		t.Errorf("%v, %v", resp, err)
	}
	if resp, text, err := fetch(t, http.DefaultClient, "http://localhost:"+port+"/healthz"); err == nil && resp.StatusCode == 200 {
		t.Errorf("without TLS: %s", text)
	}
}

// A certificate of the company's own is shown, and the next one without a restart.
func TestPageWithACertificateOfItsOwn(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cert, key := filepath.Join(dir, "page.pem"), filepath.Join(dir, "page.key")
	bring := func(at time.Time) []byte {
		ca, err := identity.CreateCA(filepath.Join(dir, fmt.Sprint(at.Unix())), "company", at)
		if err != nil {
			t.Fatal(err)
		}
		authority, err := ca.Etcd()
		if err != nil {
			t.Fatal(err)
		}
		c, k, err := authority.Issue("page", "localhost", "127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		for file, text := range map[string][]byte{cert: c, key: k} {
			if err := os.WriteFile(file, text, 0o600); err != nil {
				t.Fatal(err)
			}
			if err := os.Chtimes(file, at, at); err != nil {
				t.Fatal(err)
			}
		}
		return authority.PEM()
	}
	if _, err := lone(t, func(c *Config) { c.HTTPCert, c.HTTPKey = cert, key }); workload.KindOf(err) != workload.Invalid {
		t.Errorf("files that are not there: %v", err)
	}
	first := bring(time.Now().Add(-time.Hour))
	s, err := lone(t, func(c *Config) { c.HTTPCert, c.HTTPKey = cert, key })
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(s.PageURL(), "https://127.0.0.1:") {
		t.Errorf("the page is at %s", s.PageURL())
	}
	if _, _, err := fetch(t, browserThatTrusts(first), s.PageURL()+"/healthz"); err != nil {
		t.Error(err)
	}
	second := bring(time.Now())
	wait.Until(t, "the server shows the renewed certificate", func() error {
		_, _, err := fetch(t, browserThatTrusts(second), s.PageURL()+"/healthz")
		return err
	}, wait.Backoff(100*time.Millisecond))
}
