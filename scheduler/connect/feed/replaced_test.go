package feed

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

func TestAReplacedSourceCountsAtOnce(t *testing.T) {
	const hour = workload.HourMillis
	const now workload.Instant = 1000 * hour
	file := config.FeedSource{File: "daily.csv"}
	for _, c := range []struct {
		name  string
		feed  config.Feed
		age   workload.Instant
		polls int
		want  int64
	}{
		{"replaced", config.Feed{Sources: []config.FeedSource{file}}, 12 * hour, 1, 40},
		{"behind a gate", config.Feed{Sources: []config.FeedSource{file}, Gate: config.Gate{Jump: new(workload.PPM(100_000))}}, 12 * hour, 2, 40},
		{"an older fallback", config.Feed{Sources: []config.FeedSource{{Value: "60"}, file}}, 12 * hour, 2, 60},
		{"stale", config.Feed{Sources: []config.FeedSource{file}}, 100 * hour, 2, 60},
	} {
		quote := market.Quote{Observation: market.Observation{Value: 60, At: now, Source: "constant"}}
		row := market.Observation{Value: 40, At: now - c.age, Source: file.File}
		for range c.polls {
			quote = market.Observe(quote, true, Supersede(&c.feed, quote, row, now), c.feed.Gate)
		}
		if quote.Value != c.want {
			t.Errorf("%s: got %d, want %d", c.name, quote.Value, c.want)
		}
	}
}
