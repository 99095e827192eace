package api

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/scheduler/store/books/past"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMemberSeesOnlyItsOwnTrends(t *testing.T) {
	n := newNeighbours(t)
	var own struct{ ID string }
	if err := json.Unmarshal([]byte(n.want(200, "rita", "POST", "jobs", redJob)), &own); err != nil {
		t.Fatal(err)
	}
	n.want(200, "rita", "GET", "trend?job="+own.ID, "")
	n.want(404, "bob", "GET", "trend?job="+own.ID, "")
	n.want(403, "rita", "GET", "trend?device=n01/0", "")
	n.want(403, "rita", "GET", "trend?node=n01", "")
	n.want(400, "rita", "GET", "trend?device=n01/0&job="+own.ID, "")
}

func TestAPointHasTheKnownFiguresOfItsSubject(t *testing.T) {
	r := uptime.Reading{Observed: 7, Means: uptime.Values{1, uptime.Unknown, 3, 4}, Peak: 5, Revenue: 8, Energy: 9}
	for req, want := range map[*sluicev1.GetTrendRequest]*sluicev1.TrendPoint{
		{Service: "chat"}: {Load: new(1.0), Ready: new(3.0), Wanted: new(4.0)},
		{Job: "1"}:        {HashesPerSecond: new(1.0), Celsius: new(3.0), Watts: new(4.0), PeakCelsius: new(5.0)},
		{Node: "n01"}: {HashesPerSecond: new(1.0), Celsius: new(3.0), Watts: new(4.0), PeakCelsius: new(5.0),
			RevenueMicro: new(int64(8)), EnergyMicro: new(int64(9))},
	} {
		want.AtMs = 6
		want.ObservedMs = 7
		wantMessage(t, req.String(), trendPoint(6, r, req), want)
	}
}

func TestANodesTrendHasItsPointsItsGapsAndOnRequestItsEvents(t *testing.T) {
	f, op, pass := recording(t)
	pass(6)
	f.advance(time.Hour) // No server records meanwhile.
	pass(11)
	ann := as(t, "ann", identity.Admin)
	for req, want := range map[*sluicev1.GetTrendRequest]string{
		{Node: "n01"}: "", {Node: "n01", WithEvents: true}: "No data",
	} {
		m, err := op.GetTrend(ann, req)
		expect.NoError(t, err)
		got := ""
		for _, e := range m.GetEvents() {
			if e.GetKind() == string(uptime.EntryGap) && !e.GetOpen() {
				got += e.GetTitle()
			}
		}
		expect.Equal(t, req.String()+": some points, gaps, and the events of gaps", []any{len(m.GetPoints()) > 0, len(m.GetGaps()), got}, []any{true, 1, want})
	}
	for _, req := range []*sluicev1.GetTrendRequest{{Device: "n01/99"}, {Node: "none"}, {Service: "none"}} {
		_, err := op.GetTrend(ann, req)
		expect.Equal(t, req.String(), kindOf(err), workload.NotFound)
	}
}

func TestACustomerSeesOneDayOfItsMachineAndNoEventsOrGaps(t *testing.T) {
	f, op, pass := recording(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.setUsers("acme.1")
	f.apply(`{kind: Tenant, name: acme, machines: [{macs: ["02:00:00:00:00:00"]}]}`)
	store, err := past.In(t.Context(), f.power)
	expect.NoError(t, err)
	runForAWhile := func() {
		from, batch := f.now, uptime.Batch{}
		pass(11)
		batch.Observe(uptime.OfDevice("hall/0"), uptime.Span{From: from, Until: f.now}, uptime.Values{1})
		expect.NoError(t, store.AddSeries(t.Context(), batch))
	}
	runForAWhile()
	early := f.now
	f.advance(30 * time.Hour)
	runForAWhile()
	customer := identity.WithCaller(t.Context(), identity.Caller{Name: "cleo", Tenants: []workload.TenantName{"acme"}})
	for name, c := range map[string]struct {
		who   context.Context
		until workload.Instant
		want  []bool
	}{
		"the host":                  {as(t, "ann", identity.Admin), 0, []bool{true, true, true, true}},
		"the customer":              {customer, 0, []bool{false, true, false, false}},
		"the customer, in the past": {customer, early, []bool{false, false, false, false}},
	} {
		m, err := op.GetTrend(c.who, &sluicev1.GetTrendRequest{Device: "hall/0", FromMs: int64(start), UntilMs: int64(c.until), WithEvents: true})
		expect.NoError(t, err)
		isEarly := func(p *sluicev1.TrendPoint) bool { return p.GetAtMs() <= int64(early) }
		got := []bool{slices.ContainsFunc(m.GetPoints(), isEarly), len(m.GetPoints()) > 0, len(m.GetEvents()) > 0, len(m.GetGaps()) > 0}
		expect.Equal(t, name+": early points, any points, events and gaps", got, c.want)
	}
}

func TestATimelineMarksWhatLastsAndSaysIfItIsCut(t *testing.T) {
	f, _, _ := recording(t)
	store, err := past.In(t.Context(), f.power)
	expect.NoError(t, err)
	end := start.Add(time.Hour)
	q := pastQuery{store: store, span: uptime.Span{From: start, Until: end}, openAt: end}
	timeline := func(gaps ...uptime.Span) *sluicev1.Trend {
		m := &sluicev1.Trend{}
		expect.NoError(t, addTimeline(t.Context(), m, q, past.Machine{Node: "n01"}, gaps))
		return m
	}
	add := func(kind uptime.EntryKind, title string, until workload.Instant) {
		entry := uptime.Entry{Span: uptime.Span{From: start + 1, Until: until}, Kind: kind, Key: title, Title: title, Node: "n01", Count: 1}
		expect.NoError(t, store.AddEntries(t.Context(), []uptime.Entry{entry}))
	}
	add(uptime.EntryIncident, "lasts", end)
	add(uptime.EntryIncident, "ended", end-1)
	add("order", "order", end)
	open := map[string]bool{}
	for _, e := range timeline(uptime.Span{From: start, Until: end}).GetEvents() {
		open[e.GetTitle()] = e.GetOpen()
	}
	expect.Equal(t, "open", open, map[string]bool{"lasts": true, "ended": false, "order": false, "No data": true})
	for lines, want := range map[int]bool{maxTrendEvents: false, maxTrendEvents + 1: true} {
		m := timeline(make([]uptime.Span, lines-3)...)
		expect.Equal(t, fmt.Sprint("events and more of ", lines), []any{len(m.GetEvents()), m.GetMoreEvents()}, []any{maxTrendEvents, want})
	}
}

func TestAPlaceHasAGapOnlyWhereEveryServerWithPointsHasOne(t *testing.T) {
	gap := func(from, until int64) []*sluicev1.TrendGap {
		return []*sluicev1.TrendGap{{FromMs: from * workload.HourMillis, UntilMs: until * workload.HourMillis}}
	}
	points := []*sluicev1.PlacePoint{{}}
	got := mergeTrends([]*sluicev1.PlaceTrend{{Points: points, Gaps: gap(1, 5)}, {Points: points, Gaps: gap(3, 9)}, {}})
	wantMessage(t, "gaps", &sluicev1.PlaceTrend{Gaps: got.GetGaps()}, &sluicev1.PlaceTrend{Gaps: gap(3, 5)})
}
