package tabular

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
	"github.com/sluice-project/sluice/workload/pattern"
)

// A file has its registers in columns or in rows. The same words choose among both, and a register that they do
// not cover leads to a question.

// These patterns match column names after NormalizeWords.
var (
	meterName     = pattern.New(`^(esi ?id|mpan|mprn|nmi|cups|pod|ean(.?code)?|(identifiant )?prm|malo|melo|icp|(meter|metering point|service point|usage point|device|serial)( (id|no\.?|number|name|serial|serial number))?|z\x{e4}hl(er(nummer|nr|id)?|punkt\w*)|m(arkt|ess)lokation\w*)$`)
	flowName      = pattern.New(`flow|direction|richtung|consumption|generation|channel|regist[er]|type|obis|grandeur`)
	directionName = pattern.New(`flow|direction|richtung|channel`)
	qualityName   = pattern.New(`status|[qk][uvw]alit|estimat|flag|version|notes?$`)
	// otherQuantityName matches numbers that are no readings, whatever else their name says.
	otherQuantityName = pattern.New(`cost|price|preis|kosten|temp[e\x{e9}]r|factor|[$€£%°]|(/ ?|per )[km]wh`)
)

// These patterns match the name of a register after SplitWords, be it a column's name or a cell. The codes are
// those of OBIS.
var (
	importWords   = pattern.New(`(?i)cons[uo]m|import|delivered|usage|bezug|verbrauch|afname|verbruik|f[o\x{f6}]rbru[kg]|soutir|\b1\.(8|9|29)\.\d|\ba\+|\+a\b`)
	exportWords   = pattern.New(`(?i)surplus|generat|e(x|ks)port|received|feed.?in|einspeis|erzeug|produ([ck]ti|ced|cci|ksj)|inje[ck]t|teruglever|vertid|\ba-($|[ )])`)
	fromGridWords = pattern.New(`(?i)from (the )?grid`)
	// neverDrawnWords overrule importWords, as in "reactive import".
	neverDrawnWords = pattern.New(`(?i)r[e\x{e9}]a[ck]ti|blind|indu[ck]ti|capaciti|varh?\b|\b[km]vah?\b|\bgas\b|to (the )?grid|self.?cons|autocons|eigenverbr|\b[2-9]\.(5|8|9|29)\.\d`)
	// tariffWords name the registers that divide consumption by the time of use.
	tariffWords     = pattern.New(`(?i)\b(day|night|(on|off|mid)?peak|shoulder|dag|nacht|tag|dal|normaal|bas|haut|pleines|creuses|[hn]t|h[pc]|t[1-4]|(hoch|nieder)tarif|(tariff?|rate) ?[1-4]|1\.8\.[1-4])\b`)
	totalWords      = pattern.New(`(?i)\b((sub)?total|totaal|sum|summe|gesamt\w*|1\.8\.0)\b`)
	maximumWords    = pattern.New(`(?i)\bmax|\bpeak`)
	netWords        = pattern.New(`(?i)\bnet\b`)
	cumulativeWords = pattern.New(`(?i)[ck]umul|(hler|meter)stand|\bindex\b|counter|register|meter read|\b1\.8\.\d`)
)

// isNotDrawn reports whether a register's name means something else than active energy from the grid.
func isNotDrawn(name string) bool {
	name = SplitWords(name)
	return neverDrawnWords.MatchString(name) || (exportWords.MatchString(name) && !importWords.MatchString(name) && !fromGridWords.MatchString(name))
}

func isDrawn(name string) bool {
	return !isNotDrawn(name) && (importWords.MatchString(name) || fromGridWords.MatchString(SplitWords(name)))
}

// addUp reports whether all registers are times of use of the same thing, so that their names differ in nothing else.
func addUp(names []string) bool {
	rest := func(name string) string {
		return foldName(tariffWords.ReplaceAllString(SplitWords(name), ""))
	}
	return !slices.ContainsFunc(names, func(name string) bool {
		return !tariffWords.MatchString(SplitWords(name)) || rest(name) != rest(names[0])
	})
}

// narrow returns the items that pass a test, or all if none does.
func narrow[T any](items []T, test func(T) bool) []T {
	if !slices.ContainsFunc(items, test) {
		return items
	}
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !test(item) })
}

// likeliest returns the register that a question offers first.
func likeliest(names []string) string {
	names = narrow(names, func(name string) bool { return !isNotDrawn(name) })
	return narrow(narrow(names, totalWords.MatchString), isDrawn)[0]
}

// numberEqualNames gives each column a name of its own, so that an answer can choose it.
func (t *Table) numberEqualNames() {
	seen := map[string]int{}
	for c, name := range t.Columns {
		seen[name]++
		if name == "" {
			t.Columns[c] = fmt.Sprint("column ", c+1)
		} else if seen[name] > 1 {
			t.Columns[c] = fmt.Sprintf("%s #%d", name, seen[name])
		}
	}
}

