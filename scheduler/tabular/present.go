package tabular

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// A list of present values has a row for each coin or algorithm, and no times. The source's where
// picks one row, which is as old as the answer or the file.

// hasColumns reports whether a table has rows, and a column for each key of a filter.
func (t *Table) hasColumns(where map[string]string) bool {
	if t == nil || len(t.Rows) == 0 || len(t.Columns) < 2 {
		return false
	}
	for key := range where { // All keys must match, so their order does not matter.
		if len(t.matching(key, t.allColumns())) == 0 {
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

// presentValue reads the one row that is left of a table without times.
func (t *Table) presentValue(r Roles, ask Options, want Unit) (Series, error) {
	if len(t.Rows) > 1 {
		return Series{}, workload.Errorf(workload.Invalid, "%s: where leaves %d rows, and they have no times", t.HeaderLocation(), len(t.Rows)).
			Hint("add a column to where that tells them apart; columns: %s", JoinNames(t.Columns))
	}
	if err := t.choose(&r, ask, want); err != nil {
		return Series{}, err
	}
	if IsMissing(Cell(t.Rows[0], r.Value)) {
		return Series{}, workload.Errorf(workload.Invalid, "%s: column %q has no value", t.RowLocation(0), t.Columns[r.Value])
	}
	s := Series{Column: t.Columns[r.Value], Zone: "UTC", Timeless: true}
	if err := t.fill(&s, []row{{}}, r, ask, want); err != nil {
		return Series{}, err
	}
	s.Notes = t.Notes
	return s, nil
}

// writtenAt dates a present value by the last change of its file.
func (s Series) WrittenAt(at workload.Instant) Series {
	if s.Timeless {
		s.Points, s.Timeless = []Point{{At: at, Value: s.Points[0].Value}}, false
	}
	return s
}

// companions are the endings of a column that states the currency or unit of another, as
// exchange_rate_curr does for exchange_rate.
var companions = map[string][]string{"currency": {"curr", "currency", "ccy"}, "unit": {"unit", "units", "uom"}}

// companion returns what another column states about one column: its "currency" or its "unit".
// The statement also covers a column with a number at its end, such as exchange_rate24.
func (t *Table) companion(column int, kind string) string {
	stem := strings.TrimRight(plainName(t.Columns[column]), "0123456789")
	for c, name := range t.Columns {
		ending, found := strings.CutPrefix(plainName(name), stem)
		if !found || stem == "" || !slices.Contains(companions[kind], ending) {
			continue
		}
		if all := t.values(c); len(all) == 1 {
			return all[0]
		}
	}
	return ""
}

// statedCurrency returns the currency that a companion column gives for a column, or "".
func (t *Table) statedCurrency(column int) string {
	code := strings.ToUpper(t.companion(column, "currency"))
	if !workload.ValidCurrency(code) {
		return ""
	}
	// WhatToMine writes BTC in every row, but Bitcoin's own price is in US dollars.
	if tag := slices.Index(t.Columns, "tag"); code == "BTC" && tag >= 0 && slices.Equal(t.values(tag), []string{"BTC"}) {
		return "USD"
	}
	return code
}

// valueAt reads the single value to which a source's path leads, in the unit and currency that
// the answer states beside it.
func valueAt(name, text, value string, ask Options) (Series, error) {
	parent, key := parentOf(text, ask.Path)
	_, _, pair := config.Pair(ask.Unit)
	// The currency beside an exchange rate may be either half of its pair.
	if !parent.is('{') || pair || len(ask.Converts) > 0 || !IsDecimal(value) || ask.Unit == config.UnitDifficulty || ask.Unit == config.UnitCoins {
		return SingleValue(Point{Value: value}, ask)
	}
	t := &Table{Name: name, typed: true}
	t.Rows = [][]string{t.record(parent, "", nil, maxDepth)}
	column := slices.Index(t.Columns, key)
	if column < 0 {
		return SingleValue(Point{Value: value}, ask)
	}
	want, _ := ParseUnit(ask.Unit, "")
	if want.money == "" {
		want.money = ask.Currency
	}
	// Only a plain statement counts here. "currency": "BTC" usually names the coin that has the price.
	stated, err := t.unit(column, want.money)
	ofAnotherNumber := stated.of != "" && want.of == ""
	if err != nil || stated.money == "" || ofAnotherNumber {
		return SingleValue(Point{Value: value}, ask)
	}
	if stated, err = counted(stated, ask, want); err != nil {
		return Series{}, err
	}
	if err := t.fits(key, stated, ask, want); err != nil {
		return Series{}, err
	}
	return Series{Points: []Point{{Value: stated.into(want)(value)}}, Unit: ask.Unit, Currency: ask.Currency, Timeless: true}, nil
}

// parentOf returns the value that holds the end of a path, and the name of that end. The path is
// known to lead somewhere in the text.
func parentOf(text, path string) (parent node, name string) {
	n := node(strings.TrimSpace(text))
	for rest := strings.TrimPrefix(path, "$"); rest != ""; {
		var key any
		key, rest, _ = step(rest)
		name, _ = key.(string)
		parent = n
		n, _ = n.member(key)
	}
	return parent, name
}

// parseResponse reads the single number or the series to which the source's path leads.
func ParseResponse(name string, in Text, ask Options) (Series, error) {
	selected, err := SelectJSON(in.Body, ask.Path)
	if err != nil {
		return Series{}, err
	}
	if value := scalar(selected); value != "" {
		return valueAt(name, in.Body, value, ask)
	}
	in.Body = selected
	return ParseSeries(name, in, ask)
}
