package invoice

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/tabular"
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

// A reading of power counts for its interval, and for an hour at most.
func TestReadingsOfPower(t *testing.T) {
	const hour = workload.HourMillis
	in := Readings{Meters: []tabular.Meter{{Series: tabular.Series{Column: "Load (kW)", Points: []tabular.Point{
		{At: 23 * hour, Value: "1"}, {At: 23*hour + hour/2, Value: "3.5"}, {At: 24 * hour, Value: "4"}, {At: 30 * hour, Value: "9"},
	}}}}}
	got, left, err := CompareReadings(books, 0, in)
	if err != nil || left != (Skipped{Readings: 1}) || got.Rows[0].InvoicedWh != 2250 || got.Rows[1].InvoicedWh != 4000 || got.Total.InvoicedWh != 6250 {
		t.Errorf("%v, %v left, %v", got, left, err)
	}
	in.Meters[0].Column = "Load"
	if _, _, err := CompareReadings(books, 0, in); workload.KindOf(err) != workload.Invalid {
		t.Errorf("readings without a unit: %v", err)
	}
}

// Meters add up, and are compared with the hours that they cover.
func TestSeveralMeters(t *testing.T) {
	const hour = workload.HourMillis
	meter := func(value string) tabular.Meter {
		return tabular.Meter{Unit: "kWh", Series: tabular.Series{Points: []tabular.Point{{At: 23 * hour, Value: value}, {At: 23*hour + hour/2, Value: value}}}}
	}
	got, left, err := CompareReadings(books, 0, Readings{Meters: []tabular.Meter{meter("0.601"), meter("0.433")}})
	if err != nil || left != (Skipped{Hours: 1}) || got.Total.InvoicedWh != 2068 || got.Total.MeteredWh != 2000 {
		t.Errorf("%v, %v left, %v", got, left, err)
	}
}
