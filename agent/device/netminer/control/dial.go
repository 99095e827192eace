package control

import (
	"context"
	"net"
	"time"
)

// OrderTimeout is how long a miner may take to answer an order or to return its settings. Stock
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

// withOrder marks a context's requests as part of an order. They get OrderTimeout, and confirm runs
// before each of them, because an order of several requests may last minutes.
func withOrder(ctx context.Context, confirm func(context.Context) error) context.Context {
	return context.WithValue(ctx, orderKey{}, confirm)
}

// withoutOrder removes the mark that withOrder sets.
func withoutOrder(ctx context.Context) context.Context { return withOrder(ctx, nil) }

func confirmerOf(ctx context.Context) func(context.Context) error {
	confirm, _ := ctx.Value(orderKey{}).(func(context.Context) error)
	return confirm
}

// answerTimeout is how long the answer to a request may take.
func answerTimeout(ctx context.Context) time.Duration {
	if confirmerOf(ctx) != nil {
		return OrderTimeout
	}
	return replyTimeout
}

// connect opens a connection to a miner. All requests go through it.
func connect(ctx context.Context, network, address string) (net.Conn, error) {
	if confirm := confirmerOf(ctx); confirm != nil {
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
