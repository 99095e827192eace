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
	"github.com/sluice-project/sluice/scheduler/feed"
	"github.com/sluice-project/sluice/workload"
)

// Readings come from the supplier's meter, by the hour or finer.
type Readings struct {
	Series feed.Series
	File   string // names them in errors
	Unit   string // Wh, kWh, MWh, kW or MW; empty: the name of their column tells
}

// CompareTotal compares the invoice's money and energy with the whole period of the books.
func CompareTotal(m *sluicev1.Books, amount, wattHours int64) *sluicev1.InvoiceComparison {
	out, _ := booked(m, amount)
	out.Total.InvoicedWh, out.Rows = wattHours, nil
	return out
}

// CompareReadings compares day by day, with books by day and hour. left counts the readings of
// hours that the books do not have. The error is of the kind Invalid where the readings are wrong.
func CompareReadings(m *sluicev1.Books, amount int64, in Readings) (out *sluicev1.InvoiceComparison, left int, err error) {
	out, days := booked(m, amount)
	dayOf := map[int64]*sluicev1.InvoiceRow{} // by the hour
	for _, r := range m.GetRows() {
		if hour := r.GetKeys()["hour"]; hour != "" {
			at, err := hourOfText(hour)
			if err != nil {
				return nil, 0, err
			}
			dayOf[at] = days[r.GetKeys()["day"]]
		}
	}
	sums, left, err := in.byDay(dayOf)
	if err != nil {
		return nil, 0, err
	}
	for row, sum := range sums { // each has its own: order does not matter
		whole := new(big.Int).Quo(new(big.Int).Add(new(big.Int).Mul(sum.Num(), big.NewInt(2)), sum.Denom()), new(big.Int).Mul(sum.Denom(), big.NewInt(2)))
		row.InvoicedWh = whole.Int64()
		out.Total.InvoicedWh += row.InvoicedWh
	}
	return out, left, nil
}

// booked fills in the side of the books, and returns its rows by their day too.
func booked(m *sluicev1.Books, amount int64) (*sluicev1.InvoiceComparison, map[string]*sluicev1.InvoiceRow) {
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

// byDay adds readings up in watt-hours. left are those of hours that the books do not have.
func (in Readings) byDay(dayOf map[int64]*sluicev1.InvoiceRow) (sums map[*sluicev1.InvoiceRow]*big.Rat, left int, err error) {
	size, power, err := in.size()
	if err != nil {
		return nil, 0, err
	}
	sums = map[*sluicev1.InvoiceRow]*big.Rat{}
	span := int64(workload.HourMillis)
	for i, p := range in.Series.Points {
		if i+1 < len(in.Series.Points) {
			span = min(int64(in.Series.Points[i+1].At-p.At), workload.HourMillis)
		}
		v, ok := new(big.Rat).SetString(p.Value)
		if !ok {
			return nil, 0, workload.Errorf(workload.Invalid, "%s: %q is no number", in.File, p.Value)
		}
		row := dayOf[int64(p.At-p.At%workload.HourMillis)]
		if row == nil {
			left++
			continue
		}
		if v.Mul(v, size); power {
			v.Mul(v, big.NewRat(span, workload.HourMillis))
		}
		if sums[row] == nil {
			sums[row] = new(big.Rat)
		}
		sums[row].Add(sums[row], v)
	}
	return sums, left, nil
}

var readingUnits = []struct {
	name  string
	size  int64
	power bool
}{{"MWh", 1_000_000, false}, {"kWh", 1000, false}, {"Wh", 1, false}, {"MW", 1_000_000, true}, {"kW", 1000, true}}

// size is how many watt-hours, or watts, a reading of 1 is.
func (in Readings) size() (*big.Rat, bool, error) {
	text := cmp.Or(in.Unit, in.Series.Column)
	for _, u := range readingUnits {
		if in.Unit != "" && strings.EqualFold(in.Unit, u.name) || in.Unit == "" && strings.Contains(strings.ToLower(text), strings.ToLower(u.name)) {
			return big.NewRat(u.size, 1), u.power, nil
		}
	}
	return nil, false, workload.Errorf(workload.Invalid, "what do the readings in %q count?", in.Series.Column).Hint("--unit kWh, or one of Wh, MWh, kW, MW")
}

// OffBy is by how much the invoice differs, in percent of what was metered.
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

// hourOfText reads an hour as the books write it.
func hourOfText(text string) (int64, error) {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, fmt.Errorf("the server's hour %q: %w", text, err)
	}
	return t.UnixMilli(), nil
}
