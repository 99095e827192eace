package uptime

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestRepeatsFoldUntilAnHourPasses(t *testing.T) {
	at := func(minute workload.Instant, title string, peak int64) Entry {
		return Entry{Span: Span{minute * 60_000, minute * 60_000}, Title: title, Text: fmt.Sprint("minute ", int64(minute)), Count: 1, PeakMilliC: peak}
	}
	var got []string
	for _, e := range Fold([]Entry{at(0, "crash", 0), at(1, "hot", 91_000), at(2, "crash", 0), at(3, "hot", 86_000), at(63, "crash", 0)}) {
		got = append(got, fmt.Sprintf("%d %s, %s", e.Count, e.Title, e.Text))
	}
	expect.Equal(t, "lines", got, []string{"1 crash, minute 63", "2 hot, minute 1", "2 crash, minute 2"})
}

func TestWhichEntriesShareALine(t *testing.T) {
	const hourLater = 10 + workload.HourMillis
	first := Entry{Span: Span{0, 10}, Kind: EntryIncident, Key: "a", Devices: []workload.DeviceID{"n/0", "n/1"}, Count: 1, PeakMilliC: 80_000}
	for name, tc := range map[string]struct {
		edit   func(*Entry)
		counts []int64
	}{
		"a repeat after an hour": {func(*Entry) {}, []int64{2}},
		"a later one":            {func(e *Entry) { e.From++ }, []int64{1, 1}},
		"the same incident":      {func(e *Entry) { e.Key = "a" }, []int64{1}},
		"another kind":           {func(e *Entry) { e.Kind = EntryCrash }, []int64{1, 1}},
		"other devices":          {func(e *Entry) { e.Devices = []workload.DeviceID{"n/0", "n/2"} }, []int64{1, 1}},
	} {
		second := first
		second.Span = Span{hourLater, hourLater + 5}
		second.Key = "b"
		tc.edit(&second)
		var counts []int64
		for _, line := range Fold([]Entry{second, first}) {
			counts = append(counts, line.Count)
		}
		expect.Equal(t, name, counts, tc.counts)
	}
}

func TestALineHasTheSpanAndThePeakOfItsRepeats(t *testing.T) {
	on := func(device workload.DeviceID, from workload.Instant, key string, peak int64) Entry {
		return Entry{Span: Span{from, from + 1}, Key: key, Devices: []workload.DeviceID{device}, Count: 1, PeakMilliC: peak}
	}
	entries := []Entry{on("n/0", 4, "b", 90_000), on("n/1", 2, "x", 0), on("n/0", 0, "a", 80_000)}
	given := slices.Clone(entries)
	want := Entry{Span: Span{0, 5}, Key: "b", Devices: []workload.DeviceID{"n/0"}, Count: 2, PeakMilliC: 90_000}
	expect.Equal(t, "lines", Fold(entries), []Entry{given[1], want})
	expect.Equal(t, "the caller's entries", entries, given)
	gap := Entry{Kind: EntryGap}
	expect.Equal(t, "gaps", Fold([]Entry{gap, gap}), []Entry{gap, gap})
}

func TestAGapLastsAtLeastAMinute(t *testing.T) {
	const minute = 60_000
	observed := []Span{{2 * minute, 5 * minute}, {3 * minute, 4 * minute}, {6*minute - 1, 7 * minute}, {8 * minute, 9 * minute}}
	expect.Equal(t, "gaps", Gaps(observed), []Span{{7 * minute, 8 * minute}})
	shared := SharedGaps([]Span{{0, 2 * minute}, {5 * minute, 7 * minute}}, []Span{{minute, 6*minute - 1}})
	expect.Equal(t, "shared gaps", shared, []Span{{minute, 2 * minute}})
}

func TestAUnionJoinsSpansThatTouch(t *testing.T) {
	expect.Equal(t, "the union", Union([]Span{{7, 8}, {4, 6}, {0, 4}, {1, 2}}), []Span{{0, 6}, {7, 8}})
}
