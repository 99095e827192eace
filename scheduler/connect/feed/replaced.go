package feed

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// sourceName returns the name by which observations cite a source.
func sourceName(src config.FeedSource) string {
	switch {
	case src.Value != "":
		return "constant"
	case src.File != "":
		return src.File
	case src.Public.Source != "":
		return string(src.Public.Source)
	}
	return redactURL(src.URL)
}

// Supersede dates an observation so that it replaces a quote whose source the feed no longer has. The log
// drops a value that is older than the one in force, and a daily file's row is dated at midnight.
// A stale observation keeps its date, or it would pass for a fresh one.
func Supersede(f *config.Feed, old market.Quote, o market.Observation, now workload.Instant) market.Observation {
	if f == nil || !hasSource(f, o.Source) || hasSource(f, old.Source) {
		return o
	}
	if (market.Quote{Observation: o}).Stale(f, now) {
		return o
	}
	o.At = max(o.At, old.At)
	if old.Pending != nil { // The gate against jumps waits for a later observation.
		o.At = max(o.At, old.Pending.At+1)
	}
	return o
}

func hasSource(f *config.Feed, name string) bool {
	return slices.ContainsFunc(f.Sources, func(src config.FeedSource) bool { return sourceName(src) == name })
}
