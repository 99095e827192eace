package identity

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/sluice-project/sluice/workload"
)

// wrongClock is the token store of a server that knows its clock to be wrong.
type wrongClock struct{ shelf }

func (wrongClock) Waiting() error { return workload.Errorf(workload.Unavailable, "the clock is wrong") }

func TestAWrongClockDoesNotBlameTheCallersCertificate(t *testing.T) {
	ca, now := newCA(t, "hall"), time.Now()
	for name, c := range map[string]struct {
		store TokenStore
		shown *Credential
		want  workload.Kind
	}{
		"not begun, by a wrong clock": {wrongClock{}, issue(t, ca, Server, "s1", now.Add(2*time.Hour)), workload.Unavailable},
		"expired, by a wrong clock":   {wrongClock{}, issue(t, ca, Server, "s1", now.Add(-Life-time.Hour)), workload.Unavailable},
		"not begun, by a right clock": {shelf{}, issue(t, ca, Server, "s1", now.Add(2*time.Hour)), workload.Denied},
		"of another authority":        {wrongClock{}, issue(t, newCA(t, "hall"), Server, "s1", now), workload.Denied},
	} {
		auth := credentials.TLSInfo{State: tls.ConnectionState{PeerCertificates: []*x509.Certificate{c.shown.Leaf()}}}
		g := &Guard{Trust: ca.Trust, Tokens: c.store}
		_, err := g.Caller(peer.NewContext(t.Context(), &peer.Peer{Addr: &net.TCPAddr{}, AuthInfo: auth}))
		if got := workload.KindOf(err); got != c.want {
			t.Errorf("%s: got %v (%v), want %v", name, got, err, c.want)
		}
	}
}
