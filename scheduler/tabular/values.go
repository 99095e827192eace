package tabular

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// unit finds what a column counts: its name tells, or a column or a word beside, or
// its publisher's documents.
func (t *Table) unit(column int, money string) (Unit, error) {
	u, err := ParseUnit(t.Columns[column], money)
	if err != nil || u.of != "" {
		return u, err
	}
	currency := t.fact("currency")
	if code := t.statedCurrency(column); code != "" {
		u, currency = Unit{money: code, name: code}, code
	}
	for _, text := range []string{t.companion(column, "unit"), t.fact("unit"), publisherOf(t.Columns).unit(t.Columns[column])} {
		if strings.HasPrefix(text, "/") {
			if u.money != "" {
				currency = u.money
			}
			text = currency + text
		}
		if beside, err := ParseUnit(text, money); err != nil || beside.of != "" {
			return beside, err
		}
	}
	if u.money == "" && currency != "" {
		if u, err = ParseUnit(currency, money); err == nil && u.money == "" && money != "" && !strings.EqualFold(currency, money) {
			err = workload.Errorf(workload.Invalid, "its currency %.20q is not known", currency).Hint("correct it in the file to a code such as %s", money)
		}
		return u, err
	}
	return u, nil
}

// fact is what stands beside the numbers, in a column of its own or around the rows.
func (t *Table) fact(kind string) string {
	for c, name := range t.Columns {
		if factOf(name) != kind {
			continue
		}
		if all := t.values(c); len(all) > 0 && !slices.ContainsFunc(all, func(v string) bool { return !strings.EqualFold(v, all[0]) }) {
			return all[0]
		}
	}
	return t.beside[kind]
}

// fill writes the values of a series, in the unit that is asked for, or else in the
// one that the table states.
func (t *Table) fill(s *Series, rows []row, r Roles, ask Options, want Unit) error {
	stated, err := t.unit(r.Value, want.money)
	if err != nil {
		return workload.Errorf(workload.Invalid, "%s: column %q: %w", t.HeaderLocation(), s.Column, err)
	}
	if stated, err = t.signed(stated, rows, r, want.money); err != nil {
		return err
	}
	if stated, err = counted(stated, ask, want); err != nil {
		return workload.Errorf(workload.Invalid, "%s: column %q: %w", t.HeaderLocation(), s.Column, err)
	}
	if err := t.fits(s.Column, stated, ask, want); err != nil {
		return err
	}
	if stated.assumed != "" {
		t.AddNote("%q is read as %s", stated.assumed, stated.money)
	}
	s.Unit, s.Currency = stated.name, stated.money
	target := want
	if ask.Unit != "" {
		s.Unit = ask.Unit
	} else if target, err = ParseUnit(stated.name, stated.money); err != nil {
		return err
	}
	if s.Unit == "" && strings.Contains(strings.ToLower(s.Column), "difficulty") {
		s.Unit = "difficulty"
	}
	marks, err := t.marks(rows, r, ask)
	if err != nil {
		return err
	}
	into := stated.into(target)
	s.Points = make([]Point, 0, len(rows))
	for _, row := range rows {
		text := Cell(t.Rows[row.index], r.Value)
		digits, _ := SplitAmount(text)
		value, err := marks.Normalize(digits)
		if err != nil || len(digits) < len(text) && !isAmount(text) {
			return t.RowError(row.index, fmt.Errorf("%q is not a number: leave the field empty where there is none", text))
		}
		p := Point{At: workload.Instant(row.at * 1000), Value: into(value)}
		if n := len(s.Points); n > 0 && s.Points[n-1].At == p.At {
			if s.Points[n-1].Value != p.Value {
				return workload.Errorf(workload.Invalid, "%s: times do not ascend at %s: it has two values", t.RowLocation(row.index), strings.TrimSpace(Cell(t.Rows[row.index], r.Time))).
					Hint("one row for each time; which rows count is for where to say, and zone for local times: zone: Europe/Berlin")
			}
			continue // said twice
		}
		s.Points = append(s.Points, p)
	}
	return nil
}

// counted is what numbers count by the word of their source, where they do not state it.
func counted(stated Unit, ask Options, want Unit) (Unit, error) {
	if ask.Counts == "" {
		return stated, nil
	}
	text := ask.Counts
	if rest, cents := strings.CutPrefix(text, "ct/"); cents { // of the feed's currency, not only of the euro
		text = "cent/" + rest
	}
	u, err := ParseUnit(text, want.money)
	switch {
	case err != nil:
		return u, err
	case u.of == "" || u.of != want.of || u.money != want.money:
		return u, workload.Errorf(workload.Invalid, "the source's unit %q is no part or multiple of the Feed's unit %q", ask.Counts, ask.Unit).Hint("such as cent/kWh for USD/kWh")
	case stated.of != "" && stated.Size.Cmp(u.Size) != 0:
		return u, workload.Errorf(workload.Invalid, "the series states another unit than %q", ask.Counts).Hint("leave unit out of the source")
	case stated.money != "":
		u.money = stated.money // which is compared with the feed's
	}
	return u, nil
}

