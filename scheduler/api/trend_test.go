package api

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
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
