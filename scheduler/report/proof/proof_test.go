package proof

import (
	"bytes"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/workload"
)

var (
	noon  = workload.InstantOf(time.Date(2028, 2, 29, 12, 0, 0, 0, time.UTC))
	north = state.Place{Site: "north"}
)

func of(spans []state.Span) Spans {
	return func(_, _ workload.Instant) iter.Seq[state.Span] { return slices.Values(spans) }
}

// Whenever the leader samples and commits, each minute has the energy of its samples, and the time
// above a bound is exact.
func TestSpansKeepEveryMinute(t *testing.T) {
	call := []Obligation{{Subject: Subject{Place: north, Kind: Called}, Terms: Terms{Watts: 500}}}
	rapid.Check(t, func(t *rapid.T) {
		var r Recorder
		var spans []state.Span
		at, want, above := noon, map[workload.Instant]int64{}, int64(0)
		for range rapid.IntRange(1, 60).Draw(t, "looks") {
			watts, seconds := rapid.Int64Range(3, 7).Draw(t, "watts")*100, rapid.Int64Range(1, 150).Draw(t, "seconds")
			r.Look(at, day, []Sample{{Place: north, Watts: watts}}, call)
			if take := rapid.IntRange(0, 5).Draw(t, "take"); take < 2 {
				spans = append(spans, r.Take(take == 0)...)
			}
			for range seconds {
				want[at-at%minute] += watts * 1000
				if watts > 500 {
					above += 1000
				}
				at += 1000
			}
		}
		r.Look(at, day, []Sample{{Place: north}}, call)
		report, _ := Plan(Call{Steps: []Edge{{Subject: call[0].Subject, Terms: call[0].Terms, At: noon}}, Until: at}, at, 1)
		report.Measure(of(append(spans, r.Take(true)...)))
		for _, row := range report.Rows {
			if row.WattMillis != want[row.From] || row.Unknown() != 0 {
				t.Fatalf("%+v, want %d", row, want[row.From])
			}
		}
		if got := report.Totals().Outside; got != above {
			t.Fatalf("%d ms outside, want %d", got, above)
		}
	})
}

func TestAStallIsAGap(t *testing.T) {
	var r Recorder
	for _, second := range []workload.Instant{0, 1, 41, 42} {
		r.Look(noon+second*1000, 30_000, []Sample{{Place: north, Watts: 5}}, nil)
	}
	if spans := r.Take(true); len(spans) != 2 || spans[0].Millis != 1000 || spans[1].From != noon+41_000 {
		t.Errorf("%+v", spans)
	}
}

// drew makes spans of pairs of seconds and watts, from an hour before noon. Negative watts are a
// gap, and odd ones mine.
func drew(pairs ...int64) (spans []state.Span) {
	at := noon - workload.HourMillis
	for pair := range slices.Chunk(pairs, 2) {
		ms, watts := pair[0]*1000, pair[1]
		if watts >= 0 {
			spans = append(spans, state.Span{Place: north, From: at, Millis: ms, Low: watts, High: watts, WattMillis: watts * ms, Mining: watts % 2 * watts * ms})
		}
		at += workload.Instant(ms)
	}
	return spans
}

func TestVerdicts(t *testing.T) {
	for _, c := range []struct {
		kind  Kind
		terms []Terms // from noon, and from half past
		spans []state.Span
		want  string
	}{
		{Called, []Terms{{Watts: 400}}, drew(3600, 900, 3600, 400), "kept"},
		{Called, []Terms{{Watts: 400}}, drew(3604, 900, 3596, 400), "kept after 4 s"},
		{Called, []Terms{{Watts: 400}}, drew(3604, 900, 1000, 400, 7, 402, 2589, 0), "not kept: outside the bound for 7 s after it had been reached"},
		{Called, []Terms{{Watts: 400}}, drew(7200, 900), "not kept: never within the bound"},
		{Called, []Terms{{Watts: 400}}, drew(3600, 900, 60, -1, 3540, 400), "kept; 60 s are not on record"},
		{Called, []Terms{{Watts: 400}}, drew(3600, 900), "not known: no draw is on record"},
		{Called, []Terms{{Watts: 400}, {Watts: 200}}, drew(3604, 900, 1799, 400, 1797, 200), "kept after 4 s"},
		{Called, []Terms{{Watts: 400}}, drew(3601, 300, 2, 900, 3597, 400), "kept after 3 s"},
		{Called, []Terms{{Watts: 400}, {Watts: 400}}, drew(5405, 900, 1795, 400), "kept after 1805 s"},
		{Called, []Terms{{Watts: 400}, {Watts: 200}}, drew(3600, 900, 3600, 400), "not kept: one of its bounds was never reached"},
		{Called, []Terms{{Watts: 400}, {Watts: 400}}, drew(5400, 400, 9, 900, 1791, 400), "not kept: outside the bound for 9 s after it had been reached"},
		{Called, []Terms{{Watts: 400}, {Watts: 800}}, drew(5400, 400, 9, 900, 1791, 400), "not kept: outside the bound for 9 s after it had been reached"},
		{Least, []Terms{{Watts: 400}}, drew(4000, 400, 30, 398, 3170, 900), "not kept: outside the bound for 30 s after it had been reached"},
		{Ban, []Terms{{}}, drew(3600, 901, 3600, 900), "kept"},
		{Ban, []Terms{{}}, drew(3602, 901, 3598, 900), "not kept: mining went on for 2 s"},
		{Ban, []Terms{{Pools: true}}, drew(7200, 901), "kept"},
		{Quota, []Terms{{WattHours: 1000, Period: noon - workload.HourMillis}}, drew(7200, 600), "not kept: 200 Wh above the quota"},
		{Quota, []Terms{{WattHours: 1000, Period: noon}}, drew(7200, 600), "kept: 400 Wh below the quota"},
		{Offer, []Terms{{Baseline: 1000}}, drew(5400, 1400, 1800, 400), "300 Wh left undrawn"},
	} {
		call := Call{Until: noon + workload.HourMillis}
		for i, terms := range c.terms {
			call.Steps = append(call.Steps, Edge{Subject: Subject{Kind: c.kind}, Terms: terms, At: noon + workload.Instant(i)*30*minute})
		}
		r, _ := Plan(call, 0, 15)
		r.Measure(of(c.spans))
		if r.Verdict() != c.want {
			t.Errorf("%s %+v: %q, want %q", c.kind, c.terms, r.Verdict(), c.want)
		}
	}
}