// single is the series of a value that states neither time nor unit.
func SingleValue(p Point, ask Options) (Series, error) {
	if ask.Counts != "" {
		want, _ := ParseUnit(ask.Unit, "")
		u, err := counted(Unit{}, ask, want)
		if err != nil {
			return Series{}, err
		}
		if IsDecimal(p.Value) {
			p.Value = u.into(want)(p.Value)
		}
	}
	return Series{Points: []Point{p}, Unit: ask.Unit, Currency: ask.Currency, Timeless: true}, nil
}

// signed takes the currency from the cells, where they have its sign.
func (t *Table) signed(u Unit, rows []row, r Roles, money string) (Unit, error) {
	for _, row := range rows {
		text := Cell(t.Rows[row.index], r.Value)
		_, sign := SplitAmount(text)
		if sign == "" || !isAmount(text) { // no number at all is refused with the others
			continue
		}
		of, err := ParseUnit("("+sign+")", money)
		switch {
		case err != nil:
			return u, t.RowError(row.index, err)
		case of.money == "" && money == "":
			return u, choice(workload.Errorf(workload.Invalid, "%s: %q has the sign of no currency that is known", t.RowLocation(row.index), text), "unit", "EUR/MWh", ", or the right unit")
		case u.money == "":
			u = of
		case of.money != "" && of.money != u.money:
			return u, t.RowError(row.index, fmt.Errorf("%q is not in %s, as the column says", text, u.money))
		}
	}
	return u, nil
}

// fits refuses a column that counts something else than the feed.
func (t *Table) fits(column string, stated Unit, ask Options, want Unit) error {
	bad := func(format string, args ...any) *workload.Error {
		return workload.Errorf(workload.Invalid, "%s: column %q %s", t.HeaderLocation(), column, fmt.Sprintf(format, args...))
	}
	switch {
	case ask.Unit == "" && ask.Currency != "" && stated.of != "":
		return bad("is a price of %s, and the feed has no unit", stated.of).Hint("write unit: %s in the Feed", stated.name)
	case want.of != "" && stated.of != "" && stated.of != want.of:
		return bad("is a price of %s, not of %s", stated.of, want.of).Hint("name another column")
	case !ask.AnyCurrency && want.money != "" && stated.money != "" && stated.money != want.money:
		return bad("is in %s, the feed in %s", stated.money, want.money).Hint("name a column in %s, or write currency: %s in the Feed and the exchange rate's feed in fx", want.money, stated.money)
	}
	return nil
}

// marks finds how numbers are written: the column tells, or the others do.
func (t *Table) marks(rows []row, r Roles, ask Options) (NumberFormat, error) {
	typed := t.typed
	if text := t.spelled[r.Value]; text != "" {
		if t.counted[r.Value] {
			return english, workload.Errorf(workload.Invalid, "%s: %q is text among numbers", t.HeaderLocation(), text).Hint("let the spreadsheet make numbers of the whole column")
		}
		typed = false
	} else if t.counted != nil {
		return english, nil
	}
	switch ask.Decimal {
	case "comma":
		return german, nil
	case "point":
		return english, nil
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
	m, open := DetectNumberFormat(cells(r.Value))
	if open == "" || typed && t.HasDecimalPoint(open) {
		return m, nil
	}
	for _, c := range t.NumberColumns(r) {
		if other, unclear := DetectNumberFormat(cells(c)); unclear == "" && c != r.Value && t.marked(cells(c)) {
			return other, nil
		}
	}
	return m, choice(workload.Errorf(workload.Invalid, "%s: %q may be more than a thousand, or a small number with three decimals: no cell shows which", t.HeaderLocation(), open), "decimal", "comma", ", or decimal: point")
}

// told reports that the file tells how an amount such as 1.234 is meant: a program wrote it. Of
// "1,234" in quotes it does not, as spreadsheets of half of the world have a decimal comma there.
func (t *Table) HasDecimalPoint(open string) bool { return t.typed && !strings.Contains(open, ",") }

// marked reports cells with any mark.
func (t *Table) marked(cells iter.Seq[string]) bool {
	for c := range cells {
		if strings.ContainsAny(c, ".,") {
			return true
		}
	}
	return false
}
