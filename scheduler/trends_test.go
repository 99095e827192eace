package scheduler

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/scheduler/store/books/past"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
)

func TestANewServerShowsWhatTheOthersSaw(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	first := g.start("s1")
	wait.Until(t, "s1 leads", first.leads)
	friday := part.Wall().Add(-72 * time.Hour)
	seen := uptime.Observation{Span: uptime.Span{From: friday, Until: friday + 1}, Idle: []uptime.Idle{{Device: "n1/0"}}}
	seen.Places.Add("north/-/-", uptime.Figures{Devices: 1})
	seen.Incidents = []uptime.Incident{{Span: seen.Span, Key: "not-heard/n1"}}
	store, err := past.In(t.Context(), first.record.Power())
	expect.NoError(t, err)
	expect.NoError(t, store.Add(t.Context(), seen))

	ctx := g.asAdmin(first, "ann")
	second := g.start("s2", first.GRPCAddr())
	own, err := past.In(t.Context(), second.record.Power())
	expect.NoError(t, err)
	wait.Until(t, "s2 has a copy of its own", func() bool {
		incidents, _ := own.Incidents(t.Context(), "", seen.Span, 1)
		return len(incidents) == 1
	})

	// Only s1 sees Saturday.
	seen.Span = uptime.Span{From: friday.Add(24 * time.Hour), Until: friday.Add(24*time.Hour) + 1}
	seen.Incidents[0].Span = seen.Span
	expect.NoError(t, store.Add(t.Context(), seen))
	op := sluicev1.NewOperatorClient(connectClient(g.t, second))
	req := &sluicev1.PastRequest{FromMs: int64(seen.From), UntilMs: int64(seen.Until)}
	wait.Until(t, "s2 shows the point, the cause and the incident", func() bool {
		trend, _ := op.GetPlaceTrend(ctx, req)
		dip, _ := op.ExplainDip(ctx, req)
		incidents, _ := op.ListPastIncidents(ctx, req)
		return len(trend.GetPoints()) == 1 && len(dip.GetCauses()) == 1 && len(incidents.GetIncidents()) == 1
	})
}
