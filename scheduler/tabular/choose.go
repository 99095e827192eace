package tabular

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// roles says what the columns of a table are for; -1 is none.
type Roles struct {
	Time    int // times, or days
	hour    int // the time of day, or the number of the hour, beside days
	quarter int // the part of the hour
	zone    int // the zone of each row's time
	again   int // whether an hour is the second of its name
	Value   int
}

var (
	timeName = pattern.New(`(?i)time|date|datum|zeit|stamp|start|begin|from|unix|epoch|_at$|_ts$|At$|tid|fecha|data|dzie|den\b|tarih|дата|^(at|x|t|ts|0)$`)
	endName  = pattern.New(`(?i)\b(end|ending|ends|to|until|bis|ende|fin|slut)\b|(^|_)(end|to)(_|$)|(?-i:[a-z](End|Ending|To)$)|valid_to|interval ?end`)
	// endHour are the short words for an hour that is named by its end.
	endHour = pattern.New(`(?i)\bhe\b`)
	// lateName is when something was written down, not when it holds.
	lateName = pattern.New(`(?i)updat|creat|publish|modif|fetched|version|deadline|revis`)
	hourName = pattern.New(`(?i)hour|\bhe\b|_hr\b|stunde|uhrzeit|\bvon\b|anfang|\bstart|begin|heure|hora|\bora\b|godz|hodin|\buur\b|\btime\b|timme|\btime|saat|час|interval|p[eé]riod|quarter|viertel|block|\bmtu\b|\bisp\b`)
	// onlyHour is a name that tells the hour also where no day is there twice.
	onlyHour = pattern.New(`(?i)\bhours?\b|hour ?(ending|beginning)|delivery ?hour|(^|_)(hour|hr)(_|$)|\bhe\b|stunde|uhrzeit|heure|\bhora\b|godz|hodin|\buur\b|timme|\bsaat\b|\bчас\b|^час$`)
	justHour = pattern.New(`(?i)^(hour|hour ?(ending|beginning)|delivery ?hour|he|stunde|heure|hora|ora|час)$`)
	partName = pattern.New(`(?i)interval|quarter|viertel`)
	foldName = pattern.New(`(?i)dst|repeated|sommerzeit`)
	idName   = pattern.New(`(?i)(^|_)(id|nr|#|position|sequence|height)$|^ptid$|^#$|_id(_|$)|^(esi ?id|mpan|mprn|nmi|ean|meter[ _]?(id|no\.?|number))$`)
	sumName  = pattern.New(`(?i)aggregat|average|summary|statistic`)
)

// sample yields some rows of a column, from all over the table, that have a value.
func (t *Table) Sample(column int) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := 0; i < len(t.Rows); i += max(1, len(t.Rows)/40) {
			if c := Cell(t.Rows[i], column); !IsMissing(c) && !IsUnconfirmed(c) && !yield(c) {
				return
			}
		}
	}
}

// most reports whether most cells of a column that have a value pass a test.
func (t *Table) MostCells(column int, test func(string) bool) bool {
	yes, all := 0, 0
	for c := range t.Sample(column) {
		if all++; test(c) {
			yes++
		}
	}
	return yes*2 > all
}

// timeColumns lists the columns with times, also as numbers where the name or the
// place says so.
func (t *Table) TimeColumns() []int {
	var out []int
	for i, name := range t.Columns {
		if t.MostCells(i, IsTime) || (i == 0 || timeName.MatchString(name)) && t.MostCells(i, isNumberedTime) {
			out = append(out, i)
		}
	}
	return out
}

// numbers lists the columns that may be the value.
func (t *Table) NumberColumns(r Roles) []int {
	return slices.DeleteFunc(t.DataColumns(r), func(c int) bool { return idName.MatchString(t.Columns[c]) || !t.MostCells(c, isAmount) })
}

