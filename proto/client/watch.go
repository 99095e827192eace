package client

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/pace"
)

const (
	// maxOutage is how long a watch tolerates absent servers. It outlasts an election or a restart.
	maxOutage = time.Minute
	// watchFallback is how often a view is fetched again when no server tells of changes.
	watchFallback = 2 * time.Second
)

// outage measures for how long servers have been away since one answered.
type outage struct {
	answered bool
	since    time.Time
}

func (o *outage) reset() { *o = outage{answered: true} }

// tolerate reports whether a watch continues after an error.
func (o *outage) tolerate(err error) bool {
	if !o.answered || !isTemporary(err) {
		return false
	}
	if o.since.IsZero() {
		o.since = time.Now()
	}
	return time.Since(o.since) <= maxOutage
}

// Repeat calls fetch now and after every change in the cluster, until ctx ends or fetch
// returns an error. Once fetch has succeeded, Repeat waits a minute for servers that are away.
func (c *Client) Repeat(ctx context.Context, fetch func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	changes := make(chan struct{}, 1)
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.watchChanges(ctx, changes)
	}()
	defer func() { cancel(); <-done }()

	var away outage
	for {
		first := away.since.IsZero()
		switch err := fetch(); {
		case err == nil:
			away.reset()
		case ctx.Err() != nil:
			return ctx.Err()
		case !away.tolerate(err):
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

// watchChanges signals the channel at every change, and reconnects when the stream breaks.
func (c *Client) watchChanges(ctx context.Context, changes chan<- struct{}) {
	listen := func(s Services) error {
		stream, err := s.Watch(ctx, &sluicev1.WatchRequest{})
		for err == nil {
			if _, err = stream.Recv(); err == nil {
				select {
				case changes <- struct{}{}:
				default: // A signal is already pending.
				}
			}
		}
		return err
	}
	for again := true; again; again = pace.Sleep(ctx, watchFallback) {
		_ = c.Try(ctx, listen) // fetch reports the same error.
	}
}
