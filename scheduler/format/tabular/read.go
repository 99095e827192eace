package tabular

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// ReadSeriesFile reads a series from a file, as ParseSeries does.
func ReadSeriesFile(path string, opts Options) (Series, error) {
	text, err := DecodeFile(path)
	if err != nil {
		return Series{}, err
	}
	s, err := ParseSeries(path, text, opts)
	if info, statErr := os.Stat(path); statErr == nil {
		s = s.WrittenAt(workload.InstantOf(info.ModTime()))
	}
	return s, err
}

// DecodeFile reads a file from disk and decodes it as Decode does.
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

var yamlStart = pattern.New(`^(---\s|- |[A-Za-z_][\w-]*:(\s|$))`)

// ParseSeries reads a series from decoded CSV, a workbook, JSON, YAML or XML. Errors begin with name and the
// line. If the data is ambiguous despite opts, the error's hint names the option to set. Rows without
// a value are left out, so the value before them stays in force.
func ParseSeries(name string, in Text, opts Options) (Series, error) {
	if opts.Unit != "" {
		if _, err := ParseUnit(opts.Unit, ""); err != nil {
			return Series{}, err
		}
	}
	t, err := parseTable(name, in, &opts)
	if err != nil {
		return Series{}, err
	}
	return t.toSeries(opts)
}

// parseTable detects the format of a file and reads it as a table.
func parseTable(name string, in Text, opts *Options) (t *Table, err error) {
	text := in.Body
	head := strings.TrimLeft(text[:min(len(text), 4096)], " \t\r\n")
	for strings.HasPrefix(head, "#") { // Both YAML and CSV may begin with comments.
		_, head, _ = strings.Cut(head, "\n")
	}
	switch {
	case in.IsWorkbook():
		t, err = ReadWorkbook(name, text, opts)
	case strings.HasPrefix(head, "<"):
		t, err = readXML(name, text, opts.Column)
	case nem12Start.MatchString(head):
		t, err = readNEM12(name, text)
	case strings.HasPrefix(head, "{"), strings.HasPrefix(head, "["), yamlStart.MatchString(head):
		if !strings.HasPrefix(head, "{") && !strings.HasPrefix(head, "[") {
			if text, err = yamlAsJSON(name, text); err != nil {
				// A title such as "Customer: 17" above CSV looks like YAML.
				if titled, csvErr := ReadCSV(name, in.Body); csvErr == nil && !in.Growing && !titled.Headerless && titled.hasTimes() {
					return titled, nil
				}
				return nil, err
			}
		}
		var lists []*Table
		if lists, err = ReadJSON(name, text, opts.Where); err == nil {
			t, err = ChooseList(lists, opts.Column)
		}
	default:
		if in.Growing { // An unfinished "4" may be the beginning of "47.5".
			text = text[:strings.LastIndexByte(text, '\n')+1]
		}
		t, err = ReadCSV(name, text)
	}
	if err == nil && in.Note != "" {
		t.AddNote("%s", in.Note)
	}
	return t, err
}

// toSeries converts the rows and the column that opts selects into a series.
func (t *Table) toSeries(opts Options) (Series, error) {
	if len(t.Rows) == 0 {
		return Series{}, workload.Errorf(workload.Invalid, "%s: the series is empty: there is no row below the header", t.HeaderLocation())
	}
	if err := t.unpivotHours(); err != nil {
		return Series{}, err
	}
	if err := t.Filter(opts.Where); err != nil {
		return Series{}, err
	}
	if opts.Label != "" {
		if err := t.filterByLabel(opts.Label); err != nil {
			return Series{}, err
		}
	}
	r, ends := t.seriesRoles()
	isCurrentValue := r.Time < 0 && len(opts.Where) > 0
	if r.Time < 0 && !isCurrentValue {
		return Series{}, t.noTimeError()
	}
	if !isCurrentValue && t.hasUnreadLocalTimes(r) {
		opts.Zone = ""
	}
	if opts.Currency == "" && strings.HasPrefix(opts.Unit, "ct/") { // Without a currency, cents of any currency are accepted.
		opts.AnyCurrency = true
	}
	want, _ := ParseUnit(opts.Unit, "")
	// In a unit such as EUR/USD either half may be the currency, so prefer the one in the options.
	if _, _, pair := config.Pair(opts.Unit); want.currency == "" || (pair && opts.Currency != "") {
		want.currency = opts.Currency
	}
	if isCurrentValue {
		return t.readCurrentValue(r, opts, want)
	}
	if err := t.chooseValueColumn(&r, opts, want); err != nil {
		return Series{}, err
	}
	if err := t.checkExchangeRate(t.Columns[r.Value], opts.Converts); err != nil {
		return Series{}, err
	}
	t.DropFooter(r)
	rows := make([]parsedRow, 0, len(t.Rows))
	for i := range t.Rows {
		if n := len(t.Rows[i]); t.Lines != nil && n <= r.Value {
			return Series{}, t.RowError(i, fmt.Errorf("has %d fields, and the header %d", n, len(t.Columns)))
		}
		if !IsMissing(Cell(t.Rows[i], r.Value)) {
			rows = append(rows, parsedRow{index: i})
		}
	}
	if len(rows) == 0 {
		return Series{}, workload.Errorf(workload.Invalid, "%s: the series is empty: column %q has no value here or below", t.RowLocation(0), t.Columns[r.Value]).
			Hint("columns: %s", JoinNames(t.ColumnNames(t.NumberColumns(r))))
	}
	if err := t.checkOneSeries(r, rows); err != nil {
		return Series{}, err
	}
	c := timeResolver{Table: t, Roles: r, rows: rows, opts: opts, publisher: publisherOf(t.Columns), ends: ends}
	if err := c.resolve(); err != nil {
		return Series{}, err
	}
	if err := c.sortByInstant(); err != nil {
		return Series{}, err
	}
	s := Series{Column: t.Columns[r.Value], Zone: c.loc.String()}
	if err := t.fillPoints(&s, c.rows, r, opts, want); err != nil {
		return Series{}, err
	}
	if err := s.checkJumps(t.Name, opts); err != nil {
		return Series{}, err
	}
	s.Notes = t.Notes
	return s, nil
}

