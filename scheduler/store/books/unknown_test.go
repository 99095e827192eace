package books

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

func TestUnknownTimeShrinksByLateReports(t *testing.T) {
	b, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	const november, december = workload.Instant(1_793_491_200_000), workload.Instant(1_796_083_200_000)
	row := func(hour workload.Instant, day, fix int) ledger.Key {
		return ledger.Key{Hour: hour, Day: day, Dimensions: ledger.Dimensions{Site: "north", Use: workload.Unknown, Fix: fix}}
	}
	sheet := &ledger.Sheet{At: december + workload.HourMillis}
	sheet.Add(row(november, 20261101, 0), ledger.Sum{Millis: 900})
	sheet.Add(row(november, 20261101, ledger.InMonth), ledger.Sum{Millis: -100})
	sheet.Add(row(december, 20261201, 202611), ledger.Sum{Millis: -300})
	sheet.Add(row(december, 20261201, 0), ledger.Sum{Millis: 50})
	b.Applied(1, sheet)
	for _, c := range []struct {
		q    Question
		want int64
	}{
		{Question{From: 20261101, To: 20261130, Where: map[Key]string{"use": "training"}}, 800},
		{Question{From: 20261101, To: 20261130, Known: true}, 500},
		{Question{From: 20261201, To: 20261231}, 50},
		{Question{From: 20261101, To: 20261130, Where: map[Key]string{"site": "south"}}, 0},
		{Question{From: 20261101, To: 20261130, Where: map[Key]string{"tenant": "research"}}, 0},
	} {
		if got, err := b.UnknownMillis(t.Context(), c.q); err != nil || got != c.want {
			t.Errorf("%+v: got %d ms and error %v, want %d", c.q, got, err, c.want)
		}
	}
}
