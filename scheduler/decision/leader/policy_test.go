package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// An offer is passed to the book once, and again when it ends.
func TestOfferStepsAreToldOnce(t *testing.T) {
	docs, err := config.Parse("test.yaml", []byte("kind: Site\nname: north\nzone: UTC\nterritory: DE\npower: {cap: 1MW}\n---\nkind: Calendar\nname: c\nsite: north\noffer: {baseline: 1kW, pay: 0.1 USD/kWh}\nwindow: {hours: \"13:00-14:00\"}\n"))
	if err != nil {
		t.Fatal(err)
	}
	set := config.NewSet()
	for _, d := range docs {
		set = set.With(config.Edit{Put: &d})
	}
	s, index := state.New(), uint64(0)
	now := workload.InstantOf(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))
	do := func(c state.Command) {
		index++
		c.Version, c.At, c.Actor = state.SchemaVersion, now, "test"
		if r := s.Apply(index, c); r.Error != "" {
			t.Fatal(r.Error)
		}
	}
	do(state.Command{Policy: &state.PolicyChanged{Revision: 1, Documents: set}})
	told := func() int {
		steps := offerSteps(s.View(), now)
		if len(steps) > 0 {
			do(state.Command{Quotes: &state.QuotesObserved{Offers: steps}})
		}
		return len(steps["north"])
	}
	if first, again := told(), told(); first < 2 || again != 0 {
		t.Errorf("told %d steps, then %d", first, again)
	}
	do(state.Command{Policy: &state.PolicyChanged{Revision: 2, Documents: set.With(config.Edit{Delete: &config.Key{Kind: config.KindCalendar, Name: "c"}})}})
	if gone, again := told(), told(); gone != 1 || again != 0 {
		t.Errorf("told %d steps when it was gone, then %d", gone, again)
	}
}

// The log gets each revision once, and none from a store that has regressed.
func TestTheLogFollowsThePolicyStore(t *testing.T) {
	tenant := []config.Document{{Kind: config.KindTenant, Name: "a", Tenant: &config.Tenant{}}}
	for name, tt := range map[string]struct {
		snap config.Snapshot
		want bool
	}{
		"a newer revision":    {config.Snapshot{Revision: 4, Batch: 4}, true},
		"a change by hand":    {config.Snapshot{Revision: 4, Batch: 3, Documents: tenant}, true},
		"nothing of ours":     {config.Snapshot{Revision: 4, Batch: 3}, false},
		"the same":            {config.Snapshot{Revision: 3}, false},
		"an older one":        {config.Snapshot{Revision: 2}, false},
		"of a restored store": {config.Snapshot{Revision: 9, Regressed: true}, false},
	} {
		cmd, some := Policy(&state.View{Revision: 3}, tt.snap)
		if some != tt.want || (some && cmd.Policy.Revision != tt.snap.Revision) {
			t.Errorf("%s: copied %v: %+v", name, some, cmd.Policy)
		}
	}
	// By the last batch an older copy is known later; an older server could not read it.
	for schema, want := range map[int]int64{state.Version4: 0, state.Version10: 4} {
		if cmd, _ := Policy(&state.View{Revision: 3, Schema: schema}, config.Snapshot{Revision: 4, Batch: 4}); cmd.Policy.Batch != want {
			t.Errorf("with commands of version %d the batch is %d", schema, cmd.Policy.Batch)
		}
	}
}

// A reading is logged once, and the resulting prices are in the same command.
func TestQuotesAreToldOnce(t *testing.T) {
	c := ready(t, 1)
	old := c.s.Quotes["kas"].Observation
	if _, some := Quotes(c.s.View(), []market.Observation{old}, noon); some {
		t.Error("told again")
	}
	fresh := old
	fresh.Value++
	if cmd, some := Quotes(c.s.View(), []market.Observation{old, fresh}, noon); !some || len(cmd.Quotes.Observations) != 1 || cmd.Quotes.Observations[0] != fresh {
		t.Errorf("told %+v", cmd.Quotes)
	}
	if c.s.Book.Energy["north"].Now.MicroPerKWh != 50_000 {
		t.Errorf("the site's energy costs %+v", c.s.Book.Energy["north"].Now)
	}
}

// A quote that was converted one to one is no valid price for a feed in another currency. It is
// forgotten once the log's version can express that, and not before.
func TestQuotesInTheWrongCurrency(t *testing.T) {
	c := ready(t, 1)
	docs, err := config.Parse("test.yaml", []byte("{kind: Feed, name: kas, sources: [{value: 0.003}], unit: EUR/MH/day, fx: eur}\n---\n{kind: Feed, name: eur, sources: [{file: /none}], currency: USD}\n"))
	if err != nil {
		t.Fatal(err)
	}
	c.do(state.Command{Policy: &state.PolicyChanged{Revision: 2, Documents: c.s.Policy.With(config.Edit{Put: &docs[0]}, config.Edit{Put: &docs[1]})}})
	if _, some := Quotes(c.s.View(), nil, noon); some {
		t.Error("told before every server can read it")
	}
	c.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	if _, known := c.s.Quotes["kas"]; !known {
		t.Error("forgotten before its feed was read anew")
	}
	c.both(Quotes(c.s.View(), nil, noon))
	if _, known := c.s.Quotes["kas"]; known || c.s.Book.Yields["KAS"].Known {
		t.Errorf("a euro counts as a dollar: %+v", c.s.Quotes["kas"])
	}
	if _, some := Quotes(c.s.View(), nil, noon); some {
		t.Error("told again")
	}
}

func TestTheLogGetsADeltaFromVersion12(t *testing.T) {
	a := config.Document{Kind: config.KindTenant, Name: "a", Tenant: &config.Tenant{}}
	b := config.Document{Kind: config.KindTenant, Name: "b", Tenant: &config.Tenant{}}
	snap := config.Snapshot{Revision: 4, Batch: 4, Documents: []config.Document{a, b}}
	v := &state.View{Revision: 3, Schema: state.Version11, Policy: config.NewSet(a)}
	if cmd, _ := Policy(v, snap); cmd.Policy.Documents.Len() != 2 || cmd.Needs() > state.Version11 {
		t.Errorf("before the raise: got %+v, want the whole policy", cmd.Policy)
	}
	v.Schema = state.Version12
	cmd, _ := Policy(v, snap)
	if delta := cmd.Policy.Delta; cmd.Policy.Documents != nil || delta == nil || len(delta.Put) != 1 || delta.Put[0].Name != "b" {
		t.Errorf("after the raise: got %+v, want only the tenant b", cmd.Policy)
	}
}
