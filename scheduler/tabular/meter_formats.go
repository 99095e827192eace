package tabular

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// readingColumns are the columns of the table that a national meter format becomes.
var readingColumns = []string{"time", "meter", "flow", "kWh"}

var nem12Start = pattern.New(`^(sep=.\s+)?"?(100[",;|\t ]+NEM12|200[",;|\t ]+[0-9A-Z]{10,11}[",;|\t ]+[A-Z][0-9A-Z])`)

// marketTime is the clock of Australia's market, which has no summer time.
var marketTime = time.FixedZone("", 10*3600)

// readNEM12 reads AEMO's interval data. A record 200 names a channel, whose suffix begins with E
// for energy drawn and with B for energy fed in. Each 300 below it has the intervals of a day.
func readNEM12(name, text string) (*Table, error) {
	all, lines, err := ReadRows(name, []byte(text))
	if err != nil {
		return nil, err
	}
	t := &Table{Name: name, Columns: slices.Clone(readingColumns), machineWritten: true, Unordered: true}
	var meter, flow string
	var minutes, zeros int
	days := map[[2]string]int{} // It maps a meter and a day to the index of their first row.
	for i, row := range all {
		wrong := func(format string, args ...any) error {
			return workload.Errorf(workload.Invalid, "%s:%d: %w", name, lines[i], workload.Errorf(workload.Invalid, format, args...)).Hint("take the NEM12 file as the provider sent it")
		}
		switch strings.TrimSpace(row[0]) {
		default:
			return nil, wrong("expected a record 100 to 900, and found %.40q", row[0])
		case "200":
			suffix := strings.ToUpper(strings.TrimSpace(Cell(row, 4)))
			meter, flow = strings.TrimSpace(Cell(row, 1))+" "+suffix, map[string]string{"E": "consumption", "B": "export"}[suffix[:min(len(suffix), 1)]]
			power, known := powersOfTen[strings.ToLower(strings.TrimSpace(Cell(row, 7)))]
			minutes, _ = strconv.Atoi(strings.TrimSpace(Cell(row, 8)))
			zeros = power - 3
			if minutes < 1 || 1440%minutes != 0 || (flow != "" && !known) {
				return nil, wrong("expected a unit such as kWh and the minutes of an interval, and found %q and %q", Cell(row, 7), Cell(row, 8))
			}
		case "100", "400", "500", "900":
		case "300":
			day, err := time.ParseInLocation("20060102", strings.TrimSpace(Cell(row, 1)), marketTime)
			if err != nil || minutes == 0 {
				return nil, wrong("expected a day such as 20261120 below a record 200, and found %q", Cell(row, 1))
			}
			values := row[2:]
			if end := slices.IndexFunc(values, func(c string) bool { return !IsDecimal(strings.TrimSpace(c)) }); end >= 0 {
				values = values[:end]
			}
			if len(values) != 1440/minutes {
				return nil, wrong("expected %d values for intervals of %d minutes, and found %d", 1440/minutes, minutes, len(values))
			}
			// The record has reactive energy or no data.
			if flow == "" || strings.HasPrefix(strings.TrimSpace(Cell(row, 2+len(values))), "N") {
				continue
			}
			at, again := days[[2]string{meter, Cell(row, 1)}]
			if again && (at+len(values) > len(t.Rows) || t.Lines[at] != t.Lines[at+len(values)-1]) {
				return nil, wrong("the day %s appears a second time, with other intervals", Cell(row, 1))
			}
			if !again { // A later version of a day overwrites the earlier one.
				at, t.Rows, t.Lines = len(t.Rows), append(t.Rows, make([][]string, len(values))...), append(t.Lines, make([]int, len(values))...)
				days[[2]string{meter, Cell(row, 1)}] = at
			}
			for n, v := range values {
				t.Rows[at+n], t.Lines[at+n] = []string{day.Add(time.Duration(n*minutes) * time.Minute).Format(time.RFC3339), meter, flow, shiftDecimal(strings.TrimSpace(v), zeros)}, lines[i]
			}
		}
	}
	return t, nil
}

