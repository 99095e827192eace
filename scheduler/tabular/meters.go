package tabular

import (
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// These patterns match the column names of meter files, and the words for each direction of energy.
var (
	meterName           = pattern.New(`^(esi ?id|mpan|mprn|nmi|cups|pod|ean|prm|malo|melo|icp|(meter|metering point|service point|usage point|device|serial)( (id|no\.?|number|name|serial|serial number))?|z\x{e4}hl(er|punkt)\w*|m(arkt|ess)lokation\w*)$`)
	flowName            = pattern.New(`flow|direction|richtung|consumption|generation|channel|register|type|obis`)
	notConsumptionWords = pattern.New(`(?i)surplus|generat|export|feed.?in|einspeis|erzeug|produc|reactive|blind|varh?\b|\b[2-8]\.(8|29)\.\d`)
	consumptionWords    = pattern.New(`(?i)consum|import|bezug|verbrauch|usage`)
)

// Meter holds the readings of one meter. Unit is set if the file states a unit outside the column's name.
type Meter struct {
	Name, Unit string
	Series
}

// ReadMeters reads the consumption of each meter in a supplier's file, from one column or several. It leaves
// out exported and reactive energy.
func ReadMeters(path string, columns []string, opts Options) (meters []Meter, notes []string, err error) {
	in, err := DecodeFile(path)
	if err != nil {
		return nil, nil, err
	}
	opts.Bounded, opts.AnyCurrency = true, true // Consumption may jump by any factor.
	if len(columns) == 0 {
		columns = []string{""}
	}
	for _, opts.Column = range columns {
		t, err := parseTable(path, in, &opts)
		if err != nil {
			return nil, nil, WithFlagHint(err)
		}
		some, err := t.splitByMeter(opts)
		if err != nil {
			return nil, nil, WithFlagHint(err)
		}
		meters, notes = append(meters, some...), append(notes, t.Notes...)
	}
	for _, m := range meters {
		notes = append(notes, m.Notes...)
	}
	slices.Sort(notes)
	return meters, slices.Compact(notes), nil
}

func (t *Table) splitByMeter(opts Options) ([]Meter, error) {
	if err := t.Filter(opts.Where); err != nil {
		return nil, err
	}
	var idColumns []int
	for c, name := range t.Columns {
		if meterName.MatchString(NormalizeWords(name)) {
			idColumns = append(idColumns, c)
		} else if _, picked := opts.Where[name]; !picked && (flowName.MatchString(NormalizeWords(name)) || metadataKind(name) == "unit") {
			t.keepConsumption(c)
		}
	}
	opts.Where = nil
	tableByMeter := map[string]*Table{}
	var names []string
	for i, row := range t.Rows {
		var words []string
		for _, c := range idColumns {
			words = append(words, trimCell(Cell(row, c)))
		}
		name := strings.Join(words, " ")
		// A row without a time is a total.
		if i > 0 && len(idColumns) > 0 && !slices.ContainsFunc(row, func(c string) bool { return IsTime(c) || isNumericTime(c) }) {
			continue
		}
		if tableByMeter[name] == nil {
			own := *t
			own.Rows, own.Lines, own.Notes = nil, nil, nil
			tableByMeter[name], names = &own, append(names, name)
		}
		tableByMeter[name].Rows = append(tableByMeter[name].Rows, row)
		if t.Lines != nil {
			tableByMeter[name].Lines = append(tableByMeter[name].Lines, t.Lines[i])
		}
	}
	if len(names) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: no row is of energy that was drawn", t.HeaderLocation()).Hint("columns: %s", JoinNames(t.Columns))
	}
	var out []Meter
	for _, name := range names {
		own := tableByMeter[name]
		for _, c := range idColumns {
			own.clearColumn(c)
		}
		s, err := own.toSeries(opts)
		if err == nil {
			err = s.checkNotCumulative(t.Name)
		}
		if err != nil {
			return nil, err
		}
		out = append(out, Meter{name, own.metadataValue("unit"), s})
	}
	return out, nil
}

// keepConsumption drops the rows that a column marks as exported or reactive energy.
func (t *Table) keepConsumption(column int) {
	var rows [][]string
	var lines []int
	word := ""
	for i, row := range t.Rows {
		if c := Cell(row, column); notConsumptionWords.MatchString(c) && (!consumptionWords.MatchString(c) || strings.Contains(strings.ToLower(c), "reactive")) {
			word = strings.TrimSpace(c)
			continue
		}
		rows = append(rows, row)
		if t.Lines != nil {
			lines = append(lines, t.Lines[i])
		}
	}
	if word != "" {
		t.AddNote("%d readings are left out, as they are of no energy that was drawn: %q", len(t.Rows)-len(rows), word)
		t.Rows, t.Lines = rows, lines
	}
}

// checkNotCumulative refuses a meter's running total, which it recognises by values that only rise.
func (s Series) checkNotCumulative(file string) error {
	const minPoints = 8
	var first, last *big.Rat
	for _, p := range s.Points {
		v, ok := new(big.Rat).SetString(p.Value)
		if !ok || len(s.Points) < minPoints || (last != nil && v.Cmp(last) <= 0) {
			return nil
		}
		last = v
		if first == nil {
			first = v
		}
	}
	if grown := new(big.Rat).Sub(last, first); grown.Cmp(first) > 0 && len(s.Points) < 100 {
		return nil
	}
	return workload.Errorf(workload.Invalid, "%s: expected the energy of each interval in %q, and found a running total, from %s to %s", file, s.Column, s.Points[0].Value, s.Points[len(s.Points)-1].Value).
		Hint("export the load profile, or give the difference with --kwh")
}
