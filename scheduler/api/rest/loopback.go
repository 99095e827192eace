package rest

import (
	"context"
	"net"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/identity"
)

const maxMemoryAnswer = 256 << 20 // the list of a large fleet

// loop is the Operator service on an in-memory listener. REST goes through it so
// that one guard decides for both faces.
type loop struct {
	server *grpc.Server
	conn   *grpc.ClientConn
	done   chan struct{}
}

func newLoop(op sluicev1.OperatorServer, cluster sluicev1.ClusterServer, g *identity.Guard, after []grpc.UnaryServerInterceptor, more []grpc.ServerOption) (*loop, error) {
	guard := g.Behind(func(a net.Addr) bool { return a.Network() == bufconn.Listen(1).Addr().Network() })
	listener := bufconn.Listen(1 << 20)
	conn, err := grpc.NewClient("passthrough:///memory", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMemoryAnswer)))
	if err != nil {
		return nil, err
	}
	// No bound on streams here: all pages share the one connection.
	l := &loop{server: grpc.NewServer(append(slices.Clip(more), grpc.ChainUnaryInterceptor(guard.Unary), grpc.ChainUnaryInterceptor(after...), grpc.ChainStreamInterceptor(guard.Stream))...),
		conn: conn, done: make(chan struct{})}
	sluicev1.RegisterOperatorServer(l.server, op)
	if cluster == nil {
		cluster = sluicev1.UnimplementedClusterServer{}
	}
	sluicev1.RegisterClusterServer(l.server, cluster)
	go func() {
		defer close(l.done)
		_ = l.server.Serve(listener) // ends with close
	}()
	return l, nil
}

func (l *loop) close() error {
	err := l.conn.Close()
	l.server.Stop()
	<-l.done
	if status.Code(err) == codes.Canceled {
		return nil
	}
	return err
}
