package past

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/report/uptime"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnEntryThatIsStoredAgainGrowsAndKeepsItsPeak(t *testing.T) {
	s := open(t)
	hot := func(span uptime.Span, text string, peak int64) uptime.Entry {
		return uptime.Entry{Span: span, Kind: uptime.EntryIncident, Key: "hot", Node: "n1", Text: text, Count: 1, PeakMilliC: peak}
	}
	expect.NoError(t, s.AddEntries(t.Context(),
		[]uptime.Entry{hot(minutes(1, 2), "first", 95_000), hot(minutes(1, 4), "newest", 90_000), hot(minutes(0, 3), "late", 0)}))
	entries, err := s.Entries(t.Context(), Machine{Node: "n1", Device: "n1/0"}, minutes(0, 60), 10)
	expect.NoError(t, err)
	expect.Equal(t, "entries", entries, []uptime.Entry{hot(minutes(0, 4), "newest", 95_000)})
	for key, want := range map[string]int64{"hot": 95_000, "other": 0} {
		got, err := s.Peak(t.Context(), "n1", key)
		expect.NoError(t, err)
		expect.Equal(t, "peak of "+key, got, want)
	}
}

func TestAGapMustOverlapTheSpanAndLastLongEnough(t *testing.T) {
	s := open(t)
	lasting := func(minute int, length time.Duration) uptime.Span {
		from := minutes(minute, minute).From
		return uptime.Span{From: from, Until: from.Add(length)}
	}
	shortest := lasting(10, uptime.MinGap)
	for n, span := range []uptime.Span{shortest, lasting(20, uptime.MinGap-time.Millisecond), minutes(60, 70)} {
		expect.NoError(t, s.AddEntries(t.Context(), []uptime.Entry{{Span: span, Kind: uptime.EntryGap, Key: fmt.Sprint(n), Node: "n1"}}))
	}
	for node, want := range map[workload.NodeID][]uptime.Span{"n1": {shortest}, "n2": nil} {
		got, err := s.Gaps(t.Context(), node, minutes(0, 60))
		expect.NoError(t, err)
		expect.Equal(t, "gaps of "+string(node), fmt.Sprint(got), fmt.Sprint(want))
	}
}
