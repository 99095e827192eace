package invoice

import (
	"math/big"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/workload"
)

var books = &sluicev1.Books{Rows: []*sluicev1.BooksRow{
	{Keys: map[string]string{"day": "1970-01-01", "hour": "1970-01-01T23:00:00Z"}, Wh: 2000, Energy: 10, PeakCharges: 1},
	{Keys: map[string]string{"day": "1970-01-02", "hour": "1970-01-02T00:00:00Z"}, Wh: 4000, Energy: 20},
}}

func TestTotal(t *testing.T) {
	got := CompareTotal(books, 33, 5700)
	if sum := got.Total; len(got.Rows) != 0 || sum.MeteredWh != 6000 || sum.BookedAmount != 31 || sum.InvoicedAmount != 33 || OffBy(sum) != "-5.00" {
		t.Errorf("%v, off by %s", got, OffBy(sum))
	}
}

// Meters add up, and are compared with the hours that they cover.
func TestReadings(t *testing.T) {
	reading := func(fromMinute, minutes workload.Instant, wattHours int64) tabular.Reading {
		from := 23*workload.HourMillis + fromMinute*60_000
		return tabular.Reading{From: from, To: from + minutes*60_000, WattHours: big.NewRat(wattHours, 1)}
	}
	type result struct {
		invoiced, metered int64
		left              Skipped
	}
	for name, c := range map[string]struct {
		meters [][]tabular.Reading
		want   result
	}{
		"two meters":     {[][]tabular.Reading{{reading(0, 30, 601), reading(30, 30, 601)}, {reading(0, 60, 866)}}, result{2068, 2000, Skipped{Hours: 1}}},
		"another day":    {[][]tabular.Reading{{reading(0, 60, 1), reading(60, 60, 2), reading(600, 60, 4)}}, result{3, 6000, Skipped{Readings: 1}}},
		"a long reading": {[][]tabular.Reading{{reading(0, 30, 1), reading(30, 90, 2)}}, result{3, 6000, Skipped{}}},
	} {
		var meters []tabular.Meter
		for _, readings := range c.meters {
			meters = append(meters, tabular.Meter{Readings: readings})
		}
		out, left, err := CompareReadings(books, 0, meters)
		if got := (result{out.GetTotal().GetInvoicedWh(), out.GetTotal().GetMeteredWh(), left}); err != nil || got != c.want {
			t.Errorf("%s: got %+v and error %v, want %+v", name, got, err, c.want)
		}
	}
}
