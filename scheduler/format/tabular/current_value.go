package tabular

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// A list of current values has a row for each coin or algorithm, and no times. The source's filter picks one
// row, whose value is dated with the time of the response or the file.

// hasColumns reports whether a table has rows, and a column for each key of a filter.
func (t *Table) hasColumns(where map[string]string) bool {
	if t == nil || len(t.Rows) == 0 || len(t.Columns) < 2 {
		return false
	}
	for key := range where { // All keys must match, so their order does not matter.
		if len(t.matchingColumns(key, t.allColumns())) == 0 {
			return false
		}
	}
	return true
}

// allColumns returns the index of every column.
func (t *Table) allColumns() []int {
	all := make([]int, len(t.Columns))
	for i := range all {
		all[i] = i
	}
	return all
}

// readCurrentValue returns a series of one value from a table without times. The filter in opts.Where must have left
// exactly one row.
func (t *Table) readCurrentValue(r Roles, opts Options, want Unit) (Series, error) {
	if len(t.Rows) > 1 {
		return Series{}, workload.Errorf(workload.Invalid, "%s: the where filter matches %d rows without times; expected one", t.HeaderLocation(), len(t.Rows)).
			Hint("narrow the filter with one of these columns: %s", JoinNames(t.Columns))
	}
	if err := t.chooseValueColumn(&r, opts, want); err != nil {
		return Series{}, err
	}
	if IsMissing(Cell(t.Rows[0], r.Value)) {
		return Series{}, workload.Errorf(workload.Invalid, "%s: column %q has no value", t.RowLocation(0), t.Columns[r.Value])
	}
	s := Series{Column: t.Columns[r.Value], Zone: "UTC", Timeless: true}
	if err := t.fillPoints(&s, []parsedRow{{}}, r, opts, want); err != nil {
		return Series{}, err
	}
	s.Notes = t.Notes
	return s, nil
}

// WrittenAt returns the series with at, the modification time of its file, as the time of its single value. A
// series that already has times is returned unchanged.
func (s Series) WrittenAt(at workload.Instant) Series {
	if s.Timeless {
		s.Points, s.Timeless = []Point{{At: at, Value: s.Points[0].Value}}, false
	}
	return s
}

// companionSuffixes end the name of a column that states the currency or unit of another, as
// exchange_rate_curr does for exchange_rate.
var companionSuffixes = map[string][]string{"currency": {"curr", "currency", "ccy"}, "unit": {"unit", "units", "uom"}}

// companionColumnValue returns a column's currency or unit, as kind says, from a column such as exchange_rate_curr for
// exchange_rate. It ignores trailing digits, as in exchange_rate24. Unless all rows agree, it returns "".
func (t *Table) companionColumnValue(column int, kind string) string {
	stem := strings.TrimRight(foldName(t.Columns[column]), "0123456789")
	for c, name := range t.Columns {
		ending, found := strings.CutPrefix(foldName(name), stem)
		if !found || stem == "" || !slices.Contains(companionSuffixes[kind], ending) {
			continue
		}
		if all := t.distinctValues(c); len(all) == 1 {
			return all[0]
		}
	}
	return ""
}

// statedCurrency returns the currency of a column as another column states it, such as price_currency for price. It
// returns "" if there is none.
func (t *Table) statedCurrency(column int) string {
	code := strings.ToUpper(t.companionColumnValue(column, "currency"))
	if !workload.ValidCurrency(code) {
		return ""
	}
	// WhatToMine writes BTC in every row, but Bitcoin's own price is in US dollars.
	if tag := slices.Index(t.Columns, "tag"); code == "BTC" && tag >= 0 && slices.Equal(t.distinctValues(tag), []string{"BTC"}) {
		return "USD"
	}
	return code
}

// valueAtPath reads the single value to which a source's path leads, in the unit and currency that the
// response states beside it.
func valueAtPath(name, text, value string, opts Options) (Series, error) {
	parent, key := findJSONParent(text, opts.Path)
	_, _, pair := config.Pair(opts.Unit)
	// The currency beside an exchange rate may be either half of its pair.
	if !parent.startsWith('{') || pair || len(opts.Converts) > 0 || !IsDecimal(value) || opts.Unit == config.UnitDifficulty || opts.Unit == config.UnitCoins {
		return SingleValue(Point{Value: value}, opts)
	}
	t := &Table{Name: name, machineWritten: true}
	t.Rows = [][]string{t.appendObject(parent, "", nil, maxDepth)}
	column := slices.Index(t.Columns, key)
	if column < 0 {
		return SingleValue(Point{Value: value}, opts)
	}
	want, _ := ParseUnit(opts.Unit, "")
	if want.currency == "" {
		want.currency = opts.Currency
	}
	// Use only a currency that is stated for this very member. "currency": "BTC" usually names the coin that is priced.
	stated, err := t.columnUnit(column, want.currency)
	ofAnotherNumber := stated.quantity != "" && want.quantity == ""
	if err != nil || stated.currency == "" || ofAnotherNumber {
		return SingleValue(Point{Value: value}, opts)
	}
	if stated, err = applySourceUnit(stated, opts, want); err != nil {
		return Series{}, err
	}
	if err := t.checkUnit(key, stated, opts, want); err != nil {
		return Series{}, err
	}
	return Series{Points: []Point{{Value: stated.converterTo(want)(value)}}, Unit: opts.Unit, Currency: opts.Currency, Timeless: true}, nil
}

// findJSONParent returns the JSON object or array that contains the value at path, and the value's key in it. The path
// must exist in the text.
func findJSONParent(text, path string) (parent jsonValue, name string) {
	n := jsonValue(strings.TrimSpace(text))
	for rest := strings.TrimPrefix(path, "$"); rest != ""; {
		var key any
		key, rest, _ = nextPathStep(rest)
		name, _ = key.(string)
		parent = n
		n, _ = n.member(key)
	}
	return parent, name
}

// ParseResponse reads the single number or the series to which opts.Path leads in a server's response.
func ParseResponse(name string, in Text, opts Options) (Series, error) {
	selected, err := SelectJSON(in.Body, opts.Path)
	if err != nil {
		return Series{}, err
	}
	if value := scalarText(selected); value != "" {
		return valueAtPath(name, in.Body, value, opts)
	}
	in.Body = selected
	return ParseSeries(name, in, opts)
}
