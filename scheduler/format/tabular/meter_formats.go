package tabular

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// meterReadingColumns are the columns of the table into which NEM12 and Green Button meter files are converted.
var meterReadingColumns = []string{"start time", "meter", "flow", "kWh", "duration"}

var nem12Start = pattern.New(`^(sep=.\s+)?"?(100[",;|\t ]+NEM12|200[",;|\t ]+[0-9A-Z]{10,11}[",;|\t ]+[A-Z][0-9A-Z])`)

// australianMarketZone is the clock of Australia's market, which has no summer time.
var australianMarketZone = time.FixedZone("", 10*3600)

// readNEM12 reads an Australian meter file in AEMO's NEM12 format. A record of type 200 names a channel, whose
// suffix begins with E for consumption and with B for export. Each record of type 300 below it has a day's
// readings.
func readNEM12(name, text string) (*Table, error) {
	all, lines, err := ReadRows(name, []byte(text))
	if err != nil {
		return nil, err
	}
	t := &Table{Name: name, Columns: slices.Clone(meterReadingColumns), machineWritten: true, Unordered: true}
	var meter, flow string
	var minutes, exponent int
	var b budget
	days := map[[2]string]int{} // It maps a meter and a day to the index of their first row.
	for i, row := range all {
		lineError := func(format string, args ...any) error {
			return workload.Errorf(workload.Invalid, "%s:%d: %w", name, lines[i], workload.Errorf(workload.Invalid, format, args...)).Hint("use the NEM12 file as the provider sent it")
		}
		switch strings.TrimSpace(row[0]) {
		default:
			return nil, lineError("expected a record 100 to 900, and found %.40q", row[0])
		case "200":
			suffix := strings.ToUpper(strings.TrimSpace(Cell(row, 4)))
			meter, flow = strings.TrimSpace(Cell(row, 1))+" "+suffix, map[string]string{"E": "consumption", "B": "export"}[suffix[:min(len(suffix), 1)]]
			power, known := powersOfTen[strings.ToLower(strings.TrimSpace(Cell(row, 7)))]
			minutes, _ = strconv.Atoi(strings.TrimSpace(Cell(row, 8)))
			exponent = power - 3
			if minutes < 1 || 1440%minutes != 0 || (flow != "" && !known) {
				return nil, lineError("expected a unit such as kWh and the minutes of an interval, and found %q and %q", Cell(row, 7), Cell(row, 8))
			}
		case "100", "400", "500", "900":
		case "300":
			day, err := time.ParseInLocation("20060102", strings.TrimSpace(Cell(row, 1)), australianMarketZone)
			if err != nil || minutes == 0 {
				return nil, lineError("expected a day such as 20261120 below a record 200, and found %q", Cell(row, 1))
			}
			values := row[2:]
			if end := slices.IndexFunc(values, func(c string) bool { return !IsDecimal(strings.TrimSpace(c)) }); end >= 0 {
				values = values[:end]
			}
			if len(values) != 1440/minutes {
				return nil, lineError("expected %d values for intervals of %d minutes, and found %d", 1440/minutes, minutes, len(values))
			}
			// The record has reactive energy or no data.
			if flow == "" || strings.HasPrefix(strings.TrimSpace(Cell(row, 2+len(values))), "N") {
				continue
			}
			at, seen := days[[2]string{meter, Cell(row, 1)}]
			if seen && (at+len(values) > len(t.Rows) || t.Lines[at] != t.Lines[at+len(values)-1]) {
				return nil, lineError("the day %s appears a second time, with other intervals", Cell(row, 1))
			}
			if err := b.spend(len(values), len(values)*len(t.Columns), len(values)*len(meter)); err != nil {
				return nil, t.limitError(err)
			}
			if !seen { // A later version of a day overwrites the earlier one.
				at, t.Rows, t.Lines = len(t.Rows), append(t.Rows, make([][]string, len(values))...), append(t.Lines, make([]int, len(values))...)
				days[[2]string{meter, Cell(row, 1)}] = at
			}
			length := fmt.Sprintf("PT%dM", minutes)
			for n, v := range values {
				t.Rows[at+n], t.Lines[at+n] = []string{day.Add(time.Duration(n*minutes) * time.Minute).Format(time.RFC3339), meter, flow, shiftDecimal(strings.TrimSpace(v), exponent), length}, lines[i]
			}
		}
	}
	return t, nil
}

// These codes appear in a Green Button's ReadingType.
const (
	espiWattHours = "72"
	espiReverse   = "19"
	espiNet       = "4"
	espiDelta     = "4"
)

// espiChannel identifies the readings of one usage point in one direction.
type espiChannel struct{ point, flow string }

// espiSeries holds the rows that a channel has of one ReadingType.
type espiSeries struct {
	espiChannel
	rank    int // Of two series for the same time, the one with the lower rank counts.
	rows    [][]string
	periods [][2]int64 // These are the start and end of each row, in Unix time.
}