// others lists the columns that do not say when, or in what.
func (t *Table) DataColumns(r Roles) []int {
	var out []int
	times := t.TimeColumns()
	for i, name := range t.Columns {
		if i != r.hour && i != r.quarter && i != r.zone && i != r.again && !slices.Contains(times, i) && factOf(name) == "" {
			out = append(out, i)
		}
	}
	return out
}

// clock finds the columns that tell when a row holds. ends is set where only the end
// of its interval is told.
func (t *Table) TimeRoles() (r Roles, ends bool) {
	r = Roles{-1, -1, -1, -1, -1, -1}
	best := -1
	for _, c := range t.TimeColumns() {
		name, score := t.Columns[c], 8
		switch {
		case lateName.MatchString(name):
			score = 0
		case endName.MatchString(name):
			score = 4
		}
		if zone, err := zoneOf(name); err == nil && zone != nil {
			score++ // of two clocks the one that is known
		}
		if score > best {
			r.Time, best = c, score
		}
	}
	if r.Time < 0 {
		return r, false
	}
	ends = best >= 4 && best < 8 || endHour.MatchString(t.Columns[r.Time])
	if c := t.endColumn(r.Time); c >= 0 && !ends {
		r.Time, ends = c, true
	}
	for i, name := range t.Columns {
		switch {
		case factOf(name) == "zone":
			r.zone = i
		case foldName.MatchString(name):
			r.again = i
		}
	}
	days, again := t.days(r.Time)
	if !days {
		return r, ends
	}
	best = -1
	for i, name := range t.Columns {
		score := 0
		switch {
		case i == r.Time || i == r.again || endName.MatchString(name) && !strings.Contains(strings.ToLower(name), "hour"):
			continue
		case t.MostCells(i, func(c string) bool { _, ok := readClock(c); return ok }):
			score = 3
		case !again && !onlyHour.MatchString(name):
			continue
		case hourName.MatchString(name) && t.MostCells(i, func(c string) bool { _, _, ok := hourNumber(c); return ok }):
			if score = 2; partName.MatchString(name) {
				score = 1
			}
		case justHour.MatchString(name) && t.filled(i): // it is refused where it cannot be read
		default:
			continue
		}
		if score > best {
			r.hour, best = i, score
		}
	}
	for i, name := range t.Columns {
		if r.hour >= 0 && i != r.hour && partName.MatchString(name) && t.MostCells(i, func(c string) bool { _, ok := partOf(c); return ok }) {
			r.quarter = i
		}
	}
	return r, ends && r.hour < 0
}

var startName = pattern.New(`(?i)start|begin|from|\bvon\b|anfang|d[e\x{e9}]but|inici|inizio|\bfra\b|\bvan\b`)

// endColumn finds the ends of intervals where they tell more than a column of times whose name
// leaves open which end they are: they have a zone, or they are the same times. -1: there are none.
func (t *Table) endColumn(at int) int {
	if days, _ := t.days(at); startName.MatchString(t.Columns[at]) || days && len(t.Rows) < 3 {
		return -1
	}
	for _, c := range t.TimeColumns() {
		if c == at || !endName.MatchString(t.Columns[c]) || lateName.MatchString(t.Columns[c]) {
			continue
		}
		end, _ := t.moment(Cell(t.Rows[0], c))
		other, _ := t.moment(Cell(t.Rows[0], at))
		if end.clock && (t.zoned(c) && !t.zoned(at) || end == other) {
			return c
		}
	}
	return -1
}

// zoned reports a column whose name or times tell their zone.
func (t *Table) zoned(column int) bool {
	zone, _ := zoneOf(t.Columns[column])
	return zone != nil || t.MostCells(column, func(c string) bool { m, _ := t.moment(c); return m.zone != "" })
}

