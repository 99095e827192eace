package listeners

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/tap"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/identity"
)

// MaxMessage is the most that one gRPC request may have, in bytes.
const MaxMessage = 4 << 20

const (
	maxStreams  = 100              // of one connection
	minPing     = 15 * time.Second // older agents ping after 20 s
	smallBuffer = 4 << 10
)

// ServerOptions are what every gRPC listener of a server is made with: who may
// call what, and bounds on what one caller can take. The interceptors in after run behind the guard.
func ServerOptions(g *identity.Guard, after []grpc.UnaryServerInterceptor) []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.MaxConcurrentStreams(maxStreams),
		grpc.InTapHandle(func(ctx context.Context, info *tap.Info) (context.Context, error) {
			ctx, err := g.Tap(ctx, info)
			return ctx, wire.ToStatus(err)
		}),
		grpc.MaxRecvMsgSize(MaxMessage),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: minPing, PermitWithoutStream: true}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: time.Minute, Timeout: 20 * time.Second}),
		grpc.ConnectionTimeout(10 * time.Second),
		// A large fleet is many connections that say little: 32 KiB of buffers each
		// would be most of what a server takes. TLS reads whole records into a buffer
		// of its own, so that none is needed before it.
		grpc.ReadBufferSize(0),
		grpc.WriteBufferSize(smallBuffer),
		// Fixed windows: to adapt them gRPC would answer each message with a ping, which
		// doubles what a fleet's heartbeats cost.
		grpc.StaticStreamWindowSize(wire.Window),
		grpc.StaticConnWindowSize(wire.Window),
		grpc.ChainUnaryInterceptor(g.Unary),
		grpc.ChainUnaryInterceptor(after...),
		grpc.ChainStreamInterceptor(g.Stream),
	}
}

// Limits of one HTTP request.
const (
	maxHeaderBytes    = 64 << 10
	readHeaderTimeout = 5 * time.Second
	idleTimeout       = 2 * time.Minute
)

// NewServer returns a server with the limits that every listener of ours has.
func NewServer(h http.Handler, log *slog.Logger) *http.Server {
	// No WriteTimeout: events and logs are streams. A write deadline of its own
	// stands before each of their messages.
	return &http.Server{Handler: h, ReadHeaderTimeout: readHeaderTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug)}
}
