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
	dialerKey   struct{}
	orderingKey struct{}
)

// Through has all requests under a context reach their miners by a dialer of the caller's.
func Through(ctx context.Context, d Dialer) context.Context {
	return context.WithValue(ctx, dialerKey{}, d)
}

// ordering marks the requests of an order. They get orderLimit, and each is sent only once still
// has confirmed the machine: an order of several requests may last for minutes.
func ordering(ctx context.Context, still func(context.Context) error) context.Context {
	return context.WithValue(ctx, orderingKey{}, still)
}

// asking takes that mark off again.
func asking(ctx context.Context) context.Context { return ordering(ctx, nil) }

func stillOf(ctx context.Context) func(context.Context) error {
	still, _ := ctx.Value(orderingKey{}).(func(context.Context) error)
	return still
}

// answerLimit is how long the answer to a request may take.
func answerLimit(ctx context.Context) time.Duration {
	if stillOf(ctx) != nil {
		return OrderTimeout
	}
	return replyLimit
}

// connect makes every connection to a miner.
func connect(ctx context.Context, network, address string) (net.Conn, error) {
	if still := stillOf(ctx); still != nil {
		if err := still(asking(ctx)); err != nil {
			return nil, err
		}
	}
	if d, _ := ctx.Value(dialerKey{}).(Dialer); d != nil {
		return d(ctx, network, address)
	}
	d := net.Dialer{Timeout: dialLimit, KeepAlive: -1} // for one answer; four calls to the system less
	return d.DialContext(ctx, network, address)
}
