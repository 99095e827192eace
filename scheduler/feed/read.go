package feed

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
func ReadFile(path string, ask Ask) (Series, error) {
	text, err := fileText(path)
	if err != nil {
		return Series{}, err
	}
	s, err := read(path, text, ask)
	if info, statErr := os.Stat(path); statErr == nil {
		s = s.writtenAt(workload.InstantOf(info.ModTime()))
	}
	return s, err
}

func fileText(path string) (text, error) {
	f, err := os.Open(path)
	if err != nil {
		return text{}, workload.Errorf(workload.Invalid, "cannot open series %s: %w", path, err)
	}
	defer f.Close()
	data, err := readAll(f, MaxFile)
	if err != nil {
		return text{}, workload.Errorf(workload.Invalid, "%s %w", path, err)
	}
	return textOf(path, data)
}

// Read reads a series in any of the forms in which publishers and spreadsheets write
// them: a table, a workbook, or rows in JSON, YAML or XML. name
// stands for the file in errors, which name the line too. What neither the text nor
// ask tells is an error that says how to answer it. Rows without a value are left
// out: the one before holds on.
func Read(name string, data []byte, ask Ask) (Series, error) {
	text, err := textOf(name, data)
	if err != nil {
		return Series{}, err
	}
	return read(name, text, ask)
}

var yamlStart = pattern.New(`^(---\s|- |[A-Za-z_][\w-]*:(\s|$))`)

func read(name string, in text, ask Ask) (Series, error) {
	if ask.Unit != "" {
		if _, err := unitOf(ask.Unit, ""); err != nil {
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
func tableOf(name string, in text, ask *Ask) (t *table, err error) {
	text := in.body
	head := strings.TrimLeft(text[:min(len(text), 4096)], " \t\r\n")
	for strings.HasPrefix(head, "#") { // a remark of YAML, or of a table
		_, head, _ = strings.Cut(head, "\n")
	}
	switch {
	case in.isWorkbook():
		t, err = readWorkbook(name, text, ask)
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
		var lists []*table
		if lists, err = readDocument(name, text, ask.Where); err == nil {
			t, err = one(lists, ask.Column)
		}
	default:
		if in.growing { // "4" may be the beginning of "47.5"
			text = text[:strings.LastIndexByte(text, '\n')+1]
		}
		t, err = readTable(name, text)
	}
	if err == nil && in.note != "" {
		t.note("%s", in.note)
	}
	return t, err
}

// series makes a series of the rows that are asked for.
func (t *table) series(ask Ask) (Series, error) {
	if len(t.rows) == 0 {
		return Series{}, workload.Errorf(workload.Invalid, "%s: the series is empty: there is no row below the header", t.head())
	}
	t.unfold()
	if err := t.pick(ask.Where); err != nil {
		return Series{}, err
	}
	r, ends := t.clock()
	present := r.at < 0 && len(ask.Where) > 0
	if r.at < 0 && !present {
		return Series{}, workload.Errorf(workload.Invalid, "%s: %q is not a time: use 2026-11-20, 2026-11-20T15 or RFC 3339", t.place(0), cell(t.rows[0], 0)).
			Hint("one column has to give the time; these were found: %s", few(t.columns))
	}
	if !present && t.zoned(r.at) && slices.ContainsFunc(t.timeColumns(), func(c int) bool { return !t.zoned(c) && !lateName.MatchString(t.columns[c]) }) {
		ask.Zone = "" // it is that of the other column
	}
	if ask.Currency == "" && strings.HasPrefix(ask.Unit, "ct/") { // somebody looks at cents, of whatever currency
		ask.AnyCurrency = true
	}
	want, _ := unitOf(ask.Unit, "")
	if _, _, pair := config.Pair(ask.Unit); want.money == "" || pair && ask.Currency != "" { // the order of a pair says nothing
		want.money = ask.Currency
	}
	if present {
		return t.presentValue(r, ask, want)
	}
	if err := t.choose(&r, ask, want); err != nil {
		return Series{}, err
	}
	if err := t.rateOf(t.columns[r.value], ask.Converts); err != nil {
		return Series{}, err
	}
	t.dropNotes(r)
	rows := make([]row, 0, len(t.rows))
	for i := range t.rows {
		if n := len(t.rows[i]); t.lines != nil && n <= r.value {
			return Series{}, t.bad(i, fmt.Errorf("has %d fields, and the header %d", n, len(t.columns)))
		}
		if !missing(cell(t.rows[i], r.value)) {
			rows = append(rows, row{index: i})
		}
	}
	if len(rows) == 0 {
		return Series{}, workload.Errorf(workload.Invalid, "%s: the series is empty: column %q has no value here or below", t.place(0), t.columns[r.value]).
			Hint("columns: %s", few(t.names(t.numbers(r))))
	}
	if err := t.apart(r, rows); err != nil {
		return Series{}, err
	}
	c := clocks{table: t, roles: r, rows: rows, ask: ask, who: publisherOf(t.columns), ends: ends}
	if err := c.settle(); err != nil {
		return Series{}, err
	}
	if err := c.sorted(); err != nil {
		return Series{}, err
	}
	s := Series{Column: t.columns[r.value], Zone: c.loc.String()}
	if err := t.fill(&s, c.rows, r, ask, want); err != nil {
		return Series{}, err
	}
	if err := s.leap(t.name, ask); err != nil {
		return Series{}, err
	}
	s.Notes = t.notes
	return s, nil
}

// dropNotes leaves out sums and remarks below the rows: lines without a time at the end.
func (t *table) dropNotes(r roles) {
	n := len(t.rows)
	for n > 1 {
		at := cell(t.rows[n-1], r.at)
		if _, ok := t.moment(at); ok || strings.ContainsAny(at, "0123456789") && !missing(cell(t.rows[n-1], r.value)) {
			break
		}
		n--
	}
	if n < len(t.rows) && t.lines != nil {
		t.note("left out below the rows: %q", strings.TrimSpace(strings.Join(t.rows[n], " ")))
	}
	t.rows = t.rows[:n]
}

// apart refuses rows of several series: the same time again, and another word beside.
func (t *table) apart(r roles, rows []row) error {
	var labels []int
	numbers := append(t.timeColumns(), t.numbers(r)...)
	for c, name := range t.columns {
		if c == r.hour || c == r.quarter || c == r.zone || c == r.again || factOf(name) != "" || slices.Contains(numbers, c) {
			continue
		}
		first := cell(t.rows[rows[0].index], c)
		if slices.ContainsFunc(rows, func(r row) bool { return cell(t.rows[r.index], c) != first }) {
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
		cells := t.rows[row.index]
		key := when{hour: cell(cells, r.hour), quarter: cell(cells, r.quarter), again: cell(cells, r.again)}
		key.moment, _ = t.moment(cell(cells, r.at)) // without the end of its interval
		other, again := seen[key]
		if !again {
			seen[key] = row.index
			continue
		}
		for _, c := range labels {
			if cell(cells, c) != cell(t.rows[other], c) {
				return t.askWhere(row.index, r, c)
			}
		}
	}
	return nil
}

// askWhere asks which of several series is meant.
func (t *table) askWhere(row int, r roles, column int) error {
	name, values := t.columns[column], t.values(column)
	return workload.Errorf(workload.Invalid, "%s: there are several rows for %s, which differ in %q", t.place(row), strings.TrimSpace(cell(t.rows[row], r.at)), name).
		Hint("write where: {%s: %s} in the source (sluice feed check: --where %s); there are %s", name, values[0], shellWord(name+"="+values[0]), few(values))
}
