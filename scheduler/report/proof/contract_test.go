package proof

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// afterNoon returns the instant some seconds after noon.
func afterNoon(seconds int) workload.Instant { return noon + workload.Instant(seconds)*1000 }

func TestTheVerdictHeedsTheDueTime(t *testing.T) {
	mixed := drew(3600, 900, 60, 900, 3540, 400)
	mixed[1].Low = 300
	for _, c := range []struct {
		name  string
		step  Edge
		spans []state.Span
		want  string
	}{
		{"announced", Edge{Due: noon}, drew(3604, 900, 3596, 400), "not kept: outside the bound for 4 s"},
		{"in time", Edge{Due: afterNoon(60), Terms: Terms{Response: minute}}, drew(3660, 900, 3540, 400), "kept after 60 s, with a response time of 60 s"},
		{"a swing in time", Edge{Due: afterNoon(60), Terms: Terms{Response: minute}}, drew(3630, 400, 20, 900, 3550, 400), "kept after 50 s, with a response time of 60 s"},
		{"too slow", Edge{Due: afterNoon(60), Terms: Terms{Response: minute}}, drew(3661, 900, 3539, 400), "not kept: outside the bound for 1 s after the response time"},
		{"over first", Edge{Due: afterNoon(7200), Terms: Terms{Response: 120 * minute}}, drew(7200, 900), "kept: a bound ended within its response time"},
		{"never", Edge{Due: noon}, drew(7200, 900), "not kept: never within the bound"},
		{"late", Edge{Due: noon, Learned: afterNoon(45)}, drew(3646, 900, 3554, 400), "not kept: outside the bound for 46 s; the order arrived 45 s late"},
		{"a coarse record", Edge{Due: noon, Learned: afterNoon(60)}, mixed, "not known: outside the bound for 0 to 60 s; the order arrived 60 s late"},
	} {
		c.step.Kind, c.step.At, c.step.Watts = Called, noon, 400
		r, _ := Plan(Call{Steps: []Edge{c.step}, Until: afterNoon(3600)}, 0, 15)
		r.Measure(of(c.spans))
		if got := r.Verdict(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSavedEnergyIsSettledByPeriod(t *testing.T) {
	// The quarters lie 100 Wh above the baseline, 50 Wh below, 150 Wh below, and 50 Wh above before 100 Wh below.
	spans := drew(4500, 1400, 900, 800, 900, 400, 300, 1600, 600, 400)
	for _, c := range []struct{ rows, settlement, wh int64 }{{15, 0, 250}, {30, 0, 200}, {60, 0, 150}, {1, 30, 200}, {60, 15, 250}} {
		terms := Terms{Baseline: 1000, Settlement: c.settlement, Pay: Pay{PerKWh: config.Amount{Micro: 1_000_000, Currency: "USD"}}}
		r, _ := Plan(Call{Steps: []Edge{{Subject: Subject{Kind: Offer}, Terms: terms, At: noon}}, Until: afterNoon(3600)}, 0, c.rows)
		r.Measure(of(spans))
		if got := r.Totals(); got.Undrawn != c.wh*1000 || got.ForEnergy.Micro != c.wh*1000 {
			t.Errorf("%+v: got %d mWh for %d micro", c, got.Undrawn, got.ForEnergy.Micro)
		}
	}
}

func TestABaselineComesFromTimeWithoutCalls(t *testing.T) {
	call := func(kind Kind, hall workload.HallName, from, until int) Call {
		c := Call{Steps: []Edge{{Subject: Subject{Place: state.Place{Hall: hall}, Kind: kind}, At: afterNoon(from)}}}
		if until != 0 {
			c.Until = afterNoon(until)
		}
		return c
	}
	dip := drew(1800, 1000, 900, 100, 4500, 1000)
	for _, c := range []struct {
		name  string
		lead  int64
		other Call
		spans []state.Span
		want  int64
	}{
		{"an earlier call and the way back", 0, call(Called, "air", -1800, -1200), dip, 1000},
		{"a ban", 0, call(Ban, "", -1800, -1200), dip, 1000},
		{"a call that still holds", 0, call(Called, "", -1800, 0), dip, 1000},
		{"a cap", 0, call(Cap, "air", -1800, -1200), dip, 775},
		{"another hall", 0, call(Called, "tank", -1800, -1200), dip, 775},
		{"a standing limit", 0, call(Called, "", -3*86400, 0), dip, 775},
		{"a limit as old as the record", 0, call(Called, "", -3600, 0), dip, 775},
		{"jobs that saved ahead", 10 * minute, call(Cap, "", 0, 0), drew(3000, 1000, 4200, 100), 1000},
		{"a young cluster", 10 * minute, call(Cap, "", 0, 0), drew(3560, -1, 25, 1000, 3615, 100), 1000},
		{"no record", 0, call(Called, "", -3600, -60), dip, -1},
	} {
		own := call(Called, "air", 0, 3600)
		own.Steps[0].Lead = c.lead
		r, _ := Plan(own, 0, 15)
		r.Measure(of(c.spans), c.other, own)
		if r.Baseline != c.want {
			t.Errorf("%s: got %d W, want %d W", c.name, r.Baseline, c.want)
		}
	}
}

// edition is a policy that reaches the log some seconds after noon.
type edition struct {
	at   int
	docs []string
}

// edgesOf applies a site an hour before noon, then the editions, and then lets a day pass.
func edgesOf(t *testing.T, editions ...edition) (edges []Edge) {
	t.Helper()
	s := state.New()
	f := Follow(s)
	apply := func(c state.Command) {
		s.Apply(s.Index+1, c)
		for _, e := range f.Applied(s, c) {
			edges = append(edges, e.Edges...)
		}
	}
	for i, e := range append([]edition{{at: -3600}}, editions...) {
		docs, err := config.Parse("test", []byte(strings.Join(append(e.docs, "{kind: Site, name: north, zone: UTC, power: {halls: [{name: air}]}}"), "\n---\n")))
		if err != nil {
			t.Fatal(err)
		}
		apply(state.Command{At: afterNoon(e.at), Policy: &state.PolicyChanged{Revision: int64(i + 1), Documents: config.NewSet(docs...)}})
	}
	apply(state.Command{At: noon + day, Noted: &state.DeedNoted{}})
	return edges
}

func stamp(seconds int) string { return afterNoon(seconds).Time().UTC().Format(time.RFC3339) }

// order returns a step of an event that was created and modified some seconds after noon.
func order(kW, from, until, created, modified int) string {
	return fmt.Sprintf("{kind: Override, name: step-%d, scope: {site: north}, power: {to: %dkW}, from: %q, until: %q, reason: r, event: {signal: vtn, id: e, created: %q, modified: %q}}",
		from, kW, stamp(from), stamp(until), stamp(created), stamp(modified))
}

// describe tells each step of a call in seconds after noon.
func describe(c Call) string {
	var words []string
	for _, s := range c.Steps {
		text := fmt.Sprintf("%d: %d kW", (s.At-noon)/1000, s.Watts/1000)
		if s.Ends {
			text = fmt.Sprintf("%d: pause", (s.At-noon)/1000)
		}
		if s.Due != 0 {
			text += fmt.Sprintf(" due %d", (s.Due-noon)/1000)
		}
		if s.Learned != 0 && !s.Ends {
			text += fmt.Sprintf(" learned %d", (s.Learned-noon)/1000)
		}
		words = append(words, text)
	}
	if c.Until != 0 {
		words = append(words, fmt.Sprintf("%d: end", (c.Until-noon)/1000))
	}
	return strings.Join(words, ", ")
}

func TestAnEventIsOneCall(t *testing.T) {
	const old = -3000
	const signal = `{kind: Signal, name: vtn, site: north, openadr: {url: "https://vtn.example", program: p, responseTime: 1m}}`
	whole := []string{order(4, 0, 100, old, old), order(1, 100, 200, old, old), order(4, 300, 400, old, old)}
	one := []string{order(4, 0, 300, old, old)}
	for _, c := range []struct {
		name     string
		editions []edition
		want     string
	}{
		{"announced", []edition{{-600, whole}}, "0: 4 kW due 0, 100: 1 kW due 100, 200: pause, 300: 4 kW due 300, 400: end"},
		{"late", []edition{{45, one}}, "0: 4 kW due 0 learned 45, 300: end"},
		{"over when read", []edition{{500, one}, {505, nil}}, "0: 4 kW due 0 learned 500, 300: end"},
		{"created after its start", []edition{{23, []string{order(4, 0, 300, 20, 20)}}}, "20: 4 kW learned 23, 300: end"},
		{"without warning and late", []edition{{45, []string{order(4, 0, 300, 0, 0)}}}, "0: 4 kW due 0 learned 45, 300: end"},
		{"with a response time", []edition{{-10, []string{signal, order(4, 0, 300, -20, -20)}}}, "0: 4 kW due 40, 300: end"},
		{"changed", []edition{{-600, one}, {200, []string{order(2, 0, 300, old, 100)}}}, "0: 4 kW due 0, 100: 2 kW due 100 learned 200, 300: end"},
		{"extended", []edition{{-600, one}, {350, []string{order(4, 0, 500, old, 100)}}}, "0: 4 kW due 0, 500: end"},
		{"shortened", []edition{{-600, one}, {200, []string{order(4, 0, 150, old, 100)}}}, "0: 4 kW due 0, 150: end"},
		{"put off", []edition{{-600, one}, {50, append(one, order(4, 600, 700, old, -60))}, {50, []string{order(4, 600, 700, old, -60)}}}, "600: 4 kW due 600, 700: end"},
		{"cancelled", []edition{{-600, whole}, {50, nil}}, "0: 4 kW due 0, 50: end"},
		{"cancelled in a pause", []edition{{-600, whole[1:]}, {250, nil}}, "100: 1 kW due 100, 200: end"},
		{"cancelled before its start", []edition{{-600, whole}, {-50, nil}}, ""},
		{"read twice", []edition{{-600, one}, {305, nil}, {900, one}}, "0: 4 kW due 0, 300: end"},
		{"changed and read twice", []edition{{-600, one}, {100, []string{order(2, 0, 300, old, 100)}}, {305, nil}, {900, []string{order(2, 0, 300, old, 100)}}},
			"0: 4 kW due 0, 100: 2 kW, 300: end"},
	} {
		edges := edgesOf(t, c.editions...)
		if got := describe(EventCall(edges)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if slices.ContainsFunc(edges, func(e Edge) bool { return e.ID() != edges[0].ID() }) {
			t.Errorf("%s: got several IDs in %+v, want one", c.name, edges)
		}
	}
}

func TestALateDocumentDatesItsCallBack(t *testing.T) {
	override := func(from int, more string) string {
		return fmt.Sprintf("{kind: Override, name: call, power: {to: 4kW%s}, from: %q, until: %q, reason: r}", more, stamp(from), stamp(300))
	}
	for _, c := range []struct {
		at        int
		doc, want string
	}{
		{-60, override(0, ""), "0: 4 kW due 0, 300: end"},
		{2, override(0, ""), "0: 4 kW learned 2, 300: end"},
		{45, override(0, ""), "0: 4 kW due 0 learned 45, 300: end"},
		{45, override(0, ", responseTime: 2m"), "0: 4 kW due 120 learned 45, 300: end"},
		{900, override(0, ""), "0: 4 kW due 0 learned 900, 300: end"},
		{45, override(-3*86400, ""), "45: 4 kW, 300: end"},
		{45, `{kind: Calendar, name: call, reduce: {to: 4kW}, calls: {count: 9}, dates: ["2028-02-29 12:00-12:05"]}`, "0: 4 kW due 0 learned 45, 300: end"},
		{45, `{kind: Calendar, name: call, reduce: {to: 4kW}, dates: ["2028-02-29 12:00-12:05"]}`, "45: 4 kW, 300: end"},
	} {
		edges := edgesOf(t, edition{c.at, []string{c.doc}})
		if got := describe(EventCall(edges)); got != c.want || len(edges) != 2 {
			t.Errorf("%s at %d: got %q from %d edges, want %q from 2", c.doc, c.at, got, len(edges), c.want)
		}
	}
}

func TestASiteOnStandbyRecordsEachStepOfItsDraw(t *testing.T) {
	for kind, want := range map[Kind]int{Standby: maxCuts + 1, Cap: 1} {
		var r Recorder
		holds := []Obligation{{Subject: Subject{Place: north, Kind: kind}, Terms: Terms{Watts: 9000}}}
		for second := range 61 {
			r.Look(afterNoon(second), day, []Sample{{Place: north, Watts: 1000 + int64(second%2)*500}}, holds)
		}
		if got := len(r.Take(true)); got != want {
			t.Errorf("%s: got %d spans of a restless minute, want %d", kind, got, want)
		}
	}
}