// days reports a column of days, without a clock or always at midnight, and whether
// it names some again.
func (t *Table) days(column int) (days, again bool) {
	seen := map[int32]bool{}
	rows := 0
	for _, row := range t.Rows[:min(len(t.Rows), 200)] {
		if m, ok := t.moment(Cell(row, column)); ok {
			if m.secs != 0 {
				return false, false
			}
			seen[max(m.day[0], m.day[1])] = true
			rows++
		}
	}
	return true, len(seen) < rows
}

// matching lists the columns that a word means: by their name, by a part of their
// path, or by any part, whichever comes first.
func (t *Table) matching(word string, among []int) []int {
	_, found := t.match(word, among)
	return found
}

func (t *Table) match(word string, among []int) (level int, found []int) {
	want := plainName(word)
	for level, fits := range []func(name string) bool{
		func(name string) bool { return name == word },
		func(name string) bool { return plainName(name) == want },
		func(name string) bool { return plainName(name[strings.LastIndexByte(name, '.')+1:]) == want },
		func(name string) bool {
			return slices.ContainsFunc(strings.Split(name, "."), func(part string) bool { return plainName(part) == want })
		},
		func(name string) bool { return strings.Contains(plainName(name), want) },
	} {
		for _, c := range among {
			if fits(t.Columns[c]) {
				found = append(found, c)
			}
		}
		if len(found) > 0 {
			return level, found
		}
	}
	return 9, nil
}

// plainName is a column's name without case and separators.
func plainName(name string) string {
	return strings.NewReplacer(" ", "", "_", "", "-", "").Replace(strings.ToLower(name))
}

// names lists columns.
func (t *Table) ColumnNames(columns []int) []string {
	var out []string
	for _, c := range columns {
		out = append(out, t.Columns[c])
	}
	return out
}

// pick leaves the rows that a source asks for.
func (t *Table) Filter(where map[string]string) error {
	all := t.allColumns()
	for _, key := range slices.Sorted(maps.Keys(where)) {
		found := t.matching(key, all)
		if len(found) != 1 {
			return workload.Errorf(workload.Invalid, "%s: where names %q, which is no column, or several", t.HeaderLocation(), key).Hint("columns: %s", JoinNames(t.Columns))
		}
		c, want := found[0], bareWord(where[key])
		var rows [][]string
		var lines []int
		for i, row := range t.Rows {
			if strings.EqualFold(bareWord(Cell(row, c)), want) {
				rows = append(rows, row)
				if t.Lines != nil {
					lines = append(lines, t.Lines[i])
				}
			}
		}
		if len(rows) == 0 {
			return workload.Errorf(workload.Invalid, "%s: no row has %q under %q", t.HeaderLocation(), want, t.Columns[c]).Hint("there are %s", JoinNames(t.values(c)))
		}
		t.Rows, t.Lines, t.Unordered = rows, lines, true
	}
	return nil
}

// bareWord is a cell without the apostrophe that keeps a spreadsheet from making a number of it.
func bareWord(cell string) string { return strings.TrimPrefix(strings.TrimSpace(cell), "'") }

// values lists what a column says, each once.
func (t *Table) values(column int) []string {
	var out []string
	seen := map[string]bool{}
	for _, row := range t.Rows {
		if v := bareWord(Cell(row, column)); v != "" && !seen[v] {
			seen[v] = true
			if out = append(out, v); len(out) > 20 {
				break
			}
		}
	}
	slices.Sort(out)
	return out
}