// codeOrID matches digits that are no quantity, such as 1.8.0 or a metering point's number.
var codeOrID = pattern.New(`\..*\.|^\d{13}|E\+1[2-9]$`)

// hasReadings reports whether a column has numbers. It takes no sample, which could miss a register that is
// empty for most of the day.
func (t *Table) hasReadings(column int) bool {
	return slices.ContainsFunc(t.distinctValues(column), func(cell string) bool {
		digits, beside := SplitAmount(cell)
		return (!codeOrID.MatchString(digits) || HasDigitGroups(digits)) && IsDecimal(StripSeparators(digits)) && (beside == "" || unitNamed(beside) != nil)
	})
}

// chooseColumns returns the columns whose readings add up, and sets the labels. word is the user's choice, if any.
func (m *meterReader) chooseColumns(t *Table, word string) ([]int, error) {
	var numbers []int
	r := m.roles
	for c, name := range t.Columns {
		words := NormalizeWords(name)
		switch {
		case slices.Contains([]int{r.Time, r.hour, r.hourPart, r.zone, r.repeatedHour}, c), t.MostCells(c, IsTime), t.MostCells(c, isTimeOfDay):
		case t.hasReadings(c) && !meterName.MatchString(words) && !idName.MatchString(name) && !durationName.MatchString(name) && !slices.Contains(m.picked, c):
			numbers = append(numbers, c)
		default:
			m.labels = append(m.labels, c)
		}
	}
	if len(numbers) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: no column has readings", t.HeaderLocation()).Hint("export a period that has readings; columns: %s", JoinNames(t.Columns))
	}
	found := t.matchingColumns(word, numbers)
	if word == "" {
		found = t.consumptionColumns(numbers)
	}
	names := t.ColumnNames(found)
	switch {
	case len(found) == 0 && word != "":
		return nil, t.askColumn(numbers, fmt.Sprintf("there is no column %q with readings", word))
	case len(found) == 0:
		return nil, t.askColumn(numbers, "no column is of energy that was drawn")
	case len(found) > 1 && !addUp(names):
		return nil, t.askColumn(found, fmt.Sprintf("the readings may be in any of %d columns", len(found)))
	}
	others := slices.DeleteFunc(numbers, func(c int) bool { return slices.Contains(found, c) })
	if len(others) > 0 && word == "" {
		m.note("these columns are left out: %s", JoinNames(t.ColumnNames(others)))
	}
	for _, c := range others { // Whole numbers without a unit may be those of channels or contracts.
		if name := t.Columns[c]; unitIn(name) == nil && !isNotDrawn(name) && !t.hasSeparators(t.Sample(c)) {
			m.labels = append(m.labels, c)
		}
	}
	return found, nil
}

// consumptionColumns returns the columns whose names fit best. The energy of intervals goes before power, running
// totals and net energy, which files give beside it.
func (t *Table) consumptionColumns(numbers []int) []int {
	found := slices.DeleteFunc(slices.Clone(numbers), func(c int) bool {
		return isNotDrawn(t.Columns[c]) || otherQuantityName.MatchString(NormalizeWords(t.Columns[c]))
	})
	for _, fits := range []func(name string) bool{
		func(name string) bool { return !unitIn(name).isPower() || !maximumWords.MatchString(SplitWords(name)) },
		func(name string) bool { return unitIn(name) != nil || !qualityName.MatchString(NormalizeWords(name)) },
		func(name string) bool { return unitIn(name) != nil || isDrawn(name) || tariffWords.MatchString(name) },
		func(name string) bool { return !unitIn(name).isPower() },
		func(name string) bool { return !cumulativeWords.MatchString(SplitWords(name)) },
		func(name string) bool { return !netWords.MatchString(SplitWords(name)) },
	} {
		found = narrow(found, func(c int) bool { return fits(t.Columns[c]) })
	}
	return found
}

func (t *Table) askColumn(columns []int, problem string) error {
	return ask(workload.Errorf(workload.Invalid, "%s: %s", t.HeaderLocation(), problem), question{
		key: "column", values: []string{likeliest(t.ColumnNames(columns))},
		comment: ", and repeat it for each column that adds to it; columns: " + JoinNames(t.ColumnNames(columns)),
	})
}