func (t *Table) noTimeError() error {
	return workload.Errorf(workload.Invalid, "%s: %q is not a time: use 2026-11-20, 2026-11-20T15 or RFC 3339", t.RowLocation(0), Cell(t.Rows[0], 0)).
		Hint("one column has to give the time; these were found: %s", JoinNames(t.Columns))
}

// hasUnreadLocalTimes reports whether the chosen times state their zone and another column's do not. The zone
// option is then meant for that other column.
func (t *Table) hasUnreadLocalTimes(r Roles) bool {
	return t.hasZone(r.Time) && slices.ContainsFunc(t.TimeColumns(), func(c int) bool { return !t.hasZone(c) && !publicationTimeName.MatchString(t.Columns[c]) })
}

// DropFooter removes totals and remarks, which are the rows without a time at the end of a table.
func (t *Table) DropFooter(r Roles) {
	n := len(t.Rows)
	for n > 1 {
		at := Cell(t.Rows[n-1], r.Time)
		if _, ok := t.parseTime(at); ok || (strings.ContainsAny(at, "0123456789") && !IsMissing(Cell(t.Rows[n-1], r.Value))) {
			break
		}
		n--
	}
	if n < len(t.Rows) && t.Lines != nil {
		t.AddNote("skipped text below the table: %.200q", strings.TrimSpace(strings.Join(t.Rows[n], " ")))
	}
	t.Rows = t.Rows[:n]
}

// checkOneSeries refuses a table that mixes several series, such as the prices of several areas. It recognises one
// by two rows that have the same time and differ in a text column.
func (t *Table) checkOneSeries(r Roles, rows []parsedRow) error {
	var labels []int
	numbers := append(t.TimeColumns(), t.NumberColumns(r)...)
	for c, name := range t.Columns {
		if c == r.hour || c == r.hourPart || c == r.zone || c == r.repeatedHour || metadataKind(name) != "" || slices.Contains(numbers, c) {
			continue
		}
		first := Cell(t.Rows[rows[0].index], c)
		if slices.ContainsFunc(rows, func(r parsedRow) bool { return Cell(t.Rows[r.index], c) != first }) {
			labels = append(labels, c)
		}
	}
	if len(labels) == 0 {
		return nil
	}
	type when struct {
		at                   timestamp
		hour, quarter, again string
	}
	seen := make(map[when]int, len(rows))
	for _, row := range rows {
		cells := t.Rows[row.index]
		key := when{hour: Cell(cells, r.hour), quarter: Cell(cells, r.hourPart), again: Cell(cells, r.repeatedHour)}
		key.at, _ = t.parseTime(Cell(cells, r.Time)) // Parsing drops the end of an interval.
		other, again := seen[key]
		if !again {
			seen[key] = row.index
			continue
		}
		for _, c := range labels {
			if Cell(cells, c) != Cell(t.Rows[other], c) {
				return t.ambiguousRowsError(row.index, r, c)
			}
		}
	}
	return nil
}

// ambiguousRowsError returns an error that asks the user to select one of a table's series with a filter on column.
func (t *Table) ambiguousRowsError(row int, r Roles, column int) error {
	name, values := t.Columns[column], t.distinctValues(column)
	return ask(workload.Errorf(workload.Invalid, "%s: there are several rows for %s, which differ in %q", t.RowLocation(row), strings.TrimSpace(Cell(t.Rows[row], r.Time)), name),
		question{key: "where", values: []string{name + "=" + values[0]}, comment: "; there are " + JoinNames(values)})
}
