package tabular

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// ReadFile reads a series from a file; see Read.
func ReadSeriesFile(path string, ask Options) (Series, error) {
	text, err := DecodeFile(path)
	if err != nil {
		return Series{}, err
	}
	s, err := ParseSeries(path, text, ask)
	if info, statErr := os.Stat(path); statErr == nil {
		s = s.WrittenAt(workload.InstantOf(info.ModTime()))
	}
	return s, err
}

func DecodeFile(path string) (Text, error) {
	f, err := os.Open(path)
	if err != nil {
		return Text{}, workload.Errorf(workload.Invalid, "cannot open series %s: %w", path, err)
	}
	defer f.Close()
	data, err := ReadLimited(f, MaxFileBytes)
	if err != nil {
		return Text{}, workload.Errorf(workload.Invalid, "%s %w", path, err)
	}
	return Decode(path, data)
}

// Read reads a series in any of the forms in which publishers and spreadsheets write
// them: a table, a workbook, or rows in JSON, YAML or XML. name
// stands for the file in errors, which name the line too. What neither the text nor
// ask tells is an error that says how to answer it. Rows without a value are left
// out: the one before holds on.
func ReadSeries(name string, data []byte, ask Options) (Series, error) {
	text, err := Decode(name, data)
	if err != nil {
		return Series{}, err
	}
	return ParseSeries(name, text, ask)
}

var yamlStart = pattern.New(`^(---\s|- |[A-Za-z_][\w-]*:(\s|$))`)

func ParseSeries(name string, in Text, ask Options) (Series, error) {
	if ask.Unit != "" {
		if _, err := ParseUnit(ask.Unit, ""); err != nil {
			return Series{}, err
		}
	}
	t, err := tableOf(name, in, &ask)
	if err != nil {
		return Series{}, err
	}
	return t.series(ask)
}

// tableOf makes a table of a file of any form.
func tableOf(name string, in Text, ask *Options) (t *Table, err error) {
	text := in.Body
	head := strings.TrimLeft(text[:min(len(text), 4096)], " \t\r\n")
	for strings.HasPrefix(head, "#") { // a remark of YAML, or of a table
		_, head, _ = strings.Cut(head, "\n")
	}
	switch {
	case in.IsWorkbook():
		t, err = ReadWorkbook(name, text, ask)
	case strings.HasPrefix(head, "<"):
		t, err = readXML(name, text, ask.Column)
	case nem12Start.MatchString(head):
		t, err = readNEM12(name, text)
	case strings.HasPrefix(head, "{"), strings.HasPrefix(head, "["), yamlStart.MatchString(head):
		if !strings.HasPrefix(head, "{") && !strings.HasPrefix(head, "[") {
			if text, err = yamlAsJSON(name, text); err != nil {
				return nil, err
			}
		}
		var lists []*Table
		if lists, err = ReadJSON(name, text, ask.Where); err == nil {
			t, err = ChooseList(lists, ask.Column)
		}
	default:
		if in.Growing { // "4" may be the beginning of "47.5"
			text = text[:strings.LastIndexByte(text, '\n')+1]
		}
		t, err = ReadCSV(name, text)
	}
	if err == nil && in.Note != "" {
		t.AddNote("%s", in.Note)
	}
	return t, err
}