// These codes appear in a Green Button's ReadingType.
const (
	espiWattHours = "72"
	espiReverse   = "19"
	espiDelta     = "4"
)

// readGreenButton reads the watt-hours of an ESPI feed. If a usage point has intervals of several lengths,
// such as days and quarter hours, only the shortest count.
func readGreenButton(name string, root *element) (*Table, error) {
	entries := root.findAll("entry")
	if len(entries) == 0 {
		entries = []*element{root}
	}
	types, others := readingTypes(entries), []string{}
	type channel struct{ point, flow string }
	type block struct {
		channel
		kind    *element
		seconds int
		rows    [][]string
	}
	var blocks []block
	finest := map[channel]block{}
	for _, e := range entries {
		readings := e.findAll("IntervalReading")
		if len(readings) == 0 {
			continue
		}
		place := slices.Concat(links(e, "up"), links(e, "self"), []string{""})[0]
		of, _, _ := strings.Cut(place, "/IntervalBlock")
		kind := types[of]
		if kind == nil {
			kind = types[""]
			if kind == nil {
				return nil, workload.Errorf(workload.Invalid, "%s: expected a ReadingType that gives the unit of %q, and found none", name, place).Hint("download the whole Green Button file")
			}
		}
		if how := kind.value("accumulationBehaviour"); kind.value("uom") != espiWattHours || (how != "" && how != espiDelta) {
			others = append(others, "uom "+kind.value("uom"))
			continue
		}
		zeros, err := strconv.Atoi(kind.value("powerOfTenMultiplier"))
		if (err != nil && kind.value("powerOfTenMultiplier") != "") || zeros < -12 || zeros > 12 {
			return nil, workload.Errorf(workload.Invalid, "%s: expected a power of ten, and found %q", name, kind.value("powerOfTenMultiplier"))
		}
		b := block{channel: channel{flow: "consumption"}, kind: kind}
		b.point, _, _ = strings.Cut(of, "/MeterReading")
		b.point = b.point[strings.LastIndexByte(b.point, '/')+1:]
		if kind.value("flowDirection") == espiReverse {
			b.flow = "export"
		}
		b.seconds, _ = strconv.Atoi(readings[0].value("duration"))
		for _, r := range readings {
			v := r.value("value")
			if IsDecimal(v) {
				v = shiftDecimal(v, zeros-3)
			}
			b.rows = append(b.rows, []string{r.value("start"), "point " + b.point, b.flow, v})
		}
		if lowest, seen := finest[b.channel]; !seen || b.seconds < lowest.seconds {
			finest[b.channel] = b
		}
		blocks = append(blocks, b)
	}
	t := &Table{Name: name, Columns: slices.Clone(readingColumns), machineWritten: true, Unordered: true}
	for _, b := range blocks {
		if b.kind == finest[b.channel].kind {
			t.Rows = append(t.Rows, b.rows...)
		}
	}
	if len(t.Rows) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: expected watt-hours by the interval (uom 72), and found %s", name, JoinNames(slices.Compact(others))).Hint("download the usage of electricity")
	}
	return t, nil
}

// readingTypes maps the address of each MeterReading to its type. If the file has only one type, the key ""
// holds it too.
func readingTypes(entries []*element) map[string]*element {
	bySelf, types := map[string]*element{}, map[string]*element{}
	var all []*element
	for _, e := range entries {
		if kind := e.findFirst("ReadingType"); kind != nil {
			all = append(all, kind)
			for _, self := range links(e, "self") {
				bySelf[self] = kind
			}
		}
	}
	if len(all) == 1 {
		types[""] = all[0]
	}
	for _, e := range entries {
		if e.findFirst("MeterReading") == nil {
			continue
		}
		related := links(e, "related")
		if i := slices.IndexFunc(related, func(to string) bool { return bySelf[to] != nil }); i >= 0 {
			for _, self := range links(e, "self") {
				types[self] = bySelf[related[i]]
			}
		}
	}
	return types
}

func links(entry *element, rel string) (to []string) {
	for _, l := range entry.children {
		if l.name == "link" && l.value("rel") == rel {
			to = append(to, strings.TrimSuffix(l.value("href"), "/"))
		}
	}
	return to
}
