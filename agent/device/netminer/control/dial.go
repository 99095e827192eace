package control

import (
	"context"
	"net"
	"time"
)

// OrderTimeout is how long a device may take to answer an order, or to show its settings. Stock
// Antminers answer after they have restarted their mining software, which takes 20 s and more.
const OrderTimeout = time.Minute

// Dialer makes connections to miners.
type Dialer func(ctx context.Context, network, address string) (net.Conn, error)

type (
	dialerKey struct{}
	orderKey  struct{}
)

// WithDialer has all requests under a context reach their miners by a dialer of the caller's.
func WithDialer(ctx context.Context, d Dialer) context.Context {
	return context.WithValue(ctx, dialerKey{}, d)
}

// withOrder marks the requests of an order. They get orderLimit, and each is sent only once still
// has confirmed the machine: an order of several requests may last for minutes.
func withOrder(ctx context.Context, confirm func(context.Context) error) context.Context {
	return context.WithValue(ctx, orderKey{}, confirm)
}

// withoutOrder takes that mark off again.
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

// connect makes every connection to a miner.
func connect(ctx context.Context, network, address string) (net.Conn, error) {
	if confirm := confirmerOf(ctx); confirm != nil {
		if err := confirm(withoutOrder(ctx)); err != nil {
			return nil, err
		}
	}
	if d, _ := ctx.Value(dialerKey{}).(Dialer); d != nil {
		return d(ctx, network, address)
	}
	d := net.Dialer{Timeout: dialTimeout, KeepAlive: -1} // for one answer; four calls to the system less
	return d.DialContext(ctx, network, address)
}
