package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// coinCluster returns a state of a version with one coin, and the function that applies a command to it.
func coinCluster(t *testing.T, version int, at workload.Instant) (*state.State, func(state.Command, workload.Instant)) {
	docs, err := config.Parse("test.yaml", []byte("kind: Feed\nname: f\nunit: USD/MH/day\nsources: [{url: http://prices.test}]\ngate: {stale: 1h}\n---\n"+
		"kind: Feed\nname: price\nsources: [{url: http://prices.test}]\n---\nkind: Coin\nname: RVN\nalgorithm: kawpow\nhashprice: {feed: f}\n"))
	if err != nil {
		t.Fatal(err)
	}
	s := state.New()
	apply := func(c state.Command, at workload.Instant) {
		c.Version, c.At = c.Needs(), at
		if r := s.Apply(s.Index+1, c); r.Error != "" {
			t.Fatal(r.Error)
		}
	}
	apply(state.Command{Raise: &state.SchemaRaised{To: version}}, at)
	apply(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}}, at)
	return s, apply
}

func TestStalePriceDecidesButIsNotBooked(t *testing.T) {
	start := workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))
	later := start + 2*workload.HourMillis
	reading := []market.Observation{{Feed: "f", Unit: market.UnitHashprice, Value: 2_000_000, Scale: 10, At: start}}
	for version, holds := range map[int]bool{state.Version11: false, state.Version12: true} {
		s, apply := coinCluster(t, version, start)
		first, _ := Quotes(s.View(), reading, start)
		apply(first, start)
		if _, _, known := market.HeldYield(s.Effective(), "RVN", s.Quotes, later); known != holds {
			t.Errorf("version %d: decisions know the stale price: got %t, want %t", version, known, holds)
		}
		if !holds {
			continue
		}
		cmd, some := Quotes(s.View(), reading, later)
		if !some {
			t.Fatal("got no command when the price went stale, want one for the book")
		}
		apply(cmd, later)
		if _, again := Quotes(s.View(), reading, later); again || s.Book.Yields["RVN"].Known {
			t.Errorf("got yield %+v and another command: %t; want an unknown yield and no command", s.Book.Yields["RVN"], again)
		}
	}
}

func TestExactQuotesWaitForVersion12(t *testing.T) {
	now := workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))
	reading := []market.Observation{{Feed: "price", Unit: market.UnitPrice, Value: 1, Exact: "0.00000189", At: now}}
	for version, want := range map[int]string{state.Version11: "", state.Version12: "0.00000189"} {
		s, _ := coinCluster(t, version, now)
		if cmd, _ := Quotes(s.View(), reading, now); cmd.Needs() > version || cmd.Quotes.Observations[0].Exact != want {
			t.Errorf("version %d: got %+v, want the exact form %q", version, cmd.Quotes.Observations, want)
		}
	}
}
