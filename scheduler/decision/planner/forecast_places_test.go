package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The cases give the hours after which the GPUs of each node come free.
func TestAForecastWaitsForAGangsShareOfEachNode(t *testing.T) {
	for _, c := range []struct {
		n1, n2  [2]time.Duration
		perNode int
		want    time.Duration
	}{
		{[2]time.Duration{1, 4}, [2]time.Duration{2, 3}, 0, 2},
		{[2]time.Duration{1, 4}, [2]time.Duration{2, 3}, 2, 3},
		{[2]time.Duration{1, 2}, [2]time.Duration{3, 4}, 1, 3},
	} {
		w := newWorld(t)
		for n, limits := range [][2]time.Duration{c.n1, c.n2} {
			w.node(fmt.Sprint("n", n+1), "north", "g1", 2)
			for _, hours := range limits {
				w.submit("runs", 1, "1", limit(hours*time.Hour), protectedFor(9*time.Hour))
			}
			w.run()
		}
		id := w.submit("gang", 2, "1", func(s *workload.Spec) { s.Gang.PerNode = c.perNode })
		w.decide()
		expect.Equal(t, fmt.Sprint(c.perNode, " per node"), w.round.Forecast()[id].Start.Sub(start), c.want*time.Hour+workload.DefaultGrace)
	}
}

func TestTheComingHoursHaveTheirOffersBansAndCaps(t *testing.T) {
	w := newWorld(t,
		`{kind: Calendar, name: offer, site: north, offer: {baseline: 1kW, pay: 0.1 USD/kWh}, window: {hours: "13:15-13:30"}}`,
		`{kind: Calendar, name: pools, site: north, forbids: [pool], window: {hours: "13:30-13:45"}}`,
		`{kind: Calendar, name: call, site: north, reduce: {to: 100W}, window: {hours: "13:45-14:00"}}`)
	w.node("n1", "north", "g1", 1)
	w.decide()
	expect.Equal(t, "spans", w.round.Board.newForecaster("north").futureUntil(start.Add(50*time.Minute), true).Spans, []lookahead.Span{
		{Seconds: 900, Yield: workload.One, Price: 50_000, Cap: -1},
		{Seconds: 900, Yield: workload.One, Price: 150_000, Cap: -1},
		{Seconds: 900, Yield: workload.One, Price: 50_000, Cap: -1, Banned: true},
		{Seconds: 300, Yield: workload.One, Price: 50_000, Cap: 100},
	})
}
