package feed

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Ahead reads a policy's constant and file feeds at a present or future instant. It skips URL feeds:
// their future values are unknown, and only feeds in force may send requests.
func (p *Poller) Ahead(set *config.Set, at workload.Instant) []Reading {
	var written []config.Document
	for d := range set.OfKind(config.KindFeed) {
		if len(d.Feed.Sources) == 0 || d.Feed.Sources[0].URL == "" {
			written = append(written, d)
		}
	}
	return p.poll(context.Background(), set, written, at)
}
