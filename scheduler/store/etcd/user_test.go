package etcd_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// Endpoints that would leave it open whether TLS is spoken are refused, and a password
// never travels in clear.
func TestEndpointsAgreeOnTLS(t *testing.T) {
	pair := certificate(t)
	for name, c := range map[string]struct {
		o     etcd.Options
		wrong string // It is the text of the refusal, or "" if the options are valid.
	}{
		"all with TLS":               {etcd.Options{Endpoints: []string{"https://a:1", "https://b:1"}, Username: "u", Password: "p"}, ""},
		"none with TLS":              {etcd.Options{Endpoints: []string{"http://a:1", "http://b:1"}}, ""},
		"mixed":                      {etcd.Options{Endpoints: []string{"https://a:1", "http://b:1"}}, "mix schemes"},
		"mixed, clear first":         {etcd.Options{Endpoints: []string{"http://b:1", "https://a:1"}, Username: "u", Password: "p"}, "mix schemes"},
		"a password in clear":        {etcd.Options{Endpoints: []string{"http://a:1"}, Username: "u", Password: "p"}, "needs TLS"},
		"a CA, yet in clear":         {etcd.Options{Endpoints: []string{"http://a:1"}, CACert: pair + ".pem", Username: "u", Password: "p"}, "needs TLS"},
		"a CA without a password":    {etcd.Options{Endpoints: []string{"http://a:1"}, CACert: pair + ".pem"}, ""},
		"no scheme, with a CA":       {etcd.Options{Endpoints: []string{"a:1"}, CACert: pair + ".pem", Username: "u", Password: "p"}, ""},
		"no scheme, without one":     {etcd.Options{Endpoints: []string{"a:1"}, Username: "u", Password: "p"}, "needs TLS"},
		"a socket":                   {etcd.Options{Endpoints: []string{"unix:///x"}, Username: "u", Password: "p"}, ""},
		"a socket and a host":        {etcd.Options{Endpoints: []string{"unix:///x", "a:1"}, Username: "u", Password: "p"}, "needs TLS"},
		"a scheme that nobody knows": {etcd.Options{Endpoints: []string{"htps://a:1"}}, "invalid etcd endpoint"},
		"capitals":                   {etcd.Options{Endpoints: []string{"HTTPS://a:1"}, Username: "u", Password: "p"}, ""},
	} {
		s, err := etcd.Dial(c.o)
		if err == nil {
			s.Close()
		}
		if (err == nil) != (c.wrong == "") || (err != nil && (!strings.Contains(err.Error(), c.wrong) || workload.KindOf(err) != workload.Invalid || workload.NextOf(err) == "")) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// certificate writes a self-signed certificate for this machine as NAME.pem and NAME.key.
func certificate(t *testing.T) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	leaf := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "etcd"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	der, err := x509.CreateCertificate(rand.Reader, leaf, leaf, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "etcd")
	for file, block := range map[string]*pem.Block{name + ".pem": {Type: "CERTIFICATE", Bytes: der}, name + ".key": {Type: "EC PRIVATE KEY", Bytes: secret}} {
		if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return name
}

// guarded starts an etcd with TLS that knows the users root and sluice, and one that may
// do nothing; each has its name for a password.
func guarded(t *testing.T, program string) (*external, string) {
	t.Helper()
	pair := certificate(t)
	x := prepareExternal(t, program, 1, 0)
	x.pair = pair
	m := x.members[0]
	m.client = strings.Replace(m.client, "http:", "https:", 1)
	x.start(m)
	roots := x509.NewCertPool()
	text, err := os.ReadFile(pair + ".pem")
	if err != nil || !roots.AppendCertsFromPEM(text) {
		t.Fatal(err)
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{m.client}, TLS: &tls.Config{RootCAs: roots}, DialTimeout: 5 * time.Second, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	wait.Until(t, "the first user", func() error { _, err := c.UserAdd(soon(t), "root", "root"); return err })
	for _, step := range []func() error{
		func() error { _, err := c.UserGrantRole(soon(t), "root", "root"); return err },
		func() error { _, err := c.UserAdd(soon(t), "sluice", "sluice"); return err },
		func() error { _, err := c.UserAdd(soon(t), "nobody", "nobody"); return err },
		func() error { _, err := c.RoleAdd(soon(t), "policy"); return err },
		func() error {
			_, err := c.RoleGrantPermission(soon(t), "policy", etcd.DefaultPrefix, clientv3.GetPrefixRangeEnd(etcd.DefaultPrefix), clientv3.PermissionType(clientv3.PermReadWrite))
			return err
		},
		func() error { _, err := c.UserGrantRole(soon(t), "sluice", "policy"); return err },
		func() error { _, err := c.AuthEnable(soon(t)); return err },
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	return x, pair
}

func TestAFailedHandshakeIsNamed(t *testing.T) {
	t.Parallel()
	x, _ := guarded(t, "")
	s, err := etcd.Dial(etcd.Options{Endpoints: []string{x.members[0].client}, CACert: certificate(t) + ".pem", Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	wait.Until(t, "the error names the certificate", func() error {
		_, err := s.Load(t.Context())
		if text := fmt.Sprint(err); !strings.Contains(text, "TLS failed: failed to verify certificate: x509:") {
			return errors.New(text)
		}
		return nil
	})
}

func (x *external) as(user, password string) *etcd.Source {
	x.t.Helper()
	s, err := etcd.Dial(etcd.Options{Endpoints: []string{x.members[0].client}, CACert: x.pair + ".pem", Username: user, Password: password,
		Timeout: 20 * time.Second, // Checking a password is slow under the race detector.
		Probe:   200 * time.Millisecond})
	if err != nil {
		x.t.Fatal(err)
	}
	x.t.Cleanup(func() { s.Close() })
	return s
}

// An expired token is replaced within the same call. A source can be created while etcd is down, and
// works as soon as etcd is back.
func TestUserOutlivesItsToken(t *testing.T) {
	t.Parallel()
	for name, program := range builds(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x, _ := guarded(t, program)
			s := x.as("sluice", "sluice")
			if err := write(s, 1); err != nil {
				t.Fatal(err)
			}
			time.Sleep(3500 * time.Millisecond) // The token stays unused, and etcd checks expiry once a second.
			if err := write(s, 2); err != nil {
				t.Errorf("after the token has expired: %v", err)
			}
			watch := s.Watch(soonLong(t), 0)
			next(t, watch, guarantee("a", 2))
			x.kill(x.members[0])
			early := x.as("sluice", "sluice")
			if _, err := early.Load(t.Context()); workload.KindOf(err) != workload.Unavailable {
				t.Errorf("etcd is down: %v", err)
			}
			x.start(x.members[0])
			wait.Until(t, "a write with a new token", func() error { return write(s, 3) })
			next(t, watch, guarantee("a", 3))
			wait.Until(t, "a read by who came while etcd was down", func() error { _, err := early.Load(t.Context()); return err })
		})
	}
}

// A refusal by etcd is reported as such, with a next step, and not as a timeout.
func TestRefusalsAreNamed(t *testing.T) {
	t.Parallel()
	x, _ := guarded(t, "")
	for name, c := range map[string]struct{ user, password, text, next string }{
		"without rights": {"nobody", "nobody", "permission denied", "grant-permission"},
		"wrong password": {"sluice", "wrong", "password", "--etcd-username"},
		"without a user": {"", "", "no user is configured", "--etcd-username"},
	} {
		s := x.as(c.user, c.password)
		_, read := s.Load(t.Context())
		_, written := s.Apply(t.Context(), config.Batch{Edits: []config.Edit{tenant("a", 1)}}, config.AnyRevision)
		for _, err := range []error{read, written} {
			if workload.KindOf(err) != workload.Unavailable || !strings.Contains(err.Error(), c.text) || strings.Contains(err.Error(), "did not answer") ||
				strings.Contains(err.Error(), "not known") || !strings.Contains(workload.NextOf(err), c.next) {
				t.Errorf("%s: %v\nnext: %s", name, err, workload.NextOf(err))
			}
		}
	}
}