// one makes one table of the lists of a document: the one with the column that is
// asked for, or lists of the same columns one after the other, such as today's and
// tomorrow's.
func ChooseList(lists []*Table, column string) (*Table, error) {
	best := 9
	var fit []*Table
	for _, t := range lists {
		r, _ := t.TimeRoles()
		level, found := t.match(column, t.NumberColumns(r))
		if sumName.MatchString(t.list) || slices.ContainsFunc(found, func(c int) bool { return sumName.MatchString(t.Columns[c]) }) {
			level = max(level, 5) // beside the series itself
		}
		if len(found) == 0 || level > best {
			continue
		}
		if level < best {
			best, fit = level, nil
		}
		fit = append(fit, t)
	}
	if len(fit) == 0 || best >= 5 && column == "" && !sumName.MatchString(lists[0].list) { // the first says what there is: sums are no series in its place
		return lists[0], nil
	}
	if len(fit) == 1 {
		return fit[0], nil
	}
	var names []string
	alike := true
	for _, t := range fit {
		r, _ := t.TimeRoles()
		names = append(names, t.ColumnNames(t.matching(column, t.NumberColumns(r)))...)
		alike = alike && slices.Equal(t.Columns, fit[0].Columns)
	}
	if !alike {
		return nil, fit[0].several(names)
	}
	joined := *fit[0]
	joined.Columns, joined.Rows, joined.Unordered = append(slices.Clone(joined.Columns), "list"), nil, true
	for _, t := range fit {
		name := t.list[strings.LastIndexByte(t.list, '.')+1:]
		for _, row := range t.Rows {
			row = append(slices.Clip(row), make([]string, len(t.Columns)-len(row))...)
			joined.Rows = append(joined.Rows, append(row, name))
		}
	}
	return &joined, nil
}

// several asks which of some columns is meant.
func (t *Table) several(names []string) error {
	return choice(workload.Errorf(workload.Invalid, "%s: the value may be one of %d columns", t.HeaderLocation(), len(names)), "column", names[0], "; columns: "+JoinNames(names))
}

// choose finds the column of the value.
func (t *Table) choose(r *Roles, ask Options, want Unit) error {
	numbers := t.NumberColumns(*r)
	found := t.matching(ask.Column, numbers)
	if len(found) == 0 { // a column without numbers is refused where the first stands that is none
		found = t.matching(ask.Column, t.DataColumns(*r))
	}
	if len(found) == 0 || len(numbers) > 0 && !slices.Contains(numbers, found[0]) && ask.Column == "" {
		return workload.Errorf(workload.Invalid, "%s: there is no column %q ", t.HeaderLocation(), ask.Column).Hint("columns: %s", JoinNames(t.Columns))
	}
	for _, c := range t.DataColumns(*r) { // a price that cannot be read is not to be passed over for another number
		u, _ := ParseUnit(t.Columns[c]+" "+publisherOf(t.Columns).named(t.Columns[c]), want.money)
		if ask.Column == "" && u.of != "" && !slices.Contains(found, c) && !slices.Contains(numbers, c) && slices.ContainsFunc(t.Rows, func(row []string) bool { return isAmount(Cell(row, c)) }) {
			found = append(found, c)
		}
	}
	// Of several it is the only one that has any value, or that is in the unit that is
	// asked for, or in any unit of a price.
	for _, good := range []func(column int, u Unit) bool{
		func(c int, _ Unit) bool { return t.filled(c) },
		func(_ int, u Unit) bool { return want.of != "" && u.of == want.of },
		func(_ int, u Unit) bool { return want.money != "" && u.money == want.money },
		func(_ int, u Unit) bool { return want.of == "" && u.of != "" },
	} {
		if len(found) == 1 {
			break
		}
		left := slices.DeleteFunc(slices.Clone(found), func(c int) bool {
			u, _ := t.unit(c, want.money)
			return !good(c, u)
		})
		if len(left) > 0 {
			found = left
		}
	}
	if len(found) != 1 {
		return t.several(t.ColumnNames(found))
	}
	r.Value = found[0]
	return nil
}

// filled reports a column with any value.
func (t *Table) filled(column int) bool {
	return slices.ContainsFunc(t.Rows, func(row []string) bool { return !IsMissing(Cell(row, column)) })
}

// mayBeStart reports whether a time column's name allows that it tells when a row begins. Other
// names stand for the row's end, or for the time at which it was written.
func MayBeStart(name string) bool { return !lateName.MatchString(name) && !endName.MatchString(name) }