// follow applies a policy at noon and lets a day pass in one leap, as when no server ran.
func follow(t *testing.T, policy string, prices ...ledger.Step) []Edge {
	t.Helper()
	docs, err := config.Parse("test", []byte(policy))
	if err != nil {
		t.Fatal(err)
	}
	s := state.New()
	f := Follow(s)
	var edges []Edge
	for _, c := range []state.Command{
		{At: noon, Quotes: &state.QuotesObserved{Energy: map[workload.SiteName][]ledger.Step{"north": prices}}},
		{At: noon, Policy: &state.PolicyChanged{Revision: 1, Documents: config.NewSet(docs...)}},
		{At: noon + day, Noted: &state.DeedNoted{}},
	} {
		s.Apply(s.Index+1, c)
		for _, e := range f.Applied(s, c) {
			edges = append(edges, e.Edges...)
		}
	}
	return edges
}

func TestEdgesLieWhereThePolicyPutsThem(t *testing.T) {
	var got []string
	for _, e := range follow(t, `
{kind: Site, name: north, zone: UTC, power: {halls: [{name: air, cap: 5kW}]}, energyQuota: {amount: 9kWh, per: day}}
---
{kind: Calendar, name: dear, site: north, reduce: {to: 1kW}, strike: {low: 1 USD/kWh, high: 9 USD/kWh}}
---
{kind: Calendar, name: heat, site: north, floor: {power: 2kW, hall: air}, window: {hours: "23:00-01:00"}}
---
{kind: Signal, name: roof, site: north, meter: {broker: "mqtt://b.example", topic: t, unit: W, measures: solar}}
---
{kind: Override, name: signal-roof, power: {to: 3kW}, reason: surplus}
---
{kind: Override, name: call, scope: {site: north, hall: air}, power: {to: 0W}, from: "2028-02-29T13:10:07Z", until: "2028-02-29T13:20:00Z", reason: grid}`,
		ledger.Step{At: noon, MicroPerKWh: 100_000, Known: true}, ledger.Step{At: noon + 120*minute, MicroPerKWh: 2_000_000, Known: true}, ledger.Step{At: noon + 135*minute, Known: true}) {
		got = append(got, fmt.Sprintf("%s %s %s/%s %v", e.At.Time().UTC().Format(time.TimeOnly), e.Kind, e.Document.Name, e.Hall, !e.Ends))
	}
	want := []string{"12:00:00 cap north/air true", "12:00:00 quota north/ true", "13:10:07 call call/air true", "13:20:00 call call/air false", "14:00:00 call dear/ true", "14:15:00 call dear/ false",
		"23:00:00 least heat/air true", "00:00:00 cap north/air false", "00:00:00 quota north/ false", "00:00:00 cap north/air true", "00:00:00 quota north/ true", "01:00:00 least heat/air false"}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
}

// A call of half an hour from 1 MW to 400 kW, under a contract in euros with all three kinds of pay.
func TestTheFileOfAPaidCall(t *testing.T) {
	edges := follow(t, `
{kind: Site, name: north, zone: Europe/Berlin, power: {cap: 1.4MW}}
---
kind: Calendar
name: reserve
site: north
reduce: {to: 400kW}
dates: ["2028-02-29 13:00-13:30"]
calls: {pay: 90 EUR/call}
credit: 87600 EUR/MW-year
offer: {baseline: 1MW, pay: 0.5 EUR/kWh}
fx: eur
reference: "=contract 7"`)
	edges = slices.DeleteFunc(edges, func(e Edge) bool { return e.Kind != Called })
	if len(edges) != 2 {
		t.Fatalf("%+v", edges)
	}
	edges[0].Reason += "\nsignature,forged"
	r, _ := Plan(Call{Steps: edges[:1], Until: edges[1].At}, 0, 15)
	r.Measure(of(drew(3636, 1_000_000, 3564, 400_000)))
	var file bytes.Buffer
	if err := sheet.WriteCSV(&file, r.Cells(Origin{Orders: []audit.Entry{{Index: 7, Actor: "ann", At: noon - day}}})); err != nil {
		t.Fatal(err)
	}
	for _, row := range []string{"verdict,kept after 36 s", "reached_after_s,36", "baseline_w,1000000", "undrawn_wh,294000", "pay_for_energy,147.000000,EUR", "pay_for_promise,5.000000,EUR", "pay_for_call,90.000000,EUR",
		"given_by,ann", "audit_id,7.0", "reason,\"'=contract 7 signature,forged\"", "document,kind: Calendar",
		"during,2028-02-29T12:00:00Z,2028-02-29T13:00:00+01:00,900,0,400000,424000,400000,1000000,106000,0,0,36,144000,devices"} {
		if !strings.Contains(file.String(), "\n"+row+"\n") {
			t.Errorf("no row %s in\n%s", row, &file)
		}
	}
}
