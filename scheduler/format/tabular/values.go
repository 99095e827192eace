package tabular

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// columnUnit finds the unit of a column in its name, in another column, in the metadata or in the publisher's
// documentation.
func (t *Table) columnUnit(column int, preferredCurrency string) (Unit, error) {
	u, err := ParseUnit(t.Columns[column], preferredCurrency)
	if err != nil || u.quantity != "" {
		return u, err
	}
	currency := t.metadataValue("currency")
	if code := t.statedCurrency(column); code != "" {
		u, currency = Unit{currency: code, name: code}, code
	}
	for _, text := range []string{t.companionColumnValue(column, "unit"), t.metadataValue("unit"), publisherOf(t.Columns).unit(t.Columns[column])} {
		if strings.HasPrefix(text, "/") {
			if u.currency != "" {
				currency = u.currency
			}
			text = currency + text
		}
		if stated, err := ParseUnit(text, preferredCurrency); err != nil || stated.quantity != "" {
			return stated, err
		}
	}
	if u.currency == "" && currency != "" {
		if u, err = ParseUnit(currency, preferredCurrency); err == nil && u.currency == "" && preferredCurrency != "" && !strings.EqualFold(currency, preferredCurrency) {
			err = workload.Errorf(workload.Invalid, "its currency %.20q is not known", currency).Hint("correct it in the file to a code such as %s", preferredCurrency)
		}
		return u, err
	}
	return u, nil
}

// metadataValue returns the unit, currency or zone that a column states for all rows, or else the one stated
// outside the rows.
func (t *Table) metadataValue(kind string) string {
	for c, name := range t.Columns {
		if metadataKind(name) != kind {
			continue
		}
		if all := t.distinctValues(c); len(all) > 0 && !slices.ContainsFunc(all, func(v string) bool { return !strings.EqualFold(v, all[0]) }) {
			return all[0]
		}
	}
	return t.metadata[kind]
}

// fillPoints sets the points of a series, in the requested unit or else in the table's own.
func (t *Table) fillPoints(s *Series, rows []parsedRow, r Roles, opts Options, want Unit) error {
	stated, err := t.columnUnit(r.Value, want.currency)
	if err != nil {
		return workload.Errorf(workload.Invalid, "%s: column %q: %w", t.HeaderLocation(), s.Column, err)
	}
	if stated, err = t.applyCurrencySigns(stated, rows, r, want.currency); err != nil {
		return err
	}
	if stated, err = applySourceUnit(stated, opts, want); err != nil {
		return workload.Errorf(workload.Invalid, "%s: column %q: %w", t.HeaderLocation(), s.Column, err)
	}
	if err := t.checkUnit(s.Column, stated, opts, want); err != nil {
		return err
	}
	if stated.assumedSign != "" {
		t.AddNote("%q is read as %s", stated.assumedSign, stated.currency)
	}
	s.Unit, s.Currency, s.UnitKnown = stated.name, stated.currency, stated.quantity != ""
	target := want
	if opts.Unit != "" {
		s.Unit = opts.Unit
	} else if target, err = ParseUnit(stated.name, stated.currency); err != nil {
		return err
	}
	if s.Unit == "" && strings.Contains(strings.ToLower(s.Column), "difficulty") {
		s.Unit = "difficulty"
	}
	format, err := t.detectValueFormat(rows, r, opts)
	if err != nil {
		return err
	}
	convert := stated.converterTo(target)
	s.Points = make([]Point, 0, len(rows))
	for _, row := range rows {
		text := Cell(t.Rows[row.index], r.Value)
		digits, _ := SplitAmount(text)
		value, err := format.Normalize(digits)
		if err != nil || (len(digits) < len(text) && !isAmount(text)) {
			return t.RowError(row.index, fmt.Errorf("%q is not a number: leave the field empty where there is none", text))
		}
		p := Point{At: workload.Instant(row.at * 1000), Value: convert(value)}
		if n := len(s.Points); n > 0 && s.Points[n-1].At == p.At {
			if s.Points[n-1].Value != p.Value {
				err := workload.Errorf(workload.Invalid, "%s: times are not in ascending order at %s: this time has two values", t.RowLocation(row.index), strings.TrimSpace(Cell(t.Rows[row.index], r.Time)))
				return ask(err, question{
					inFeed: "one row for each time; which rows count is for where to say, and zone for local times: zone: Europe/Berlin",
					inFile: "keep one row for each time; if the clocks go back then, the times are in another zone",
				})
			}
			continue // The row repeats the one before.
		}
		s.Points = append(s.Points, p)
	}
	return nil
}

// applySourceUnit returns the unit that is configured for the source's numbers in opts.Counts, or stated if none
// is. It refuses a unit that contradicts stated, the table's unit, or want, the Feed's unit.
func applySourceUnit(stated Unit, opts Options, want Unit) (Unit, error) {
	if opts.Counts == "" {
		return stated, nil
	}
	text := opts.Counts
	// Here ct means cents of the feed's currency, whichever that is.
	if rest, cents := strings.CutPrefix(text, "ct/"); cents {
		text = "cent/" + rest
	}
	u, err := ParseUnit(text, want.currency)
	switch {
	case err != nil:
		return u, err
	case u.quantity == "" || u.quantity != want.quantity || u.currency != want.currency:
		return u, workload.Errorf(workload.Invalid, "the source's unit %q cannot be converted to the Feed's unit %q", opts.Counts, opts.Unit).Hint("use a compatible unit, such as cent/kWh for USD/kWh")
	case stated.quantity != "" && stated.Size.Cmp(u.Size) != 0:
		return u, ask(workload.Errorf(workload.Invalid, "the series states a unit other than %q", opts.Counts), question{key: "unit"})
	case stated.currency != "":
		u.currency = stated.currency // The caller compares it with the feed's currency.
	}
	return u, nil
}

