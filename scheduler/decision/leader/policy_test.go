package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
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

func TestTheLogTakesTheNotesOfChangedDocumentsOnly(t *testing.T) {
	const tenant, changed = `{kind: Tenant, name: t}`, `{kind: Tenant, name: t, borrow: 1 GPU}`
	const other, order = `{kind: Tenant, name: other}`, `{kind: Override, name: t, freeze: true, reason: r}`
	for name, c := range map[string]struct {
		kind          config.Kind
		before, after string
		revision      int64
		want          int
	}{
		"added":               {config.KindTenant, other, tenant, 10, 1},
		"changed":             {config.KindTenant, tenant, changed, 10, 1},
		"unchanged":           {config.KindTenant, tenant, tenant, 11, 0},
		"deleted":             {config.KindTenant, tenant, other, 11, 1},
		"deleted by hand":     {config.KindTenant, tenant, other, 10, 0},
		"never there":         {config.KindTenant, other, other, 11, 0},
		"a new order":         {config.KindOverride, other, order, 11, 1},
		"a stale copy of one": {config.KindOverride, other, order, 10, 0},
	} {
		v := currentView(t, c.before)
		v.Revision = 10
		docs, err := config.Parse("p.yaml", []byte(c.after))
		expect.NoError(t, err)
		s := config.Snapshot{Batch: c.revision, Documents: docs, Orders: []config.PostedOrder{{Name: "t", Revision: c.revision}}}
		s.Words = []config.Word{{Key: config.Key{Kind: c.kind, Name: "t"}}}
		expect.Equal(t, name, len(changeNotes(v, s)), c.want)
	}
}

func TestWhichReadingsOfAFeedAreNews(t *testing.T) {
	old, pending := market.Observation{Feed: "f", At: noon}, market.Observation{Feed: "f", At: noon + 1}
	foreign := market.Observation{Feed: "f", At: noon, FX: market.Conversion{Currency: "EUR"}}
	for name, c := range map[string]struct {
		version int
		reading market.Observation
		want    bool
	}{
		"one that awaits confirmation": {state.Version12, pending, false},
		"another value":                {state.Version12, market.Observation{Feed: "f", At: noon, Value: 1}, true},
		"an older one":                 {state.Version12, market.Observation{Feed: "f"}, false},
		"the same for older servers":   {state.Version11, market.Observation{Feed: "f"}, true},
		"a converted one":              {state.Version10, foreign, true},
		"before they can read that":    {state.Version4, foreign, false},
	} {
		v := currentView(t)
		v.Schema, v.Quotes = c.version, market.Quotes{"f": {Observation: old, Pending: &pending}}
		_, got := Quotes(v, []market.Observation{c.reading}, noon)
		expect.Equal(t, name, got, c.want)
	}
}

func TestASitesPriceFollowsItsFeedInTheSameCommand(t *testing.T) {
	v := currentView(t, `{kind: Site, name: s, zone: UTC, power: {cap: 9kW}, tariff: t}`,
		`{kind: Tariff, name: t, currency: USD, feed: spot}`, `{kind: Feed, name: spot, unit: USD/kWh, sources: [{value: 0.1}]}`)
	feed := v.Policy.Feed("spot")
	reading, err := market.ConvertQuote("spot", feed.Sources[0].Value, feed.Unit, feed.Currency, noon, "constant")
	expect.NoError(t, err)
	v.Book.SetEnergy("s", []ledger.Step{{MicroPerKWh: 7, Known: true}})
	priceAfter := func(readings ...market.Observation) ledger.Step {
		c, _ := Quotes(v, readings, noon)
		return c.Quotes.Energy["s"][0]
	}
	expect.Equal(t, "a first reading", priceAfter(reading).MicroPerKWh, 100_000)
	misquoted := reading
	misquoted.At, misquoted.Value, misquoted.FX.Currency = noon+1, 1, "EUR"
	v.Quotes["spot"] = market.Quote{Observation: misquoted}
	expect.Equal(t, "after a quote in the wrong currency", priceAfter(reading).MicroPerKWh, 100_000)
	expect.Equal(t, "without a reading", priceAfter(), ledger.Step{At: noon, Assumed: 7})
	v.Schema, v.Quotes = state.Version4, market.Quotes{}
	expect.Equal(t, "for older servers", priceAfter(), ledger.Step{At: noon})
}

func TestOnlyThePricesOfTheNextDayMustBeInTheBook(t *testing.T) {
	for after, want := range map[workload.Instant]bool{0: true, 1: false, 24 * workload.HourMillis: false, 24*workload.HourMillis + 1: true} {
		expect.Equal(t, fmt.Sprint("a missing step after ", after), sameSteps(ledger.Energy{}, []ledger.Step{{}, {At: noon + after}}, noon), want)
	}
}

func TestQuotesCarryASitesChargesAndPromises(t *testing.T) {
	v := currentView(t, `{kind: Site, name: s, zone: UTC, power: {cap: 2MW}, tariff: t}`,
		`{kind: Tariff, name: t, currency: USD, bands: [{price: 0 USD/kWh}], demandCharge: {price: 2 USD/kW, per: month}}`,
		`{kind: Calendar, name: reserve, site: s, reduce: {to: 1MW}, credit: 8760 USD/MW-year}`)
	c, _ := Quotes(v, nil, noon)
	expect.Equal(t, "intervals", c.Quotes.Intervals, map[workload.SiteName]int64{"s": workload.HourMillis / 4})
	expect.Equal(t, "a megawatt for an hour", c.Quotes.Promises, map[workload.SiteName]workload.Rate{"s": 1_000_000})
	v.Schema = state.Version11
	c, _ = Quotes(v, nil, noon)
	expect.Equal(t, "the charge for older servers", c.Quotes.Peaks["s"][0].MicroPerKW, 2_000_000)
	v.Book.SetPeak("s", c.Quotes.Peaks["s"][0], c.Quotes.Peaks["s"][1])
	v.Policy = currentView(t, `{kind: Site, name: s, zone: UTC, power: {cap: 2MW}}`).Policy
	expect.Equal(t, "a lifted charge", peakTerms(v, noon), map[workload.SiteName][2]ledger.PeakTerms{"s": {}})
}

func TestOnlyTheNewHoursOfACurveAreLogged(t *testing.T) {
	v := currentView(t)
	v.Curves = map[string]market.Curve{"f": {From: noon, Micro: []int64{1}}}
	_, due := Curves(v, v.Curves)
	expect.Equal(t, "the same curve", due, false)
	longer := map[string]market.Curve{"f": {From: noon, Micro: []int64{1, 2}}}
	c, _ := Curves(v, longer)
	expect.Equal(t, "a longer one", c.Quotes.Curves, map[string]market.Curve{"f": {From: noon + workload.HourMillis, Micro: []int64{2}}})
	v.Schema = state.Version10
	_, due = Curves(v, longer)
	expect.Equal(t, "beside older servers", due, false)
}