// keepConsumption leaves out the rows that a label marks as exported energy, reactive energy, another commodity or
// the sum of the meters. Only a column of registers counts, because a meter may be called "Production hall".
func (m *meterReader) keepConsumption(t *Table) (*Table, error) {
	for _, c := range m.labels {
		name, values := NormalizeWords(t.Columns[c]), t.distinctValues(c)
		unwanted := isNotDrawn
		switch {
		case slices.Contains(m.picked, c):
			continue
		case c == m.unitColumn:
			unwanted = func(cell string) bool { return isNotDrawn(cell) || otherUnit.MatchString(cell) }
		case meterName.MatchString(name) && len(values) > 1 && slices.ContainsFunc(values, totalWords.MatchString):
			return nil, m.askRows(t, 0, c, "one of the meters may be the sum of the others")
		case !flowName.MatchString(name) && !slices.ContainsFunc(values, isDrawn):
			continue
		}
		unwanted = memoize(unwanted)
		kept := t.subset(func(row []string) bool { return !unwanted(trimCell(Cell(row, c))) })
		if len(kept.Rows) == len(t.Rows) {
			continue
		}
		if len(kept.Rows) == 0 {
			return nil, workload.Errorf(workload.Invalid, "%s: no row contains energy consumption: column %q has only %s", t.HeaderLocation(), t.Columns[c], JoinNames(values)).Hint("download the consumption readings from your utility")
		}
		m.note("left out as no energy that was drawn: %s of %s", display.Count(int64(len(t.Rows)-len(kept.Rows)), "reading"), JoinNames(narrow(values, unwanted)))
		t = kept
	}
	return t, m.checkDirections(t)
}

// checkDirections asks about unknown codes for the direction. Rows of different meters or times would add up
// without a conflict.
func (m *meterReader) checkDirections(t *Table) error {
	for _, c := range m.labels {
		if !directionName.MatchString(NormalizeWords(t.Columns[c])) || slices.Contains(m.picked, c) {
			continue
		}
		values := t.distinctValues(c)
		if len(values) > 1 && !addUp(values) && slices.ContainsFunc(values, func(v string) bool { return !isDrawn(v) }) {
			return m.askRows(t, 0, c, fmt.Sprintf("%q does not show which rows are of energy that was drawn", t.Columns[c]))
		}
	}
	return nil
}

// memoize spares a function the labels that it has seen, as most rows repeat them.
func memoize[T any](f func(string) T) func(string) T {
	results := map[string]T{}
	return func(label string) T {
		result, known := results[label]
		if !known {
			result = f(label)
			results[label] = result
		}
		return result
	}
}

// findRegisterColumn returns the column by which two rows for the same time belong to registers that add up.
func (m *meterReader) findRegisterColumn(t *Table, a, b int) (int, error) {
	differing := slices.DeleteFunc(slices.Clone(m.labels), func(c int) bool {
		if trimCell(Cell(t.Rows[a], c)) == trimCell(Cell(t.Rows[b], c)) {
			return true
		}
		// A row's quality, serial number or minute names no register.
		isSerial := (len(t.distinctValues(c)) > 20 && len(trimCell(Cell(t.Rows[a], c))) < 6) || strings.HasPrefix(foldName(t.Columns[c]), "min")
		return !slices.Contains(m.picked, c) && (isSerial || qualityName.MatchString(NormalizeWords(t.Columns[c])))
	})
	problem := "there are several rows for " + strings.TrimSpace(Cell(t.Rows[b], m.roles.Time)+" "+Cell(t.Rows[b], m.roles.hour))
	if len(differing) == 0 {
		return 0, workload.Errorf(workload.Invalid, "%s: %s", t.RowLocation(b), problem).
			Hint("keep one row for each meter and interval, with its time of day; if the clocks go back then, the times are in another zone")
	}
	for _, c := range differing {
		if slices.Contains(m.picked, c) || addUp(t.distinctValues(c)) {
			return c, nil
		}
	}
	differing = narrow(differing, func(c int) bool { return slices.ContainsFunc(t.distinctValues(c), isDrawn) })
	c := narrow(differing, func(c int) bool { return flowName.MatchString(NormalizeWords(t.Columns[c])) })[0]
	return 0, m.askRows(t, b, c, fmt.Sprintf("%s, which differ in %q", problem, t.Columns[c]))
}

// askRows asks which values of a column count. It offers the likeliest one together with those that take turns
// with it, so that the day's register does not come without the night's.
func (m *meterReader) askRows(t *Table, row, column int, problem string) error {
	values := t.distinctValues(column)
	times := map[string][]string{}
	for _, cells := range t.Rows {
		value := trimCell(Cell(cells, column))
		times[value] = append(times[value], Cell(cells, m.roles.Time)+Cell(cells, m.roles.hour))
	}
	best := likeliest(values)
	firstWord, _, _ := strings.Cut(best, " ")
	taken := map[string]bool{}
	var answers []string
	for i, value := range append([]string{best}, values...) {
		if i > 0 && (!strings.HasPrefix(value, firstWord+" ") || slices.ContainsFunc(times[value], func(at string) bool { return taken[at] })) {
			continue
		}
		answers = append(answers, t.Columns[column]+"="+value)
		for _, at := range times[value] {
			taken[at] = true
		}
	}
	return ask(workload.Errorf(workload.Invalid, "%s: %s", t.RowLocation(row), problem), question{
		key: "where", values: answers, together: true,
		comment: ", or the values that count, which add up; there are " + JoinNames(values),
	})
}
