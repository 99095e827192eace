package books

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

func TestSinceHidesAnEarlierTenant(t *testing.T) {
	t.Parallel()
	b, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	first := workload.InstantOf(midnight(20261101))
	hour := func(n int) workload.Instant { return first + workload.Instant(n)*workload.HourMillis }
	sheet := &ledger.Sheet{At: hour(240)}
	for n := range 240 { // Job n+1 runs in hour n.
		sheet.Add(ledger.Key{Hour: hour(n), Day: 20261101 + n/24, Job: workload.JobID(n + 1), Dimensions: ledger.Dimensions{Use: workload.Training, Tenant: "red"}}, ledger.Sum{Millis: 1})
	}
	b.Applied(1, sheet)
	for name, c := range map[string]struct {
		q    Question
		want int64
	}{
		"in all":       {Question{From: 20261101, To: 20261130}, 140},
		"by hour":      {Question{From: 20261101, To: 20261130, By: []Key{"hour"}}, 140},
		"by job":       {Question{From: 20261101, To: 20261130, By: []Key{"job"}}, 140},
		"as known":     {Question{From: 20261101, To: 20261130, Known: true}, 140},
		"that day":     {Question{From: 20261105, To: 20261105}, 20},
		"before":       {Question{From: 20261101, To: 20261104}, 0},
		"later":        {Question{From: 20261109, To: 20261130}, 48},
		"until soon":   {Question{From: 20261101, To: 20261130, Until: hour(103)}, 3},
		"until a week": {Question{From: 20261101, To: 20261130, Until: hour(230)}, 130},
	} {
		c.q.Since = Since{Hour: hour(100), Job: 101}
		rows, err := b.Query(t.Context(), c.q)
		var got int64
		for _, r := range rows {
			got += r.DeviceMillis
		}
		if err != nil || got != c.want {
			t.Errorf("%s: got %d hours, %v; want %d", name, got, err, c.want)
		}
	}
}