// mergeSeries returns the rows of the best series of each channel, and those of the others before and after it.
func mergeSeries(all []*espiSeries) (rows [][]string) {
	slices.SortStableFunc(all, func(a, b *espiSeries) int { return cmp.Compare(a.rank, b.rank) })
	covered := map[espiChannel][2]int64{}
	for _, s := range all {
		better, hasBetter := covered[s.espiChannel]
		span := cmp.Or(better, s.periods[0])
		for i, p := range s.periods {
			if !hasBetter || p[0] >= better[1] || (p[0] < better[0] && p[1] <= better[0]) {
				rows = append(rows, s.rows[i])
			}
			span = [2]int64{min(span[0], p[0]), max(span[1], p[1], p[0]+1)}
		}
		covered[s.espiChannel] = span
	}
	return rows
}

// readGreenButton reads the energy readings of a Green Button (ESPI) meter file. Where a usage point has intervals of
// several lengths, such as days and quarter hours, it keeps only the shortest. Net energy serves where nothing else does.
func readGreenButton(name string, root *xmlElement) (*Table, error) {
	entries := root.findAll("entry")
	if len(entries) == 0 {
		entries = []*xmlElement{root}
	}
	types, others := readingTypes(entries), []string{}
	type seriesKey struct {
		espiChannel
		kind *xmlElement
	}
	var all []*espiSeries
	byKey := map[seriesKey]*espiSeries{}
	var spent budget
	for _, e := range entries {
		readings := e.findAll("IntervalReading")
		if len(readings) == 0 {
			continue
		}
		blockURL := slices.Concat(linkTargets(e, "up"), linkTargets(e, "self"), []string{""})[0]
		readingURL, _, _ := strings.Cut(blockURL, "/IntervalBlock")
		kind := types[readingURL]
		if kind == nil {
			kind = types[""]
			if kind == nil {
				return nil, workload.Errorf(workload.Invalid, "%s: expected a ReadingType that gives the unit of %q, and found none", name, blockURL).Hint("download the whole Green Button file")
			}
		}
		if how := kind.descendantText("accumulationBehaviour"); kind.descendantText("uom") != espiWattHours || (how != "" && how != espiDelta) {
			others = append(others, "uom "+kind.descendantText("uom"))
			continue
		}
		exponent, err := strconv.Atoi(kind.descendantText("powerOfTenMultiplier"))
		if (err != nil && kind.descendantText("powerOfTenMultiplier") != "") || exponent < -12 || exponent > 12 {
			return nil, workload.Errorf(workload.Invalid, "%s: expected a power of ten, and found %q", name, kind.descendantText("powerOfTenMultiplier"))
		}
		point, _, _ := strings.Cut(readingURL, "/MeterReading")
		key := seriesKey{espiChannel{point[strings.LastIndexByte(point, '/')+1:], "consumption"}, kind}
		if kind.descendantText("flowDirection") == espiReverse {
			key.flow = "export"
		}
		s := byKey[key]
		if s == nil {
			s = &espiSeries{espiChannel: key.espiChannel}
			s.rank, _ = strconv.Atoi(readings[0].descendantText("duration"))
			if kind.descendantText("flowDirection") == espiNet {
				s.rank += 1 << 30
			}
			byKey[key], all = s, append(all, s)
		}
		meter := "point " + s.point
		if err := spent.spend(len(readings), len(readings)*len(meterReadingColumns), len(readings)*len(meter)); err != nil {
			return nil, workload.Errorf(workload.Invalid, "%s %w", name, err)
		}
		for _, r := range readings {
			v := r.descendantText("value")
			if IsDecimal(v) {
				v = shiftDecimal(v, exponent-3)
			}
			start, duration := r.descendantText("start"), r.descendantText("duration")
			from, _ := strconv.ParseInt(start, 10, 64)
			seconds, _ := strconv.ParseInt(duration, 10, 64)
			s.rows = append(s.rows, []string{start, meter, s.flow, v, "PT" + duration + "S"})
			s.periods = append(s.periods, [2]int64{from, from + seconds})
		}
	}
	t := &Table{Name: name, Columns: slices.Clone(meterReadingColumns), Rows: mergeSeries(all), machineWritten: true, Unordered: true}
	if len(t.Rows) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: expected watt-hours per interval (uom 72), and found %s", name, JoinNames(slices.Compact(others))).Hint("download the electricity usage data")
	}
	return t, nil
}

// maxTypeElements bounds a ReadingType, which is searched for every block of readings. The standard defines about 20.
const maxTypeElements = 100

// readingTypes maps the URL of each MeterReading in a Green Button file to its ReadingType element. If the file has
// only one ReadingType, that is also stored under the key "".
func readingTypes(entries []*xmlElement) map[string]*xmlElement {
	bySelf, types := map[string]*xmlElement{}, map[string]*xmlElement{}
	var all []*xmlElement
	for _, e := range entries {
		if kind := e.findFirst("ReadingType"); kind != nil && kind.size() <= maxTypeElements {
			all = append(all, kind)
			for _, self := range linkTargets(e, "self") {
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
		related := linkTargets(e, "related")
		if i := slices.IndexFunc(related, func(to string) bool { return bySelf[to] != nil }); i >= 0 {
			for _, self := range linkTargets(e, "self") {
				types[self] = bySelf[related[i]]
			}
		}
	}
	return types
}

func linkTargets(entry *xmlElement, rel string) (hrefs []string) {
	for _, l := range entry.children {
		if l.name == "link" && l.descendantText("rel") == rel {
			hrefs = append(hrefs, strings.TrimSuffix(l.descendantText("href"), "/"))
		}
	}
	return hrefs
}
