package etcd

import (
	"context"
	"errors"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// login caches etcd's token for a user and password. The login of etcd's client has two flaws. It
// requests the first token while the client is created, so no server could start while etcd is down.
// It also sends the old token when it requests a new one, which etcd 3.4 always refuses once that
// token has expired.
type login struct {
	user, password string
	token          atomic.Pointer[string] // It is nil while no token is known to be valid.
	semaphore      chan struct{}          // The caller that requests a token holds this semaphore.
}

func newLogin(user, password string) *login {
	return &login{user: user, password: password, semaphore: make(chan struct{}, 1)}
}

// options returns dial options that send the token with every call.
func (l *login) options() []grpc.DialOption {
	return []grpc.DialOption{grpc.WithChainUnaryInterceptor(l.unary), grpc.WithChainStreamInterceptor(l.stream)}
}

// unary makes a call, and retries once with a new token if the old one is refused. That is safe,
// because etcd checks the token before it does anything.
func (l *login) unary(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	if method == etcdserverpb.Auth_Authenticate_FullMethodName {
		return invoke(ctx, method, req, reply, conn, opts...)
	}
	token, err := l.validToken(ctx, conn, nil)
	if err != nil {
		return err
	}
	if err = invoke(withToken(ctx, token), method, req, reply, conn, opts...); !tokenRefused(err) {
		return err
	}
	if token, err = l.validToken(ctx, conn, token); err != nil {
		return err
	}
	return invoke(withToken(ctx, token), method, req, reply, conn, opts...)
}

// stream sends the token of the last call. If that has expired, the watch ends, and the next read
// renews it.
func (l *login) stream(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	token, err := l.validToken(ctx, conn, nil)
	if err != nil {
		return nil, err
	}
	return open(withToken(ctx, token), desc, conn, method, opts...)
}

func withToken(ctx context.Context, token *string) context.Context {
	if *token == "" { // etcd has authentication turned off.
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, *token)
}

func tokenRefused(err error) bool {
	err = rpctypes.Error(err)
	return errors.Is(err, rpctypes.ErrInvalidAuthToken) || errors.Is(err, rpctypes.ErrUserEmpty) || errors.Is(err, rpctypes.ErrAuthOldRevision)
}

// validToken returns a token other than the refused one. Concurrent callers share one request.
func (l *login) validToken(ctx context.Context, conn *grpc.ClientConn, refused *string) (*string, error) {
	if t := l.token.Load(); t != nil && t != refused {
		return t, nil
	}
	select {
	case l.semaphore <- struct{}{}:
		defer func() { <-l.semaphore }()
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	}
	if t := l.token.Load(); t != nil && t != refused {
		return t, nil
	}
	l.token.Store(nil)
	var token string
	answer, err := etcdserverpb.NewAuthClient(conn).Authenticate(ctx, &etcdserverpb.AuthenticateRequest{Name: l.user, Password: l.password})
	switch {
	case err == nil:
		token = answer.Token
	case !errors.Is(rpctypes.Error(err), rpctypes.ErrAuthNotEnabled):
		return nil, err
	}
	l.token.Store(&token)
	return &token, nil
}
