package proof

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// wantLines checks that a proof has lines with these beginnings, and none with those after a "!".
func wantLines(t *testing.T, r *Report, o Origin, want ...string) {
	t.Helper()
	text := "\n"
	for _, row := range r.Cells(o) {
		for _, cell := range row {
			text += cell.Text + ","
		}
		text += "\n"
	}
	for _, line := range want {
		if start, absent := strings.CutPrefix(line, "!"); strings.Contains(text, "\n"+start) == absent {
			t.Errorf("got%swant %q", text, line)
		}
	}
}

// hourOf reports on steps that end at one o'clock.
func hourOf(t *testing.T, spans []state.Span, steps ...Edge) *Report {
	r, err := Plan(Call{Steps: steps, Until: noon + workload.HourMillis}, 0, 30)
	expect.NoError(t, err)
	r.Measure(of(spans))
	return r
}

func TestASpanThatCrossesItsBoundIsUncertain(t *testing.T) {
	spans := drew(3610, 900, 20, 900, 3570, 400)
	spans[1].Low = 400
	for kind, want := range map[Kind]int64{Called: 20_000, Cap: 0} {
		total := hourOf(t, spans, Edge{Subject: Subject{Kind: kind}, Terms: Terms{Watts: 400}, At: noon}).Totals()
		expect.Equal(t, string(kind)+": outside", total.Outside, 30_000)
		expect.Equal(t, string(kind)+": uncertain", total.Uncertain, want)
	}
}

func TestTheProofOfACallStatesEveryFact(t *testing.T) {
	subject := Subject{Kind: Called, Place: state.Place{Site: "north", Hall: "h", Group: "g"}, Event: "e"}
	call := Edge{Subject: subject, Terms: Terms{Watts: 400, Response: 6000}, At: noon, Learned: noon + 1000, Due: noon + 6000, Zone: "UTC"}
	pause := Edge{Subject: subject, At: noon + 30*minute, Ends: true, Pause: true}
	spans := drew(3600, 900, 36, 900, 3564, 400)
	spans[1].Low = 400
	origin := Origin{Cluster: "c", Server: "s1", At: noon, Index: 7, Hash: "ab", Partial: true, Orders: []audit.Entry{{Index: 5, At: noon, From: "192.0.2.1"}, {}}}
	wantLines(t, hourOf(t, spans, call, pause), origin,
		"id,"+call.ID(), "kind,"+string(Called), "event,e,", "site,north,", "hall,h,", "devices,g,", "zone,UTC,",
		"from,"+utc(noon), "until,"+utc(noon+workload.HourMillis), "drawn_wh,405,", "estimated_wh,0,", "mining_wh,0,",
		"outside_s,36,", "uncertain_s,36,", "overdue_s,30,", "unknown_s,0,", "baseline_w,900,", "baseline,", "!baseline,that of the contract",
		"settlement_minutes,30,", "pay,its document names none", "\norder,", "holds_from,"+utc(noon), "arrived_at,"+utc(noon+1000),
		"response_time_s,6,", "due_at,"+utc(noon+6000), "bound_w,400,", "given_at,"+utc(noon), "given_from,192.0.2.1,", "pause_from,"+utc(pause.At),
		"\npart,from_utc,", "before,", "during,"+utc(pause.At), "\nnote,", "cluster,c,", "server,s1,", "signed,"+utc(noon), "history,entry 7 has the hash ab,")
}

func TestEachKindOfProofStatesItsOwnBound(t *testing.T) {
	for kind, c := range map[Kind]struct {
		terms Terms
		want  []string
	}{
		Quota:  {Terms{WattHours: 9, Period: noon}, []string{"bound_wh,9,", "!outside_s", "!pay"}},
		Rise:   {Terms{Watts: 9}, []string{"bound_w_per_min,9,", "!overdue_s", "!uncertain_s"}},
		Share:  {Terms{Share: workload.One / 2}, []string{"bound_percent,50", "!response_time_s", "given_by,ann"}},
		Offer:  {Terms{Baseline: 500}, []string{"baseline,that of the contract", "undrawn_wh,100,", "!outside_s"}},
		Called: {Terms{}, []string{"baseline,not known", "!undrawn_wh"}},
	} {
		r := hourOf(t, drew(3600, -1, 1800, 300), Edge{Subject: Subject{Kind: kind}, Terms: c.terms, At: noon, Actor: "ann"})
		wantLines(t, r, Origin{Orders: make([]audit.Entry, 1)}, c.want...)
	}
}

