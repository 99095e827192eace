package scheduler

import (
	"crypto/tls"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/wait"
)

// A server that runs for longer than a certificate lives shows a new one, also
// after a restart.
func TestCertificateIsRenewedWhileTheServerRuns(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s := g.start("s1")
	wait.Until(g.t, "s1 leads", s.leads)
	shown := func() string {
		t.Helper()
		conn, err := tls.Dial("tcp", s.GRPCAddr(), identity.ClientTLS(s.keys.Trust()))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	first := shown()
	if err := s.authority.Renew(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	second := shown()
	if second == first || second != s.keys.Credential().Leaf().SerialNumber.String() {
		t.Errorf("shows %s after %s", second, first)
	}
	kept, err := identity.LoadCredential(filepath.Join(s.conf.Dir, "identity"))
	if err != nil || kept.Leaf().SerialNumber.String() != second {
		t.Errorf("on disk is %v, %v", kept.Leaf().SerialNumber, err)
	}
}
