package trends

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestABookmarkInThePastTakesAnEvenShareOfItsInterval(t *testing.T) {
	const at, now = 125, 200
	for name, c := range map[string]struct {
		intervals []ledger.Interval
		want      bookmark
	}{
		"no interval":       {nil, bookmark{at: at, from: at}},
		"it begins then":    {[]ledger.Interval{{From: at, To: at, Revenue: 80}}, bookmark{at: at, from: at}},
		"an open interval":  {[]ledger.Interval{{From: 100, Revenue: 80, Energy: 40}}, bookmark{at: at, from: 100, revenue: 20, energy: 10}},
		"a closed interval": {[]ledger.Interval{{From: 100, To: 150, Revenue: 80, Energy: 40}}, bookmark{at: at, from: 100, revenue: 40, energy: 20}},
	} {
		expect.Equal(t, name, bookmarkAt(c.intervals, at, now), c.want)
	}
}

func TestOnlyWhatLiesBeyondTheBookmarkIsCredited(t *testing.T) {
	mark := bookmark{at: 125, from: 100, revenue: 20, energy: 10}
	open := ledger.Interval{From: 150, Revenue: 7, Energy: 3}
	for name, c := range map[string]struct {
		first ledger.Interval
		want  string
	}{
		"its interval went on":  {ledger.Interval{From: 100, To: 150, Revenue: 50, Energy: 15}, "125-150: 30, 5"},
		"it ended in hindsight": {ledger.Interval{From: 100, To: 110, Revenue: 8, Energy: 4}, "125-126: -12, -6"},
		"a later interval":      {ledger.Interval{From: 130, To: 150, Revenue: 50, Energy: 15}, "130-150: 50, 15"},
	} {
		var got []string
		next := mark.advance([]ledger.Interval{c.first, open}, 200, func(span uptime.Span, revenue, energy workload.Money) {
			got = append(got, fmt.Sprintf("%d-%d: %d, %d", span.From, span.Until, revenue, energy))
		})
		expect.Equal(t, name, got, []string{c.want, "150-200: 7, 3"})
		expect.Equal(t, name+": bookmark", next, bookmark{at: 200, from: open.From, revenue: open.Revenue, energy: open.Energy})
	}
}

func TestEarningsWaitForTheReportOfANodeThatWasUnseen(t *testing.T) {
	for returned, want := range map[workload.Instant]bool{0: true, noon.Add(-reportWait) + 1: true, noon.Add(-reportWait): false} {
		expect.Equal(t, fmt.Sprint("a gap until ", returned), awaitsReport(&state.Device{Gaps: []state.Gap{{From: 1, To: returned}}}, noon), want)
	}
}
