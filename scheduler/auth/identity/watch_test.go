package identity

import (
	"context"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/test/expect"
)

func TestAStreamEndsSoonAfterItsCallerIsRevoked(t *testing.T) {
	for name, want := range map[string]codes.Code{"person": codes.Unauthenticated, "node": codes.Unauthenticated, "nobody": codes.OK} {
		synctest.Test(t, func(t *testing.T) {
			ca := newCA(t, "c")
			_, node := issuedBy(t, ca, Agent)
			token, store := annsToken(t, 0)
			g := &Guard{Trust: ca.Trust, Tokens: store}
			ctx := map[string]context.Context{
				"person": callFrom(t, overTLS(), token), "node": callFrom(t, overTLS(node.Leaf()), ""), "nobody": t.Context(),
			}[name]
			watch := func() {
				ctx, cancel := context.WithTimeout(t.Context(), recheckInterval+1)
				defer cancel()
				_ = g.Watch(ctx) // It ends with the timeout.
			}
			info := &grpc.StreamServerInfo{FullMethod: "/sluice.v1.Peer/GetTime"}
			err := g.Stream(nil, stream{ctx: ctx}, info, func(_ any, s grpc.ServerStream) error {
				watch()
				expect.NoError(t, s.Context().Err())
				clear(store.tokens)
				store.revoked[Identity{"c", Agent, "n1"}] = true
				watch()
				return s.Context().Err()
			})
			expect.Equal(t, name, status.Code(err), want)
			expect.Equal(t, name+": open streams", len(g.open.all), 0)
		})
	}
}
