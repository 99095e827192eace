package api

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/scheduler/store/books/power"
	"github.com/sluice-project/sluice/workload"
)

func (f *fake) Power() *power.Record { return f.power }

func (f *fake) SignProof(r *proof.Report, o proof.Origin) ([]byte, error) {
	var rows bytes.Buffer
	err := sheet.WriteCSV(&rows, r.Cells(o))
	return rows.Bytes(), err
}

// recorded is a cluster whose site in Berlin drew 2 kW from one instant to another, with a call to 1 kW.
func recorded(t *testing.T, from, until, called workload.Instant) (*fake, *operator) {
	f, _ := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.apply(`{kind: Site, name: berlin, zone: Europe/Berlin, power: {cap: 1MW}}`)
	var err error
	if f.power, err = power.Open(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.power.Close() })
	at := state.Place{Site: "berlin"}
	call := proof.Subject{Place: at, Kind: proof.Called, Document: config.Key{Kind: config.KindOverride, Name: "low"}}
	f.power.Applied(1, []proof.Entry{{Index: 1,
		Spans: []state.Span{{Place: at, From: from, Millis: int64(until - from), Low: 2000, High: 2000, WattMillis: 2000 * int64(until-from)}},
		Edges: []proof.Edge{{Subject: call, Terms: proof.Terms{Watts: 1000}, At: called, Index: 1, Zone: "Europe/Berlin"}, {Subject: call, At: called + 10*60_000, Ends: true}}}})
	return f, NewOperator(f.core(), nil).(*operator)
}

func TestQuartersOfTheLongestDay(t *testing.T) {
	utc := func(day, hour int) workload.Instant {
		return workload.InstantOf(time.Date(2025, 10, day, hour, 0, 0, 0, time.UTC))
	}
	_, op := recorded(t, utc(25, 0), utc(28, 0), utc(26, 1))
	m, err := op.GetQuarters(t.Context(), &sluicev1.GetQuartersRequest{From: "2025-10-26"})
	if err != nil || len(m.Quarters) != 100 {
		t.Fatalf("%d quarters, %v", len(m.GetQuarters()), err)
	}
	var got []string
	for _, i := range []int{0, 8, 12, 13} {
		got = append(got, fmt.Sprint(m.Quarters[i].Local, " ", m.Quarters[i].Wh, m.Quarters[i].BoundW))
	}
	if want := []string{"2025-10-26T00:00:00+02:00 500 -1", "2025-10-26T02:00:00+02:00 500 -1", "2025-10-26T02:00:00+01:00 500 1000", "2025-10-26T02:15:00+01:00 500 -1"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	for day, want := range map[string]int{"2025-10-25": 0, "2025-10-26": 1, "2025-10-27": 0} {
		if m, err := op.ListCalls(t.Context(), &sluicev1.ListCallsRequest{From: day}); err != nil || len(m.Calls) != want {
			t.Errorf("calls of %s: %v, %v", day, m, err)
		}
	}
	if p, err := op.GetProof(t.Context(), &sluicev1.GetProofRequest{Id: "low"}); err != nil || p.Verdict != "not kept: never within the bound" || !strings.Contains(string(p.Data), "\nbaseline_w,2000\n") {
		t.Errorf("%v, %v", p, err)
	}
	kind := func(_ any, err error) workload.Kind { return kindOf(err) }
	if kinds := []workload.Kind{kind(op.GetProof(t.Context(), &sluicev1.GetProofRequest{Id: "high"})), kind(op.GetProof(t.Context(), &sluicev1.GetProofRequest{Id: "low", Minutes: 7})),
		kind(op.GetQuarters(t.Context(), &sluicev1.GetQuartersRequest{Site: "bern"})), kind(op.GetQuarters(t.Context(), &sluicev1.GetQuartersRequest{Hall: "air"})),
	}; !slices.Equal(kinds, []workload.Kind{workload.NotFound, workload.Invalid, workload.NotFound, workload.NotFound}) {
		t.Errorf("bad questions: %v", kinds)
	}
}

func TestTheLastDayOutlastsARestart(t *testing.T) {
	from := start - start%metering.SpanMillis - workload.HourMillis
	_, op := recorded(t, from, from+15*60_000, from+5*60_000)
	if err := op.core.Draws.Load(t.Context(), start); err != nil {
		t.Fatal(err)
	}
	_, read := op.core.Draws.Since(from)
	if p := read(metering.Place{Site: "berlin"}); !slices.Equal(p.Spans, []metering.Reading{{Watts: 2000, CapW: -1}, {Watts: 2000, CapW: 1000}, {Watts: 2000, CapW: 1000}, {Watts: -1, CapW: -1}}) || p.OverSince != 0 {
		t.Errorf("%v", p)
	}
}

func TestLooksTellMiningApart(t *testing.T) {
	f, _ := working(t)
	looks := f.core().Draws.GridSamples(f.View(), f.now)
	if len(looks) == 0 || looks[0].Site != "hall-1" || looks[0].Watts != 8*291 || looks[0].Mining == 0 || looks[0].Mining%291 != 0 || looks[0].Pooled != looks[0].Mining {
		t.Errorf("%+v", looks)
	}
}
