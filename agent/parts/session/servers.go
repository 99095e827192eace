package session

import (
	"context"
	"crypto/tls"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/serverlist"
)

// Dialer connects to a cluster's servers.
type Dialer struct {
	DataDir string
	Servers []string
	TLS     func() (*tls.Config, error) // Without it, connections are plain text.
}

// KnownServers returns the configured servers, and then those that a leader has named.
func (c Dialer) KnownServers() []string { return serverlist.OfAgent(c.DataDir).After(c.Servers) }

// learnServers keeps the addresses from a leader, so that the node outlives the servers that it joined.
func (cl *Client) learnServers(addresses []string) {
	if len(addresses) == 0 {
		return
	}
	cl.servers.Store(new(serverlist.Merge(cl.config.Servers, addresses)))
	if err := serverlist.OfAgent(cl.DataDir).Save(addresses); err != nil {
		cl.Log.Warn("cannot save the servers' addresses for the next restart", "error", err)
	}
}

// pingEvery is how long a server may be silent before its connection is tried. Servers
// close one that is tried more often than every 30 s.
const pingEvery = 35 * time.Second

// Dial returns a connection to a server.
func (c Dialer) Dial(target string) (*grpc.ClientConn, error) {
	return c.dial(target, new(atomic.Pointer[error]))
}

// dial stores why the server's certificate was refused in distrust, because gRPC passes on only the text.
func (c Dialer) dial(target string, distrust *atomic.Pointer[error]) (*grpc.ClientConn, error) {
	creds := insecure.NewCredentials()
	if c.TLS != nil {
		config, err := c.TLS()
		if err != nil {
			return nil, workload.Errorf(workload.Denied, "certificate: %w", err)
		}
		if verify := config.VerifyConnection; verify != nil {
			config = config.Clone()
			config.VerifyConnection = func(s tls.ConnectionState) error {
				err := verify(s)
				distrust.Store(&err)
				return err
			}
		}
		creds = credentials.NewTLS(config)
	}
	conn, err := grpc.NewClient("passthrough:///"+target, append(wire.SessionOptions(), wire.Route(target), grpc.WithTransportCredentials(creds),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: 10 * time.Second}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: pingEvery, Timeout: 5 * time.Second}))...)
	if err != nil {
		return nil, workload.Errorf(workload.Unavailable, "server %s: %w", target, err)
	}
	return conn, nil
}

// successorPause is the least time between two rounds over servers of which none will watch the leader.
const successorPause = 10 * time.Second

// awaitSuccessor has another server watch the leader of a session, and returns the address of the
// server that replaces it. It returns "" when ctx ends. A leader that is cut off closes no
// connection, so its nodes would otherwise notice only its silence.
func (cl *Client) awaitSuccessor(ctx context.Context, leader string) string {
	spread := time.Duration(cl.spread.Load() + 1) // A fleet's handshakes must not come at once.
	for pause := rand.N(spread); ; pause = successorPause + rand.N(10*spread) {
		select {
		case <-ctx.Done():
			return ""
		case <-time.After(pause):
		}
		servers := *cl.servers.Load()
		first := rand.N(len(servers))
		for i := range servers {
			conn, err := cl.config.Dial(servers[(first+i)%len(servers)])
			if err != nil {
				continue
			}
			r, err := pb.NewAgentServiceClient(conn).AwaitLeader(ctx, &pb.AwaitLeaderRequest{Known: leader})
			conn.Close()
			if err == nil {
				return r.GetLeader()
			}
		}
	}
}
