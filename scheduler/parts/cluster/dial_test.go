package cluster

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"
)

func TestConnectedWaitsForASlowServerButNotForADeadOne(t *testing.T) {
	for name, c := range map[string]struct {
		refusals int           // The server refuses this many attempts.
		delay    time.Duration // A later attempt takes this long.
		want     bool
		within   time.Duration
	}{
		"slow":       {0, 700 * time.Millisecond, true, 700 * time.Millisecond},
		"back again": {1, 0, true, reconnectTimeout},
		"dead":       {1000, 0, false, reconnectTimeout},
		"cut off":    {0, time.Hour, false, connectTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			listener, server := bufconn.Listen(1<<16), grpc.NewServer()
			go server.Serve(listener)
			defer server.Stop()
			dial := func(ctx context.Context, _ string) (net.Conn, error) {
				if c.refusals > 0 {
					c.refusals--
					return nil, errors.New("refused")
				}
				select {
				case <-ctx.Done():
					return nil, ctx.Err()
				case <-time.After(c.delay):
					return listener.DialContext(ctx)
				}
			}
			conn, err := grpc.NewClient("passthrough:///peer", grpc.WithContextDialer(dial), grpc.WithConnectParams(quickReconnect), grpc.WithTransportCredentials(insecure.NewCredentials()))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			began := time.Now()
			if got := connected(t.Context(), conn); got != c.want || time.Since(began) > c.within {
				t.Errorf("%s: got %t after %s, want %t within %s", name, got, time.Since(began), c.want, c.within)
			}
		})
	}
}
