package api

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) CheckFeed(ctx context.Context, r *sluicev1.CheckFeedRequest) (*sluicev1.FeedSeries, error) {
	m, err := o.core.ReadFeed(ctx, r.GetName())
	return m, err
}

// feedErrors are the feeds that cannot be read now, with the reason.
func (o *operator) feedErrors(ctx context.Context) map[string]string {
	out := map[string]string{}
	for _, f := range o.core.FeedFaults(ctx) {
		out[f.GetFeed()] = f.GetText()
	}
	return out
}

// readWait bounds how long the answer to an applied policy waits for its feeds.
const readWait = 3 * time.Second

// unreadableFeeds reports which of the feeds just applied cannot be read. Only the leader knows that at once;
// any server's status shows it later.
func (o *operator) unreadableFeeds(ctx context.Context, edits []config.Edit) []string {
	ctx, cancel := context.WithTimeout(ctx, readWait)
	defer cancel()
	var notes []string
	for _, e := range edits {
		if e.Put == nil {
			continue
		}
		for _, name := range e.Put.Feeds() {
			if ctx.Err() != nil {
				return notes
			}
			if _, err := o.core.ReadFeed(ctx, name); err != nil && ctx.Err() == nil && workload.KindOf(err) != workload.NotLeader {
				notes = append(notes, change.UnreadableNote(name, err))
				break // The other feeds of a public source usually fail alike.
			}
		}
	}
	return notes
}
