package tabular

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// readingUnit is a unit of energy or of mean power.
type readingUnit struct {
	name string
	size int64 // One unit is this many watt-hours or watts.
}

var readingUnits = []*readingUnit{{"Wh", 1}, {"kWh", 1e3}, {"MWh", 1e6}, {"GWh", 1e9}, {"W", 1}, {"kW", 1e3}, {"MW", 1e6}}

func (u *readingUnit) isPower() bool { return u != nil && strings.HasSuffix(u.name, "W") }

var (
	unitColumnName = pattern.New(`(?i)\buom\b|^unit(s|e|\x{e9}| of measure\w*)?( #\d+)?$|einheit|eenheid|enhe[dt]|unidad`)
	otherUnit      = pattern.New(`(?i)^(m3|m³|therms?|[ch]cf|gal(lons)?|v|a|vah?)$`)
	unitInText     = pattern.New(`([kmg]wh(?:/h\b)?|\bwh\b|kw\b|\bmw\b|\bw\b)`)
	// wattsInText tells watts from the W in a name or an address.
	wattsInText = pattern.New(`(^|[(\[]|(\b[ie]n|power|load|demand|leistung|puissance|:) )w($|[)\]])`)
	// ratingOrPrice matches texts such as "500 kW", "KW 10" for a German week, "Peak (kW): 12" and "ct/kWh".
	ratingOrPrice = pattern.New(`(?i)[\d/] ?[kmg]?wh?\b|\bkw ?\d|w[h)\]]*: ?\d|per [km]w`)
	spelledUnits  = strings.NewReplacer("_", " ", "kilo", "k", "mega", "m", "watt-hours", "wh", "watt hours", "wh", "watt-hour", "wh", "watt hour", "wh", "watthours", "wh",
		"wattstunden", "wh", "watts", "w", "watt", "w", "w·h", "wh", "w.h", "wh", "w-h", "wh", "w h)", "wh)", "w/h", "wh", "квт", "kw", "мвт", "mw")
)

// unitNamed returns the unit that a text consists of, or nil.
func unitNamed(text string) *readingUnit {
	for _, u := range readingUnits {
		if strings.EqualFold(strings.TrimSpace(text), u.name) {
			return u
		}
	}
	return nil
}

// isValue reports whether a cell is an amount, or a number with a unit of energy or power.
func isValue(cell string) bool {
	_, beside := SplitAmount(cell)
	return isAmount(cell) || unitNamed(beside) != nil
}

// unitIn returns the unit that a name mentions, or nil if it has none or several.
func unitIn(name string) (found *readingUnit) {
	text := spelledUnits.Replace(normalizeUnit(trimCell(name)))
	for _, m := range unitInText.FindAllStringSubmatch(text, -1) {
		u := unitNamed(strings.TrimSuffix(m[1], "h/h"))
		if u == unitNamed("W") && !wattsInText.MatchString(text) {
			continue
		}
		if found != nil && u != found {
			return nil
		}
		found = u
	}
	return found
}

// unitInLabel is like unitIn for a cell or title, where a unit may be that of a rating or a price.
func unitInLabel(text string) *readingUnit {
	if ratingOrPrice.MatchString(text) {
		return nil
	}
	return unitIn(text)
}

// titleUnit returns the only unit that the lines above the header state, or nil. A figure such as "Peak (kW);12"
// says nothing about the readings.
func (t *Table) titleUnit() (found *readingUnit) {
	for _, row := range t.titles {
		for c, cell := range row {
			u := unitInLabel(cell)
			if u == nil || isAmount(Cell(row, c-1)) || (unitNamed(cell) == nil && isAmount(Cell(row, c+1))) {
				continue
			}
			if found != nil && u != found {
				return nil
			}
			found = u
		}
	}
	return found
}

// findUnit looks for the unit of the current column in its name, then in a label, and then above the header.
func (m *meterReader) findUnit(t *Table) {
	m.unitColumn = -1
	isNamed := func(c int) bool { return unitColumnName.MatchString(SplitWords(t.Columns[c])) }
	// A lone W is also a status, so it needs a column that is called a unit.
	hasUnit := func(cell string) bool { return len(cell) > 1 && unitInLabel(cell) != nil }
	columns := slices.DeleteFunc(slices.Clone(m.labels), func(c int) bool { return !isNamed(c) && !slices.ContainsFunc(t.distinctValues(c), hasUnit) })
	if len(columns) > 0 {
		m.unitColumn = narrow(narrow(columns, isNamed), func(c int) bool { return c > m.roles.Value })[0]
	}
	inName, outside := unitIn(t.Columns[m.roles.Value]), cmp.Or(unitInLabel(t.metadata["unit"]), t.titleUnit())
	m.unitOf = memoize(func(label string) *readingUnit { return cmp.Or(inName, unitInLabel(label), outside) })
}

// rowUnit returns the unit of a row's value. beside is the text next to the number in its cell.
func (m *meterReader) rowUnit(t *Table, row int, beside string) (*readingUnit, error) {
	stated, given := cmp.Or(unitNamed(beside), m.unitOf(Cell(t.Rows[row], m.unitColumn))), unitNamed(m.opts.Unit)
	switch {
	case stated == nil && given == nil:
		return nil, askReadingUnit(workload.Errorf(workload.Invalid, "%s: cannot determine the unit of the readings in %q", t.RowLocation(row), t.Columns[m.roles.Value]))
	case stated != nil && given != nil && stated != given:
		m.note("the file gives %q in %s, but it is read in %s as you ask", t.Columns[m.roles.Value], stated.name, given.name)
	}
	return cmp.Or(given, stated), nil
}

func askReadingUnit(err *workload.Error) error {
	return ask(err, question{key: "unit", values: []string{"kWh", "kW"}, comment: " for mean power; Wh, MWh, W and MW work too"})
}
