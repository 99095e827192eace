package proof

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestTimeThatTwoLeadersRecordedCountsOnce(t *testing.T) {
	periods := Periods(5, 10, 100, 12)
	Fill(periods, slices.Values([]state.Span{{From: 5, Millis: 3}, {From: 6, Millis: 2, High: 9}, {From: 6, Millis: 4}}), nil)
	expect.Equal(t, "periods", periods, []Period{{From: 5, Until: 10, Known: 5, Sources: 1 << state.FromDevices}})
}