// SingleValue returns a timeless series of one value, converted from the source's unit to the requested one.
func SingleValue(p Point, opts Options) (Series, error) {
	if opts.Counts != "" {
		want, _ := ParseUnit(opts.Unit, "")
		u, err := applySourceUnit(Unit{}, opts, want)
		if err != nil {
			return Series{}, err
		}
		if IsDecimal(p.Value) {
			p.Value = u.converterTo(want)(p.Value)
		}
	}
	return Series{Points: []Point{p}, Unit: opts.Unit, Currency: opts.Currency, Timeless: true}, nil
}

// applyCurrencySigns takes the currency from signs in the cells, and refuses signs that contradict the column.
func (t *Table) applyCurrencySigns(u Unit, rows []parsedRow, r Roles, preferredCurrency string) (Unit, error) {
	for _, row := range rows {
		text := Cell(t.Rows[row.index], r.Value)
		_, sign := SplitAmount(text)
		if sign == "" || !isAmount(text) { // A cell that is no number is refused later.
			continue
		}
		cellUnit, err := ParseUnit("("+sign+")", preferredCurrency)
		switch {
		case err != nil:
			return u, t.RowError(row.index, err)
		case cellUnit.currency == "" && preferredCurrency == "":
			return u, askUnit(workload.Errorf(workload.Invalid, "%s: %q has an unknown currency symbol", t.RowLocation(row.index), text), "EUR/MWh")
		case u.currency == "":
			u = cellUnit
		case cellUnit.currency != "" && cellUnit.currency != u.currency:
			return u, t.RowError(row.index, fmt.Errorf("%q is not in %s, as the column says", text, u.currency))
		}
	}
	return u, nil
}

// checkUnit refuses a column whose quantity or currency differs from the feed's.
func (t *Table) checkUnit(column string, stated Unit, opts Options, want Unit) error {
	bad := func(format string, args ...any) *workload.Error {
		return workload.Errorf(workload.Invalid, "%s: column %q %s", t.HeaderLocation(), column, fmt.Sprintf(format, args...))
	}
	switch {
	case opts.Unit == "" && opts.Currency != "" && stated.quantity != "":
		return askUnit(bad("is a price of %s, and the feed has no unit", stated.quantity), stated.name)
	case want.quantity != "" && stated.quantity != "" && stated.quantity != want.quantity:
		return bad("is a price of %s, not of %s", stated.quantity, want.quantity).Hint("name another column")
	case !opts.AnyCurrency && want.currency != "" && stated.currency != "" && stated.currency != want.currency:
		return ask(bad("is in %s, the feed in %s", stated.currency, want.currency), question{key: "unit",
			inFeed: fmt.Sprintf("name a column in %s, or write currency: %s in the Feed and the exchange rate's feed in fx", want.currency, stated.currency),
			inFile: "take a file in " + want.currency})
	}
	return nil
}

// detectValueFormat finds the decimal and group separators of the value column. If its cells are ambiguous, it uses
// those of another column of numbers.
func (t *Table) detectValueFormat(rows []parsedRow, r Roles, opts Options) (NumberFormat, error) {
	fromProgram := t.machineWritten
	if text := t.textNumbers[r.Value]; text != "" {
		if t.realNumbers[r.Value] {
			return decimalPoint, workload.Errorf(workload.Invalid, "%s: %q is a text cell in a numeric column", t.HeaderLocation(), text).Hint("convert the whole column to numbers in the spreadsheet")
		}
		fromProgram = false
	} else if t.realNumbers != nil {
		return decimalPoint, nil
	}
	switch opts.Decimal {
	case "comma":
		return decimalComma, nil
	case "point":
		return decimalPoint, nil
	}
	cells := func(column int) iter.Seq[string] {
		return func(yield func(string) bool) {
			for _, row := range rows {
				if c := Cell(t.Rows[row.index], column); !IsMissing(c) && !yield(c) {
					return
				}
			}
		}
	}
	m, ambiguousCell := DetectNumberFormat(cells(r.Value))
	if ambiguousCell == "" || (fromProgram && t.HasDecimalPoint(ambiguousCell)) {
		return m, nil
	}
	for _, c := range t.NumberColumns(r) {
		other, unclear := DetectNumberFormat(cells(c))
		fits := func(cell string) bool { // A code such as 1.8.0 fits no format.
			digits, _ := SplitAmount(cell)
			_, err := other.Normalize(digits)
			return err == nil
		}
		if unclear == "" && c != r.Value && t.hasSeparators(cells(c)) && t.MostCells(c, fits) {
			return other, nil
		}
	}
	return m, ask(workload.Errorf(workload.Invalid, "%s: cannot tell whether %q has a thousands separator or a decimal mark", t.HeaderLocation(), ambiguousCell),
		question{key: "decimal", values: []string{"comma", "point"}})
}

// HasDecimalPoint reports whether an ambiguous number such as 1.234 surely has a decimal point, because a
// program wrote the file. A quoted "1,234" stays ambiguous, as many spreadsheets write a decimal comma that
// way.
func (t *Table) HasDecimalPoint(number string) bool {
	return t.machineWritten && !strings.Contains(number, ",")
}

// hasSeparators reports whether any cell has a point or a comma.
func (t *Table) hasSeparators(cells iter.Seq[string]) bool {
	for c := range cells {
		if strings.ContainsAny(c, ".,") {
			return true
		}
	}
	return false
}
