// Package invoice compares a supplier's invoice for electricity with the books of a site, as the
// API answers with them. Amounts of money are in micro-units.
package invoice

import (
	"fmt"
	"math/big"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/workload"
)

// CompareTotal compares the invoice's money and energy with the whole period of the books.
func CompareTotal(m *sluicev1.Books, amount, wattHours int64) *sluicev1.InvoiceComparison {
	out, _ := newComparison(m, amount)
	out.Total.InvoicedWh, out.Rows = wattHours, nil
	return out
}

// Skipped counts what a comparison skipped: readings for hours that the books lack, and booked hours
// without a reading.
type Skipped struct{ Readings, Hours int }

// CompareReadings compares the sum of the supplier's meters with the books, day by day. The books must be grouped
// by day and hour. A reading counts on the day on which it begins.
func CompareReadings(m *sluicev1.Books, amount int64, meters []tabular.Meter) (out *sluicev1.InvoiceComparison, left Skipped, err error) {
	out, days := newComparison(m, amount)
	hours := map[int64]*hour{}
	for _, r := range m.GetRows() {
		if text := r.GetKeys()["hour"]; text != "" {
			at, err := parseHour(text)
			if err != nil {
				return nil, left, err
			}
			hours[at] = &hour{booked: r, day: days[r.GetKeys()["day"]]}
		}
	}
	sums, fine := map[*sluicev1.InvoiceRow]*big.Rat{}, true
	for _, meter := range meters {
		left.Readings += add(meter, hours, sums)
		fine = fine && slices.ContainsFunc(meter.Readings, func(r tabular.Reading) bool { return r.To-r.From <= workload.HourMillis })
	}
	for row, sum := range sums { // The order does not matter.
		whole := new(big.Int).Quo(new(big.Int).Add(new(big.Int).Mul(sum.Num(), big.NewInt(2)), sum.Denom()), new(big.Int).Mul(sum.Denom(), big.NewInt(2)))
		row.InvoicedWh = whole.Int64()
		out.Total.InvoicedWh += row.InvoicedWh
	}
	for _, h := range hours { // The order does not matter for sums.
		if fine && !h.read { // Compare only the hours that both sides have.
			left.Hours++
			for _, row := range []*sluicev1.InvoiceRow{h.day, out.Total} {
				row.MeteredWh, row.EstimatedWh = row.MeteredWh-h.booked.GetWh(), row.EstimatedWh-h.booked.GetEstimatedWh()
			}
		}
	}
	return out, left, nil
}

// hour is one booked hour.
type hour struct {
	booked *sluicev1.BooksRow
	day    *sluicev1.InvoiceRow
	read   bool // read is true if some meter has a reading for the hour.
}

// newComparison fills in the booked side of a comparison, and also returns its rows by day.
func newComparison(m *sluicev1.Books, amount int64) (*sluicev1.InvoiceComparison, map[string]*sluicev1.InvoiceRow) {
	out := &sluicev1.InvoiceComparison{From: m.GetFrom(), To: m.GetTo(), Currency: m.GetCurrency(), Total: &sluicev1.InvoiceRow{InvoicedAmount: amount}}
	days := map[string]*sluicev1.InvoiceRow{}
	for _, r := range m.GetRows() {
		day := r.GetKeys()["day"]
		row := days[day]
		if row == nil {
			row = &sluicev1.InvoiceRow{Day: day}
			days[day], out.Rows = row, append(out.Rows, row)
		}
		for _, to := range []*sluicev1.InvoiceRow{row, out.Total} {
			to.MeteredWh += r.GetWh()
			to.EstimatedWh += r.GetEstimatedWh()
			to.BookedAmount += r.GetEnergy() + r.GetPeakCharges()
		}
	}
	return out, days
}

// add sums a meter's readings by day, in watt-hours. left counts the readings for hours that the books
// lack.
func add(meter tabular.Meter, hours map[int64]*hour, sums map[*sluicev1.InvoiceRow]*big.Rat) (left int) {
	for _, r := range meter.Readings {
		first := int64(r.From - r.From%workload.HourMillis)
		h := hours[first]
		if h == nil {
			left++
			continue
		}
		if sums[h.day] == nil {
			sums[h.day] = new(big.Rat)
		}
		sums[h.day].Add(sums[h.day], r.WattHours)
		for at := first; at < first+int64(r.To-r.From) && hours[at] != nil; at += workload.HourMillis {
			hours[at].read = true
		}
	}
	return left
}

// OffBy formats the invoice's deviation as a percentage of the metered energy.
func OffBy(r *sluicev1.InvoiceRow) string {
	if r.GetMeteredWh() <= 0 {
		return ""
	}
	diff := r.GetInvoicedWh() - r.GetMeteredWh()
	share := workload.MulDiv(max(diff, -diff), 100_000_000, r.GetMeteredWh(), workload.Down)
	if diff < 0 {
		share = -share
	}
	return workload.Decimal(share, 2)
}

// parseHour reads an hour as the books write it.
func parseHour(text string) (int64, error) {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, fmt.Errorf("the server's hour %q: %w", text, err)
	}
	return t.UnixMilli(), nil
}
