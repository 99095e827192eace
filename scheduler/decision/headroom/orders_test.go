package headroom

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestAnAnnouncedCapCountsShortlyBeforeItsTime(t *testing.T) {
	docs, err := config.Parse("test", []byte(`{kind: Signal, name: m, site: north, meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: import}}
---
{kind: Site, name: north, zone: UTC, power: {halls: [{name: a}]}}
---
{kind: Override, name: call, power: {to: 4kW}, from: "2028-02-29T12:00:00Z", until: "2028-02-29T12:01:00Z", reason: grid}`))
	if err != nil {
		t.Fatal(err)
	}
	s, begins := state.New(), time.Date(2028, 2, 29, 12, 0, 0, 0, time.UTC)
	s.Apply(1, state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}})
	c := New(docs[0], begins)
	for seconds, want := range map[time.Duration]int64{-16: none, -15: 4000, 59: 4000, 60: none} {
		if got := c.limit(s.View(), workload.InstantOf(begins.Add(seconds*time.Second))); got != want {
			t.Errorf("at %d s: got %d W, want %d W", int(seconds), got, want)
		}
	}
}
