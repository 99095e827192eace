package identity

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/test/expect"
)

const getStatus = "/sluice.v1.Operator/GetStatus"

// annsToken returns a token of the operator ann, and a store that knows it.
func annsToken(t *testing.T, expires int64) (string, shelf) {
	token, rec, err := NewBearer("ann", []Role{Operator}, 0)
	expect.NoError(t, err)
	rec.ExpiresAt = expires
	return token, shelf{tokens: map[string]BearerRecord{rec.ID: rec}, revoked: map[Identity]bool{}}
}

func withAnotherSecret(token string) string { return token[:len(token)-52] + strings.Repeat("a", 52) }

// inMemory names a connection without a socket.
type inMemory struct{}

func (inMemory) Network() string { return "memory" }
func (inMemory) String() string  { return "memory" }

func overTLS(certs ...*x509.Certificate) *peer.Peer {
	return &peer.Peer{Addr: inMemory{}, AuthInfo: credentials.TLSInfo{State: tls.ConnectionState{PeerCertificates: certs}}}
}

// callFrom returns the context of a request. The peer may be nil, and the token empty.
func callFrom(t *testing.T, p *peer.Peer, token string, headers ...string) context.Context {
	md := metadata.Pairs(headers...)
	if token != "" {
		md.Set("authorization", "Bearer "+token)
	}
	return metadata.NewIncomingContext(peer.NewContext(t.Context(), p), md)
}

func TestAServerInDoubtDoesNotBlameAnUnknownOrExpiredToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		good, store := annsToken(t, time.Now().UnixMilli()+1)
		expired, other := annsToken(t, time.Now().UnixMilli())
		unknown, _ := annsToken(t, 0)
		maps.Copy(store.tokens, other.tokens)
		for name, c := range map[string]struct {
			token         string
			sure, inDoubt codes.Code
		}{
			"good":           {good, codes.OK, codes.OK},
			"expired":        {expired, codes.Unauthenticated, codes.Unavailable},
			"unknown":        {unknown, codes.Unauthenticated, codes.Unavailable},
			"a wrong secret": {withAnotherSecret(good), codes.Unauthenticated, codes.Unauthenticated},
		} {
			ctx := callFrom(t, overTLS(), c.token)
			_, err := (&Guard{Tokens: store}).admit(ctx, getStatus)
			expect.Equal(t, name, status.Code(err), c.sure)
			_, err = (&Guard{Tokens: wrongClock{store}}).admit(ctx, getStatus)
			expect.Equal(t, name+", in doubt", status.Code(err), c.inDoubt)
		}
	})
}

func TestTheGuardAppliesTheBindingsInForce(t *testing.T) {
	token, store := annsToken(t, 0)
	c, err := (&Guard{Tokens: policyShelf{store, annIs("viewer").Set}}).Person(token)
	expect.NoError(t, err)
	expect.Equal(t, "roles", c.Roles, []Role{Viewer})
}

func TestATokenInClearNeedsAnAllowedConnection(t *testing.T) {
	token, store := annsToken(t, 0)
	g := &Guard{Tokens: store, Plain: func(net.Addr) bool { return false }}
	for _, p := range []*peer.Peer{nil, {Addr: inMemory{}}} {
		_, err := g.Caller(callFrom(t, p, token))
		expectMessage(t, err, "without TLS")
	}
}

func TestACallCarriesItsOriginAndProgram(t *testing.T) {
	ca := newCA(t, "c")
	_, server := issuedBy(t, ca, Server)
	token, store := annsToken(t, 0)
	g := &Guard{Trust: ca.Trust, Tokens: store}
	gateway := g.Behind(func(net.Addr) bool { return true })
	for name, c := range map[string]struct {
		guard   *Guard
		from    *peer.Peer
		token   string
		headers []string
		want    [2]string
	}{
		"the command line":   {g, overTLS(), token, []string{"user-agent", "sluice/1"}, [2]string{"near", "cli"}},
		"the page":           {gateway, &peer.Peer{Addr: inMemory{}}, token, nil, [2]string{"near", "page"}},
		"forwarded":          {g, overTLS(server.Leaf()), token, []string{fromKey, "far", clientKey, "rest"}, [2]string{"far", "rest"}},
		"only an origin":     {g, overTLS(server.Leaf()), token, []string{fromKey, "far"}, [2]string{"near", "grpc"}},
		"only a program":     {g, overTLS(server.Leaf()), token, []string{clientKey, "rest"}, [2]string{"near", "grpc"}},
		"before a login":     {g, overTLS(), "", nil, [2]string{"near", "grpc"}},
		"so on the page":     {gateway, overTLS(), "", nil, [2]string{"near", "page"}},
		"without an address": {g, &peer.Peer{}, "", nil, [2]string{"", "page"}},
		"without a peer":     {g, nil, "", nil, [2]string{"", "page"}},
	} {
		ctx := callFrom(t, c.from, c.token, append(c.headers, "x-forwarded-for", "near", ClientKey, "page")...)
		ctx, err := c.guard.admit(ctx, "/sluice.v1.Operator/BeginLogin")
		expect.NoError(t, err)
		expect.Equal(t, name, [2]string{CallerFrom(ctx).From, CallerFrom(ctx).Client}, c.want)
	}
}
