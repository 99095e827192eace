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
	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// MaxMessage is the size limit of a gRPC request, in bytes.
const MaxMessage = 4 << 20

const (
	// maxStreams is per connection. A node or a server carries the streams of all tenants on one connection,
	// so a low limit would let one tenant block the others. The guard bounds each caller instead.
	maxStreams  = 1 << 16
	minPing     = 15 * time.Second // Older agents ping after 20 s.
	writeBuffer = 64 << 10         // A connection borrows it only while it writes.
)

// ServerOptions returns the options of every gRPC listener: authorization, and limits for each
// caller. The interceptors in after run behind the guard.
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
		grpc.WriteBufferSize(writeBuffer),
		// The windows are fixed. To adapt them, gRPC would answer each message with a ping, which doubles
		// the cost of heartbeats.
		grpc.StaticStreamWindowSize(wire.Window),
		grpc.StaticConnWindowSize(wire.Window),
		grpc.ChainUnaryInterceptor(g.Unary),
		grpc.ChainUnaryInterceptor(after...),
		grpc.ChainStreamInterceptor(g.Stream),
	}
}

// These limits apply to each HTTP request.
const (
	maxHeaderBytes    = 64 << 10
	readHeaderTimeout = 5 * time.Second
	idleTimeout       = 2 * time.Minute
)

// NewServer returns a server with the limits that every listener of ours has.
func NewServer(h http.Handler, log *slog.Logger) *http.Server {
	// There is no WriteTimeout, because events and logs are streams. Each of their messages sets its
	// own write deadline.
	return &http.Server{Handler: h, ReadHeaderTimeout: readHeaderTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug)}
}
