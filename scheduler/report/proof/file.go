package proof

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/workload"
)

// Origin says where a proof comes from.
type Origin struct {
	Cluster, Server string
	At              workload.Instant // It uses the real clock.
	Index           uint64           // It is the index of the newest history entry.
	Hash            string           // It is the hash of that entry.
	// Orders are the changes that wrote each step's document. One is zero if the history lacks it.
	Orders []audit.Entry
	// Partial says that the server lacks the history of the call's beginning.
	Partial bool
}

// file holds the rows of a CSV file: name-value pairs, then a table.
type file [][]sheet.Cell

// fact adds a name and a value. It keeps the value on one line, so that no text can pass for a row.
func (f *file) fact(name, value string) {
	if value != "" {
		*f = append(*f, sheet.Row(name, strings.Map(func(r rune) rune {
			if unicode.IsControl(r) {
				return ' '
			}
			return r
		}, value)))
	}
}

func (f *file) figure(name, value string) { *f = append(*f, []sheet.Cell{{Text: name}, number(value)}) }

func number(text string) sheet.Cell { return sheet.Cell{Text: text, Number: true} }

func formatInt(n int64) string { return strconv.FormatInt(n, 10) }

// thousandths formats a number divided by 1000, such as ms as seconds or mWh as Wh.
func thousandths(n int64) string {
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%03d", n/1000, n%1000), "0"), ".")
}

const timeLayout = "2006-01-02T15:04:05.999Z07:00"

func utc(at workload.Instant) string { return at.Time().UTC().Format(timeLayout) }

// Local formats an instant in a zone. The offset distinguishes the repeated hour when clocks go back.
func Local(at workload.Instant, zone *time.Location) string {
	return at.Time().In(zone).Format(timeLayout)
}

// Cells are the rows of the proof, without the signature.
func (r *Report) Cells(o Origin) [][]sheet.Cell {
	var f file
	first := r.Steps[0]
	f.fact("id", first.ID())
	f.fact("kind", string(first.Kind))
	f.fact("event", first.Event)
	f.fact("site", string(first.Site))
	f.fact("hall", string(first.Hall))
	f.fact("devices", first.Group)
	f.fact("zone", first.Zone)
	f.fact("from", utc(r.From))
	f.fact("until", utc(r.End))
	f.fact("verdict", r.Verdict())
	r.writeTotals(&f)
	for i := range r.Steps {
		f = append(f, nil)
		r.writeStep(&f, i, o.Orders[i])
	}
	f = append(f, nil)
	r.writeTable(&f)
	f = append(f, nil)
	if o.Partial {
		f.fact("note", "the server lacks the history of the beginning: the obligation may be older")
	}
	f.fact("cluster", o.Cluster)
	f.fact("server", o.Server)
	f.fact("signed", utc(o.At))
	f.fact("history", fmt.Sprintf("entry %d has the hash %s", o.Index, o.Hash))
	return f
}

func (r *Report) writeTotals(f *file) {
	t, kind := r.Totals(), r.Steps[0].Kind
	if t.Known > 0 {
		f.figure("drawn_wh", thousandths(t.Drawn))
		f.figure("estimated_wh", thousandths(t.Estimated))
		f.figure("mining_wh", thousandths(t.Mining))
	}
	if t.Known > 0 && kind != Quota && kind != Offer {
		f.figure("outside_s", thousandths(t.Outside))
	}
	if t.Uncertain > 0 {
		f.figure("uncertain_s", thousandths(t.Uncertain))
	}
	if t.Known > 0 && slices.Max(r.due) != 0 {
		f.figure("overdue_s", thousandths(r.Overdue))
	}
	f.figure("unknown_s", thousandths(t.Unknown))
	switch {
	case r.Baseline >= 0 && !r.MeasuresBaseline():
		f.figure("baseline_w", formatInt(r.Baseline))
		f.fact("baseline", "that of the contract")
	case r.Baseline >= 0:
		f.figure("baseline_w", formatInt(r.Baseline))
		f.fact("baseline", r.baselineText+", of which "+thousandths(sum(r.Before).Known)+" s are on record")
	case r.MeasuresBaseline():
		f.fact("baseline", "not known: the last hour without calls is not on record")
	}
	if r.Baseline >= 0 && t.Known > 0 {
		f.figure("undrawn_wh", thousandths(t.Undrawn))
		f.figure("settlement_minutes", formatInt(r.Settlement))
	}
	paid := false
	pay := func(name string, a config.Amount) {
		if a.Currency != "" {
			*f, paid = append(*f, []sheet.Cell{{Text: name}, number(workload.Decimal(a.Micro, 6)), {Text: a.Currency}}), true
		}
	}
	pay("pay_for_energy", t.ForEnergy)
	pay("pay_for_promise", t.ForPromise)
	pay("pay_for_call", t.ForCall)
	if !paid && kind == Called {
		f.fact("pay", "its document names none")
	}
}

