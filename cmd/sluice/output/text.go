package output

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// FileName returns the name by which messages call a file, which is "standard input" for "-".
func FileName(file string) string {
	if file == "-" {
		return "standard input"
	}
	return file
}

// DescribeReason returns the code and the sentence of a reason, or only its text if it has no
// code.
func DescribeReason(r *sluicev1.Reason) string {
	if r.GetCode() == "" {
		return r.GetText()
	}
	return r.GetCode() + "  " + Sentence(r, "")
}

// ShowNotes prints each note on a line of its own.
func (p *Printer) ShowNotes(notes []string) {
	for _, n := range notes {
		fmt.Fprintf(p.Out, "note: %s\n", cli.Clean(n))
	}
}

// QuoteArg makes a file name safe to paste into a shell.
func QuoteArg(s string) string {
	safe := func(r rune) bool {
		return (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || strings.ContainsRune("-_./+=:,@", r)
	}
	if s != "" && strings.IndexFunc(s, func(r rune) bool { return !safe(r) }) < 0 {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// LotPrice formats the price of the coin in which a mining payout was made: with two decimals, or with four digits
// if it is below 1.
func LotPrice(p *sluicev1.Payment) string {
	switch {
	case !p.GetPriced():
		return display.OrUnknown("")
	case p.GetPrice() >= int64(workload.One):
		return workload.Decimal(p.GetPrice(), 2)
	}
	return workload.FormatPrice(workload.ExactOr(p.GetPriceExact(), p.GetPrice()))
}

// Nearest returns the known word that is closest to a mistyped one. It returns "" if none is
// within two edits or a third of the word's length.
func Nearest(word string, known []string) string {
	best, bestAt := "", max(2, len(word)/3)+1
	for _, k := range known {
		if d := workload.Distance(strings.ToLower(word), k); d < bestAt && d < len(k) {
			best, bestAt = k, d
		}
	}
	return best
}

// DescribeUnpriced returns a clause, ", without ...", that names the energy and the mining which a total of money
// omits because their price is unknown. It returns "" if nothing is omitted.
func DescribeUnpriced(wattHours int64, mining string) string {
	var parts []string
	if wattHours > 0 {
		parts = append(parts, workload.Decimal(wattHours*1000, 2)+" kWh of unknown price")
	}
	if mining != "" {
		parts = append(parts, mining)
	}
	if len(parts) == 0 {
		return ""
	}
	return ", without " + strings.Join(parts, " and ")
}

// SimulatedNote returns the remark for figures that include simulated devices, or "".
func SimulatedNote(simulated bool) string {
	if simulated {
		return " (some simulated: their rate and money are modelled)"
	}
	return ""
}

// SimulatedMark returns the table cell "sim" for a simulated device or node, and an empty cell otherwise.
func SimulatedMark(simulated bool) string {
	if simulated {
		return "sim"
	}
	return ""
}

// Time formats Unix milliseconds in local time with its zone, or in UTC with --utc. Zero is
// unknown.
func (p *Printer) Time(ms int64) string {
	if ms == 0 {
		return display.Unknown
	}
	if p.View.UTC {
		return workload.Instant(ms).Time().Format("2006-01-02 15:04:05Z")
	}
	return workload.Instant(ms).Time().Local().Format("2006-01-02 15:04:05 MST")
}

// ShortTime is like Time, but leaves out the date if ms is on the same day as ref.
func (p *Printer) ShortTime(ms, ref int64) string {
	full := p.Time(ms)
	if day := p.Time(ref); ms != 0 && len(day) >= 11 && strings.HasPrefix(full, day[:11]) {
		return full[11:]
	}
	return full
}

// Sentence returns the server's text for a reason. If there is none, it builds the text from the
// reason's code and figures.
func Sentence(r *sluicev1.Reason, currency string) string {
	if r.GetText() != "" || r.GetCode() == "" {
		return r.GetText()
	}
	reason := workload.Reason{Code: workload.Code(r.GetCode())}
	for _, f := range r.GetFigures() {
		reason.Figures = append(reason.Figures, workload.Figure{Name: f.GetName(), Value: f.GetValue(), Text: f.GetText(), Unit: workload.FigureUnit(f.GetUnit())})
	}
	return reason.Sentence(currency)
}

// DescribePlan returns the id of a scheduling plan and its gap, the proven bound on its distance from the optimum.
func DescribePlan(p *sluicev1.PlanSummary) string {
	if p.GetId() == 0 {
		return "no plan yet"
	}
	return fmt.Sprintf("plan %d, gap %s proven", p.GetId(), display.Percent(p.GetGapPpm()))
}

// Lines collects labelled lines and prints them with the labels in one column.
type Lines struct {
	Printer *Printer
	Indent  string
	rows    [][2]string
}

// Add appends a line.
func (l *Lines) Add(label, format string, args ...any) {
	l.rows = append(l.rows, [2]string{label, fmt.Sprintf(format, args...)})
}

// Print prints the collected lines.
func (l *Lines) Print() {
	width := 0
	for _, r := range l.rows {
		width = max(width, len(r[0]))
	}
	for _, r := range l.rows {
		fmt.Fprintln(l.Printer.Out, strings.TrimRight(fmt.Sprintf("%s%-*s  %s", l.Indent, width, cli.Clean(r[0]), cli.Clean(r[1])), " "))
	}
}
