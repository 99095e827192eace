package output

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

func Named(file string) string {
	if file == "-" {
		return "standard input"
	}
	return file
}

// ReasonWords is the code and the sentence of a reason, or nothing.
func ReasonWords(r *sluicev1.Reason) string {
	if r.GetCode() == "" {
		return r.GetText()
	}
	return r.GetCode() + "  " + Sentence(r, "")
}

func (a *Printer) ShowNotes(notes []string) {
	for _, n := range notes {
		fmt.Fprintf(a.Out, "note: %s\n", cli.Clean(n))
	}
}

// QuoteArg makes a file name safe to paste into a shell.
func QuoteArg(s string) string {
	safe := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./+=:,@", r)
	}
	if s != "" && strings.IndexFunc(s, func(r rune) bool { return !safe(r) }) < 0 {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// LotPrice shows the price of a payment's coin: in cents, or with four digits where it is below 1.
func LotPrice(p *sluicev1.Payment) string {
	switch {
	case !p.GetPriced():
		return display.Dash("")
	case p.GetPrice() >= int64(workload.One):
		return workload.Decimal(p.GetPrice(), 2)
	}
	return workload.FormatPrice(workload.ExactOr(p.GetPriceExact(), p.GetPrice()))
}

// Nearest returns the known word within two edits, or a third of the word's
// length, of what was typed; "" when none is.
func Nearest(word string, known []string) string {
	best, bestAt := "", max(2, len(word)/3)+1
	for _, k := range known {
		if d := workload.Distance(strings.ToLower(word), k); d < bestAt && d < len(k) {
			best, bestAt = k, d
		}
	}
	return best
}

// WithoutWords says what a sum of money is without, as no price is known: energy, and
// some mining.
func WithoutWords(wattHours int64, mining string) string {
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

func SimWords(is bool) string {
	if is {
		return " (some simulated: their rate and money are modelled)"
	}
	return ""
}

func SimMark(is bool) string {
	if is {
		return "sim"
	}
	return ""
}

// At shows an instant in local time with its zone, or in UTC with --utc; 0 is "not yet".
func (a *Printer) At(ms int64) string {
	if ms == 0 {
		return display.Unknown
	}
	if a.View.UTC {
		return workload.Instant(ms).Time().Format("2006-01-02 15:04:05Z")
	}
	return workload.Instant(ms).Time().Local().Format("2006-01-02 15:04:05 MST")
}

// Clock shows the time of day where ref is the same day, else the date too.
func (a *Printer) Clock(ms, ref int64) string {
	full := a.At(ms)
	if day := a.At(ref); ms != 0 && len(day) >= 11 && strings.HasPrefix(full, day[:11]) {
		return full[11:]
	}
	return full
}

// Sentence is a reason as the server worded it or, where it did not, in the
// words of package workload.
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

// PlanWords says which plan an answer rests on.
func PlanWords(p *sluicev1.PlanSummary) string {
	if p.GetId() == 0 {
		return "no plan yet"
	}
	return fmt.Sprintf("plan %d, gap %s proven", p.GetId(), display.Share(p.GetGapPpm()))
}

// Lines prints labelled lines with the labels in one column.
type Lines struct {
	Printer *Printer
	Indent  string
	rows    [][2]string
}

func (l *Lines) Add(label, format string, args ...any) {
	l.rows = append(l.rows, [2]string{label, fmt.Sprintf(format, args...)})
}

func (l *Lines) Print() {
	width := 0
	for _, r := range l.rows {
		width = max(width, len(r[0]))
	}
	for _, r := range l.rows {
		fmt.Fprintln(l.Printer.Out, strings.TrimRight(fmt.Sprintf("%s%-*s  %s", l.Indent, width, cli.Clean(r[0]), cli.Clean(r[1])), " "))
	}
}
