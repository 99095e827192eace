package feed

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// Ahead is what the feeds of a policy say at an instant, now or later, as far as it
// is written down: in a constant or a file. What an address will answer nobody
// knows, and asking it is for feeds in force; such feeds are left out.
func (p *Poller) Ahead(set *config.Set, at workload.Instant) []Reading {
	var written []config.Document
	for d := range set.OfKind(config.KindFeed) {
		if len(d.Feed.Sources) == 0 || d.Feed.Sources[0].URL == "" {
			written = append(written, d)
		}
	}
	return p.poll(context.Background(), set, written, at)
}
