package control

import (
	"context"
	"net"
	"time"
)

// OrderTimeout is how long a miner may take to answer a request that writes or reads its settings. Stock
// Antminers answer only after restarting their mining software, which takes 20 s or more.
const OrderTimeout = time.Minute

// Dialer makes connections to miners.
type Dialer func(ctx context.Context, network, address string) (net.Conn, error)

type (
	dialerKey struct{}
	orderKey  struct{}
)

// WithDialer returns a context whose requests reach miners through the given dialer.
func WithDialer(ctx context.Context, d Dialer) context.Context {
	return context.WithValue(ctx, dialerKey{}, d)
}

// withOrder returns a context for the requests that change a miner's settings. They may take OrderTimeout.
// Before each of them confirm checks the miner's identity, because the whole change may last minutes.
func withOrder(ctx context.Context, confirm func(context.Context) error) context.Context {
	return context.WithValue(ctx, orderKey{}, confirm)
}

// withoutOrder returns a context whose requests have the normal timeout and no identity check.
func withoutOrder(ctx context.Context) context.Context { return withOrder(ctx, nil) }

// identityCheckFrom returns the function that checks the miner's identity before each request, or nil.
func identityCheckFrom(ctx context.Context) func(context.Context) error {
	confirm, _ := ctx.Value(orderKey{}).(func(context.Context) error)
	return confirm
}

// answerTimeout is how long the answer to a request may take.
func answerTimeout(ctx context.Context) time.Duration {
	if identityCheckFrom(ctx) != nil {
		return OrderTimeout
	}
	return replyTimeout
}

// connect opens a connection to a miner. All requests go through it.
func connect(ctx context.Context, network, address string) (net.Conn, error) {
	if confirm := identityCheckFrom(ctx); confirm != nil {
		if err := confirm(withoutOrder(ctx)); err != nil {
			return nil, err
		}
	}
	if d, _ := ctx.Value(dialerKey{}).(Dialer); d != nil {
		return d(ctx, network, address)
	}
	d := net.Dialer{Timeout: dialTimeout, KeepAlive: -1} // A connection serves one request, so keep-alive would only cost system calls.
	return d.DialContext(ctx, network, address)
}