// writeStep writes one step: its terms, who set them, and how soon the draw followed.
func (r *Report) writeStep(f *file, i int, by audit.Entry) {
	s := r.Steps[i]
	if s.Ends {
		f.fact("pause_from", utc(s.At))
		return
	}
	f.fact("order", s.Source().String())
	f.fact("holds_from", utc(s.At))
	if s.Learned != 0 {
		f.fact("arrived_at", utc(s.Learned))
	}
	if s.Response > 0 {
		f.figure("response_time_s", thousandths(s.Response))
	}
	if r.due[i] != 0 {
		f.fact("due_at", utc(r.due[i]))
	}
	switch s.Kind {
	case Called, Cap, Least:
		f.figure("bound_w", formatInt(s.Watts))
	case Rise:
		f.figure("bound_w_per_min", formatInt(s.Watts))
	case Share:
		f.figure("bound_percent", percent(s.Share))
	case Quota:
		f.figure("bound_wh", formatInt(s.WattHours))
	}
	if s.Kind != Quota && s.Kind != Offer && s.Kind != Rise && r.Reached[i] >= 0 {
		f.figure("reached_after_s", thousandths(r.Reached[i]))
	}
	f.fact("reason", s.Reason)
	if by.Index != 0 {
		f.fact("given_by", by.Actor)
		f.fact("given_at", utc(by.At))
		f.fact("given_from", strings.TrimSpace(by.From+" "+by.Client))
		f.fact("audit_id", fmt.Sprintf("%d.%d", by.Index, by.Part))
	} else {
		f.fact("given_by", s.Actor)
	}
	for line := range strings.Lines(s.Text) {
		f.fact("document", strings.TrimRight(line, "\n"))
	}
}

var sourceWords = []string{state.FromDevices: "devices", state.FromMeter: "meter", state.FromSimulated: "simulated"}

func (r *Report) writeTable(f *file) {
	*f = append(*f, sheet.Row("part", "from_utc", "from_local", "seconds", "unknown_s", "bound_w", "mean_w", "lowest_w", "highest_w",
		"wh", "estimated_wh", "mining_wh", "outside_s", "undrawn_wh", "source"))
	header := len(*f) - 1
	zone := config.Zone(r.Steps[0].Zone)
	write := func(part string, row Row, c *counters, bound, outside string, undrawn bool) {
		cells := append(sheet.Row(part, utc(row.From), Local(row.From, zone)), number(thousandths(int64(row.Until-row.From))), number(thousandths(row.Unknown())), number(bound))
		figures := make([]string, 8) // They stay empty if nothing is on record.
		drawn, estimated, mining, left := c.count(row)
		if row.Known > 0 {
			figures = []string{formatInt(row.WattMillis / row.Known), formatInt(row.Low), formatInt(row.High), thousandths(drawn), thousandths(estimated), thousandths(mining), outside, ""}
			if undrawn {
				figures[7] = thousandths(left)
			}
		}
		for _, text := range figures {
			cells = append(cells, number(text))
		}
		var sources []string
		for source, word := range sourceWords {
			if row.Sources&(1<<source) != 0 {
				sources = append(sources, word)
			}
		}
		*f = append(*f, append(cells, sheet.Cell{Text: strings.Join(sources, " ")}))
	}
	c := newCounters()
	for _, p := range r.Before {
		write("before", Row{Period: p}, c, "", "", false)
	}
	c = newCounters()
	for _, row := range r.Rows {
		bound, outside := "", ""
		s := r.Steps[row.Step]
		if s.Ends {
			write("during", row, c, "", "", false)
			continue
		}
		switch s.Kind {
		case Called, Cap, Least:
			bound, outside = formatInt(s.Watts), thousandths(row.Outside)
		case Ban, Share, Rise:
			outside = thousandths(row.Outside)
		}
		write("during", row, c, bound, outside, r.Baseline >= 0)
	}
	switch r.Steps[0].Kind {
	case Share:
		r.addColumns((*f)[header:], []string{"bound_percent", "lowest_percent", "serving_devices", "counted_devices"}, func(t Terms, p Period) []string {
			return []string{percent(t.Share), percent(shareOf(p.Fewest)), formatInt(p.Fewest.Serving), formatInt(p.Fewest.Counted)}
		})
	case Rise:
		r.addColumns((*f)[header:], []string{"bound_w_per_min", "steepest_w_per_min"}, func(t Terms, p Period) []string { return []string{formatInt(t.Watts), formatInt(p.Rise)} })
	}
}

// addColumns adds columns to a table without a baseline. The first is a bound. The others stay empty in rows
// without a record.
func (r *Report) addColumns(table file, names []string, of func(Terms, Period) []string) {
	table[0] = append(table[0], sheet.Row(names...)...)
	for i, row := range r.Rows {
		figures := of(r.Steps[row.Step].Terms, row.Period)
		if row.Known == 0 {
			clear(figures[1:])
		}
		for _, text := range figures {
			table[i+1] = append(table[i+1], number(text))
		}
	}
}
