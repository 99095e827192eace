package client

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

const (
	// patience is how long a watch puts up with servers that are away: longer than an election
	// or a restart.
	patience = time.Minute
	// watchFallback is how often a view is fetched again when no server tells of changes.
	watchFallback = 2 * time.Second
)

// outage measures for how long servers have been away since one answered.
type outage struct {
	answered bool
	since    time.Time
}

func (o *outage) heard() { *o = outage{answered: true} }

// bearable reports whether a watch goes on after an error.
func (o *outage) bearable(err error) bool {
	if !o.answered || !passes(err) {
		return false
	}
	if o.since.IsZero() {
		o.since = time.Now()
	}
	return time.Since(o.since) <= patience
}

// Repeat calls fetch now and after every change in the cluster, until ctx ends or fetch
// returns an error. Once fetch has succeeded, Repeat waits a minute for servers that are away.
func (c *Client) Repeat(ctx context.Context, fetch func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	changes := make(chan struct{}, 1)
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.hear(ctx, changes)
	}()
	defer func() { cancel(); <-done }()

	var away outage
	for {
		first := away.since.IsZero()
		switch err := fetch(); {
		case err == nil:
			away.heard()
		case ctx.Err() != nil:
			return ctx.Err()
		case !away.bearable(err):
			return err
		case first:
			c.servers.notice(err.Error() + "; trying again")
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changes:
		case <-time.After(watchFallback):
		}
	}
}

// hear puts a token into the channel at every change, and listens again when the stream
// breaks.
func (c *Client) hear(ctx context.Context, changes chan<- struct{}) {
	listen := func(s Services) error {
		stream, err := s.Watch(ctx, &sluicev1.WatchRequest{})
		for err == nil {
			if _, err = stream.Recv(); err == nil {
				select {
				case changes <- struct{}{}:
				default: // a token is waiting already
				}
			}
		}
		return err
	}
	for again := true; again; again = sleep(ctx, watchFallback) {
		_ = c.Try(ctx, listen) // fetch reports the same trouble
	}
}
