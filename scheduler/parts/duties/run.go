package duties

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
)

// Run does the duties in real time until the term ends. Each has a goroutine, so that a slow one delays no other.
func (l Leader) Run(ctx context.Context, panics *part.Panics) error {
	var loops []part.Loop
	for _, d := range l.List() {
		loop := l.repeat(d)
		if d.Confined {
			loop = panics.Restarting(d.Name, loop)
		}
		loops = append(loops, loop)
	}
	return part.Run(ctx, loops...)
}

func (l Leader) repeat(d Duty) part.Loop {
	if !d.OnPolicy {
		return d.Pass.Repeat
	}
	return func(ctx context.Context) error {
		for ctx.Err() == nil {
			revision := l.Log.View().Revision
			l.awaitPolicy(ctx, revision, d.Pass(ctx))
		}
		return ctx.Err()
	}
}

// awaitPolicy waits until the policy has left a revision, or for the timeout.
func (l Leader) awaitPolicy(ctx context.Context, revision int64, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_ = part.Await(ctx, l.Log, func(v *state.View) bool { return v.Revision != revision })
}
