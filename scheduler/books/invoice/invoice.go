// Package invoice compares a supplier's invoice for electricity with the books of a site, as the
// API answers with them. Amounts of money are in micro-units.
package invoice

import (
	"cmp"
	"fmt"
	"math/big"
	"strings"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/tabular"
	"github.com/sluice-project/sluice/workload"
)

// Readings come from the supplier's meters, whose energy adds up.
type Readings struct {
	Meters []tabular.Meter
	File   string // File names the readings in errors.
	Unit   string // Unit is Wh, kWh, MWh, kW or MW. If it is empty, the file's unit applies.
}

// CompareTotal compares the invoice's money and energy with the whole period of the books.
func CompareTotal(m *sluicev1.Books, amount, wattHours int64) *sluicev1.InvoiceComparison {
	out, _ := newComparison(m, amount)
	out.Total.InvoicedWh, out.Rows = wattHours, nil
	return out
}

// Skipped counts what a comparison skipped: readings for hours that the books lack, and booked hours
// without a reading.
type Skipped struct{ Readings, Hours int }

// CompareReadings compares day by day. The books must be grouped by day and hour. It returns an
// Invalid error for bad readings.
func CompareReadings(m *sluicev1.Books, amount int64, in Readings) (out *sluicev1.InvoiceComparison, left Skipped, err error) {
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
	for _, meter := range in.Meters {
		n, err := in.add(meter, hours, sums)
		if err != nil {
			return nil, left, err
		}
		left.Readings, fine = left.Readings+n, fine && hourly(meter.Points)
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

// hourly reports whether the readings are hourly or finer.
func hourly(points []tabular.Point) bool {
	for i := 1; i < len(points); i++ {
		if points[i].At-points[i-1].At <= workload.HourMillis {
			return true
		}
	}
	return false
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
func (in Readings) add(meter tabular.Meter, hours map[int64]*hour, sums map[*sluicev1.InvoiceRow]*big.Rat) (left int, err error) {
	size, power, err := in.size(meter)
	if err != nil {
		return 0, err
	}
	span := int64(workload.HourMillis)
	for i, p := range meter.Points {
		if i+1 < len(meter.Points) {
			span = min(int64(meter.Points[i+1].At-p.At), workload.HourMillis)
		}
		v, ok := new(big.Rat).SetString(p.Value)
		if !ok {
			return 0, workload.Errorf(workload.Invalid, "%s: %q is no number", in.File, p.Value)
		}
		h := hours[int64(p.At-p.At%workload.HourMillis)]
		if h == nil {
			left++
			continue
		}
		v.Mul(v, size)
		if power {
			v.Mul(v, big.NewRat(span, workload.HourMillis))
		}
		h.read = true
		if sums[h.day] == nil {
			sums[h.day] = new(big.Rat)
		}
		sums[h.day].Add(sums[h.day], v)
	}
	return left, nil
}

var readingUnits = []struct {
	name  string
	size  int64
	power bool
}{{"MWh", 1_000_000, false}, {"kWh", 1000, false}, {"Wh", 1, false}, {"MW", 1_000_000, true}, {"kW", 1000, true}}

// size returns the watt-hours or watts in one unit of a reading, and whether it is a power.
func (in Readings) size(meter tabular.Meter) (*big.Rat, bool, error) {
	text := cmp.Or(in.Unit, meter.Column+" "+meter.Unit)
	for _, u := range readingUnits {
		if (in.Unit != "" && strings.EqualFold(in.Unit, u.name)) || (in.Unit == "" && strings.Contains(strings.ToLower(text), strings.ToLower(u.name))) {
			return big.NewRat(u.size, 1), u.power, nil
		}
	}
	return nil, false, workload.Errorf(workload.Invalid, "which unit do the readings in %q have?", meter.Column).Hint("--unit kWh, or one of Wh, MWh, kW, MW")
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
