package tabular

import (
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// What the columns of meters' files are called, and what they say of energy that was not drawn.
var (
	meterName = pattern.New(`^(esi ?id|mpan|mprn|nmi|cups|pod|ean|prm|malo|melo|icp|(meter|metering point|service point|usage point|device|serial)( (id|no\.?|number|name|serial|serial number))?|z\x{e4}hl(er|punkt)\w*|m(arkt|ess)lokation\w*)$`)
	flowName  = pattern.New(`flow|direction|richtung|consumption|generation|channel|register|type|obis`)
	notDrawn  = pattern.New(`(?i)surplus|generat|export|feed.?in|einspeis|erzeug|produc|reactive|blind|varh?\b|\b[2-8]\.(8|29)\.\d`)
	drawn     = pattern.New(`(?i)consum|import|bezug|verbrauch|usage`)
)

// Meter is the readings of one. Unit is what the file says of them beside their column.
type Meter struct {
	Name, Unit string
	Series
}

// ReadMeters reads the energy that each meter of a supplier's file counted, of one column or of
// several. Energy that was fed into the grid is left out, as is reactive energy.
func ReadMeters(path string, columns []string, ask Options) (meters []Meter, notes []string, err error) {
	in, err := DecodeFile(path)
	if err != nil {
		return nil, nil, err
	}
	ask.Bounded, ask.AnyCurrency = true, true // consumption may leap
	if len(columns) == 0 {
		columns = []string{""}
	}
	for _, ask.Column = range columns {
		t, err := tableOf(path, in, &ask)
		if err != nil {
			return nil, nil, WithFlagHint(err)
		}
		some, err := t.meters(ask)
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

func (t *Table) meters(ask Options) ([]Meter, error) {
	if err := t.Filter(ask.Where); err != nil {
		return nil, err
	}
	var ids []int
	for c, name := range t.Columns {
		if meterName.MatchString(NormalizeWords(name)) {
			ids = append(ids, c)
		} else if _, picked := ask.Where[name]; !picked && (flowName.MatchString(NormalizeWords(name)) || factOf(name) == "unit") {
			t.onlyDrawn(c)
		}
	}
	ask.Where = nil
	of := map[string]*Table{}
	var names []string
	for i, row := range t.Rows {
		var words []string
		for _, c := range ids {
			words = append(words, bareWord(Cell(row, c)))
		}
		name := strings.Join(words, " ")
		if i > 0 && len(ids) > 0 && !slices.ContainsFunc(row, func(c string) bool { return IsTime(c) || isNumberedTime(c) }) { // a sum below the rows
			continue
		}
		if of[name] == nil {
			own := *t
			own.Rows, own.Lines, own.Notes = nil, nil, nil
			of[name], names = &own, append(names, name)
		}
		if of[name].Rows = append(of[name].Rows, row); t.Lines != nil {
			of[name].Lines = append(of[name].Lines, t.Lines[i])
		}
	}
	if len(names) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: no row is of energy that was drawn", t.HeaderLocation()).Hint("columns: %s", JoinNames(t.Columns))
	}
	var out []Meter
	for _, name := range names {
		own := of[name]
		for _, c := range ids {
			own.drop(c)
		}
		s, err := own.series(ask)
		if err == nil {
			err = s.perInterval(t.Name)
		}
		if err != nil {
			return nil, err
		}
		out = append(out, Meter{name, own.fact("unit"), s})
	}
	return out, nil
}

// onlyDrawn leaves out the rows that a column marks as another energy.
func (t *Table) onlyDrawn(column int) {
	var rows [][]string
	var lines []int
	word := ""
	for i, row := range t.Rows {
		if c := Cell(row, column); notDrawn.MatchString(c) && (!drawn.MatchString(c) || strings.Contains(strings.ToLower(c), "reactive")) {
			word = strings.TrimSpace(c)
			continue
		}
		if rows = append(rows, row); t.Lines != nil {
			lines = append(lines, t.Lines[i])
		}
	}
	if word != "" {
		t.AddNote("%d readings are left out, as they are of no energy that was drawn: %q", len(t.Rows)-len(rows), word)
		t.Rows, t.Lines = rows, lines
	}
}

// perInterval refuses the running total of a meter, which only ever grows, and slowly.
func (s Series) perInterval(file string) error {
	const telling = 8
	var first, last *big.Rat
	for _, p := range s.Points {
		v, ok := new(big.Rat).SetString(p.Value)
		if !ok || len(s.Points) < telling || last != nil && v.Cmp(last) <= 0 {
			return nil
		}
		if last = v; first == nil {
			first = v
		}
	}
	if grown := new(big.Rat).Sub(last, first); grown.Cmp(first) > 0 && len(s.Points) < 100 {
		return nil
	}
	return workload.Errorf(workload.Invalid, "%s: expected the energy of each interval in %q, and found a running total, from %s to %s", file, s.Column, s.Points[0].Value, s.Points[len(s.Points)-1].Value).
		Hint("export the load profile, or give the difference with --kwh")
}