func TestTheLowestLimitOfEachPeriod(t *testing.T) {
	step := func(kind Kind, at workload.Instant, watts int64) Edge {
		return Edge{Subject: Subject{Kind: kind}, Terms: Terms{Watts: watts}, At: at}
	}
	pause := step(Called, 30, 0)
	pause.Ends = true
	expect.Equal(t, "limits", LowestLimits(Periods(0, 60, 10), []Call{
		{Steps: []Edge{step(Called, 25, 0), pause, step(Called, 45, 1), step(Called, 45, 5)}, Until: 50},
		{Steps: []Edge{step(Cap, 10, 9)}},
		{Steps: []Edge{step(Least, 0, 2)}},
	}), []int64{-1, 9, 0, 9, 5, 9})
}

func TestAProofRefusesOddOrTooManyRows(t *testing.T) {
	call := Call{Steps: []Edge{{At: noon}}}
	for minutes, until := range map[int64]workload.Instant{7: noon, 1: noon + (MaxRows+1)*minute} {
		_, err := Plan(call, until, minutes)
		expect.Equal(t, fmt.Sprint("by ", minutes), workload.KindOf(err), workload.Invalid)
	}
}

func TestASpanEndsWhenItsBoundsChangeOrItsPlaceGoes(t *testing.T) {
	var r Recorder
	samples, call := []Sample{{Place: north, Watts: 5}}, []Obligation{{Subject: Subject{Place: north, Kind: Called}}}
	for i, holds := range [][]Obligation{nil, nil, call, call} {
		expect.Equal(t, "changed", r.Look(noon+workload.Instant(i), day, samples, holds), i == 2)
	}
	expect.Equal(t, "a repeated instant changes", r.Look(noon+3, day, samples, nil), false)
	r.Look(noon+4, day, nil, nil)
	expect.Equal(t, "spans", len(r.Take(false)), 3)
}

func TestAProofLeavesOutTheFiguresThatItLacks(t *testing.T) {
	const first, second = "during,2028-02-29T12:00:00Z,2028-02-29T12:00:00Z,1800,", "during,2028-02-29T12:30:00Z,2028-02-29T12:30:00Z,1800,"
	origin, call := Origin{Orders: make([]audit.Entry, 2)}, stepAt(Called, 0, 400)
	call.Due = noon
	wantLines(t, hourOf(t, drew(3600, 900), call), origin, "!drawn_wh", "!outside_s", "!overdue_s", "!undrawn_wh", "!reached_after_s")
	wantLines(t, hourOf(t, drew(7200, 0), call), origin, "baseline_w,0,", "undrawn_wh,0,", "reached_after_s,0,")

	pause := stepAt(Called, 1800, 0)
	pause.Ends = true
	paused := hourOf(t, drew(3600, 900, 3600, 400), call, pause)
	wantLines(t, paused, origin, "undrawn_wh,250,", second+"0,,400,400,400,200,0,0,,,devices,")

	spans := drew(5400, 400)
	spans[0].Rise = 70
	ramp := hourOf(t, spans, stepAt(Rise, 0, 70))
	wantLines(t, ramp, origin, "!reached_after_s", "!baseline_w",
		"part,from_utc,from_local,seconds,unknown_s,bound_w,mean_w,lowest_w,highest_w,wh,estimated_wh,mining_wh,outside_s,undrawn_wh,source,"+
			"bound_w_per_min,steepest_w_per_min,",
		first+"0,,400,400,400,200,0,0,0,,devices,70,70,", second+"1800,,,,,,,,,,,70,,")
}