// series makes a series of the rows that are asked for.
func (t *Table) series(ask Options) (Series, error) {
	if len(t.Rows) == 0 {
		return Series{}, workload.Errorf(workload.Invalid, "%s: the series is empty: there is no row below the header", t.HeaderLocation())
	}
	t.unfold()
	if err := t.Filter(ask.Where); err != nil {
		return Series{}, err
	}
	r, ends := t.TimeRoles()
	present := r.Time < 0 && len(ask.Where) > 0
	if r.Time < 0 && !present {
		return Series{}, workload.Errorf(workload.Invalid, "%s: %q is not a time: use 2026-11-20, 2026-11-20T15 or RFC 3339", t.RowLocation(0), Cell(t.Rows[0], 0)).
			Hint("one column has to give the time; these were found: %s", JoinNames(t.Columns))
	}
	if !present && t.zoned(r.Time) && slices.ContainsFunc(t.TimeColumns(), func(c int) bool { return !t.zoned(c) && !lateName.MatchString(t.Columns[c]) }) {
		ask.Zone = "" // it is that of the other column
	}
	if ask.Currency == "" && strings.HasPrefix(ask.Unit, "ct/") { // somebody looks at cents, of whatever currency
		ask.AnyCurrency = true
	}
	want, _ := ParseUnit(ask.Unit, "")
	if _, _, pair := config.Pair(ask.Unit); want.money == "" || pair && ask.Currency != "" { // the order of a pair says nothing
		want.money = ask.Currency
	}
	if present {
		return t.presentValue(r, ask, want)
	}
	if err := t.choose(&r, ask, want); err != nil {
		return Series{}, err
	}
	if err := t.rateOf(t.Columns[r.Value], ask.Converts); err != nil {
		return Series{}, err
	}
	t.DropFooter(r)
	rows := make([]row, 0, len(t.Rows))
	for i := range t.Rows {
		if n := len(t.Rows[i]); t.Lines != nil && n <= r.Value {
			return Series{}, t.RowError(i, fmt.Errorf("has %d fields, and the header %d", n, len(t.Columns)))
		}
		if !IsMissing(Cell(t.Rows[i], r.Value)) {
			rows = append(rows, row{index: i})
		}
	}
	if len(rows) == 0 {
		return Series{}, workload.Errorf(workload.Invalid, "%s: the series is empty: column %q has no value here or below", t.RowLocation(0), t.Columns[r.Value]).
			Hint("columns: %s", JoinNames(t.ColumnNames(t.NumberColumns(r))))
	}
	if err := t.apart(r, rows); err != nil {
		return Series{}, err
	}
	c := clocks{Table: t, Roles: r, rows: rows, ask: ask, who: publisherOf(t.Columns), ends: ends}
	if err := c.settle(); err != nil {
		return Series{}, err
	}
	if err := c.sorted(); err != nil {
		return Series{}, err
	}
	s := Series{Column: t.Columns[r.Value], Zone: c.loc.String()}
	if err := t.fill(&s, c.rows, r, ask, want); err != nil {
		return Series{}, err
	}
	if err := s.leap(t.Name, ask); err != nil {
		return Series{}, err
	}
	s.Notes = t.Notes
	return s, nil
}

// dropNotes leaves out sums and remarks below the rows: lines without a time at the end.
func (t *Table) DropFooter(r Roles) {
	n := len(t.Rows)
	for n > 1 {
		at := Cell(t.Rows[n-1], r.Time)
		if _, ok := t.moment(at); ok || strings.ContainsAny(at, "0123456789") && !IsMissing(Cell(t.Rows[n-1], r.Value)) {
			break
		}
		n--
	}
	if n < len(t.Rows) && t.Lines != nil {
		t.AddNote("left out below the rows: %q", strings.TrimSpace(strings.Join(t.Rows[n], " ")))
	}
	t.Rows = t.Rows[:n]
}

// apart refuses rows of several series: the same time again, and another word beside.
func (t *Table) apart(r Roles, rows []row) error {
	var labels []int
	numbers := append(t.TimeColumns(), t.NumberColumns(r)...)
	for c, name := range t.Columns {
		if c == r.hour || c == r.quarter || c == r.zone || c == r.again || factOf(name) != "" || slices.Contains(numbers, c) {
			continue
		}
		first := Cell(t.Rows[rows[0].index], c)
		if slices.ContainsFunc(rows, func(r row) bool { return Cell(t.Rows[r.index], c) != first }) {
			labels = append(labels, c)
		}
	}
	if len(labels) == 0 {
		return nil
	}
	type when struct {
		moment
		hour, quarter, again string
	}
	seen := make(map[when]int, len(rows))
	for _, row := range rows {
		cells := t.Rows[row.index]
		key := when{hour: Cell(cells, r.hour), quarter: Cell(cells, r.quarter), again: Cell(cells, r.again)}
		key.moment, _ = t.moment(Cell(cells, r.Time)) // without the end of its interval
		other, again := seen[key]
		if !again {
			seen[key] = row.index
			continue
		}
		for _, c := range labels {
			if Cell(cells, c) != Cell(t.Rows[other], c) {
				return t.askWhere(row.index, r, c)
			}
		}
	}
	return nil
}

// askWhere asks which of several series is meant.
func (t *Table) askWhere(row int, r Roles, column int) error {
	name, values := t.Columns[column], t.values(column)
	return workload.Errorf(workload.Invalid, "%s: there are several rows for %s, which differ in %q", t.RowLocation(row), strings.TrimSpace(Cell(t.Rows[row], r.Time)), name).
		Hint("write where: {%s: %s} in the source (sluice feed check: --where %s); there are %s", name, values[0], ShellQuote(name+"="+values[0]), JoinNames(values))
}
