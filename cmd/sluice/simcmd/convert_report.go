package simcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/conversion"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// conversionReport is the result of `sluice sim convert`, as printed by -o json.
type conversionReport struct {
	Verdict     string              `json:"verdict"`
	Reasons     []string            `json:"reasons"`
	BestShare   workload.PPM        `json:"best_share_ppm"`
	Options     []conversion.Option `json:"shares"`
	Currency    string              `json:"currency"`
	Hours       int64               `json:"hours"`
	Notes       []string            `json:"notes"`
	Assumptions []string            `json:"assumptions"`
	HTML        string              `json:"html,omitempty"`
	CSV         string              `json:"csv,omitempty"`

	study *conversion.Study
	focus conversion.Option // focus is the best conversion, even if it loses.
}

func newConversionReport(s *conversion.Study, options []conversion.Option, notes []string) *conversionReport {
	r := &conversionReport{study: s, Options: options, Notes: notes, BestShare: conversion.Best(options).Share, focus: conversion.Best(options[1:]),
		Currency: s.Today.Policy.Cluster().Currency, Hours: int64(s.Today.Until-s.Today.From) / workload.HourMillis}
	if r.BestShare == 0 {
		r.adviseAgainst()
	} else {
		r.adviseFor()
	}
	r.addBreakEven()
	for _, o := range options {
		if n := o.Years[0].Violations; n > 0 {
			r.Notes = append(r.Notes, fmt.Sprintf("with %s for AI, the replay broke a limit or a deadline %s", percent(o.Share), display.Count(n, "time")))
		}
	}
	r.Assumptions = r.assumptions()
	return r
}

func (r *conversionReport) addReason(format string, args ...any) {
	r.Reasons = append(r.Reasons, fmt.Sprintf(format, args...))
}

func (r *conversionReport) money(m workload.Money) string { return wholeMoney(m) + " " + r.Currency }

func (r *conversionReport) adviseAgainst() {
	r.Verdict = "Do not convert: no share earns the price of its hardware"
	r.addReason("The least loss is %s a year, with %s for AI.", r.money(-r.focus.Years[0].Gain), percent(r.focus.Share))
}

func (r *conversionReport) adviseFor() {
	o, year := r.focus, r.focus.Years[0]
	r.Verdict = fmt.Sprintf("Convert %s: the hall nets %s a year more, after hardware", percent(o.Share), r.money(year.Gain))
	r.addReason("That takes %s for %s, and pays back in %s years.", r.money(o.Investment), display.Count(o.Servers, "server"), payback(year))
	for _, y := range o.Years[1:] {
		if y.Gain < 0 {
			r.addReason("With %s, the conversion loses %s a year.", r.caseName(y.Case), r.money(-y.Gain))
		}
	}
	if d := r.study.Demand; d != nil && d.Share > 0 {
		r.addReason("The demand is taken to grow with every server. Customers must buy %s GPU-hours a day.", grouped(o.Occupancy.Of(24*o.GPUs, workload.Down)))
	}
	if o.Share == r.Options[len(r.Options)-1].Share && o.Share < workload.One {
		r.addReason("No larger share was compared.")
	}
}

func (r *conversionReport) addBreakEven() {
	o := r.focus
	if o.BreakEvenPrice == nil {
		r.addReason("The new GPUs sell nothing: no job fits them, or mining pays more for the power.")
		return
	}
	price := fmt.Sprintf("%s %s/GPU-h instead of %s", display.Cents(*o.BreakEvenPrice), r.Currency, display.Cents(o.Price))
	if o.BreakEvenOccupancy == nil {
		r.addReason("It breaks even at %s. No occupancy is enough by itself.", price)
		return
	}
	r.addReason("It breaks even at %s, or %s busy instead of %s.", price, percent(*o.BreakEvenOccupancy), percent(o.Occupancy))
}

func (r *conversionReport) caseName(c conversion.Case) string {
	by := percent(r.study.Stress)
	switch c {
	case conversion.LowerHashprice:
		return "hashprice -" + by
	case conversion.LowerGPUPrice:
		return "GPU price -" + by
	case conversion.DearerPower:
		return "power +" + by
	}
	return "as given"
}

func (r *conversionReport) subject() string {
	s := r.study
	return fmt.Sprintf("%s on %s, and servers of %d x %s at %s", display.Count(s.Today.Start.Devices.Len(), "device"),
		workload.FormatWatts(s.Connection), s.Server.GPUs, s.Server.Model, r.money(s.Server.Price))
}

func (r *conversionReport) tables() []table {
	perYear := r.Currency + " a year"
	shares := table{Title: "Each share, with nets in " + perYear, Head: []string{"FOR AI", "SERVERS", "INVESTMENT", "NET", "AFTER HARDWARE", "GAIN", "PAYBACK YEARS"}}
	even := table{Title: "What breaks even, with prices in " + r.Currency + "/GPU-h", Head: []string{"FOR AI", "GPUS", "BUSY", "BREAKS EVEN AT", "PRICE", "BREAKS EVEN AT"}}
	today := r.Options[0].Years[0]
	shares.Rows = [][]string{{"today", "0", "0", wholeMoney(today.Net), wholeMoney(today.NetAfterHardware), "", ""}}
	for _, o := range r.Options[1:] {
		name, y := percent(o.Share), o.Years[0]
		shares.Rows = append(shares.Rows, []string{name, grouped(o.Servers), wholeMoney(o.Investment), wholeMoney(y.Net), wholeMoney(y.NetAfterHardware), signedWhole(y.Gain), payback(y)})
		even.Rows = append(even.Rows, []string{name, grouped(o.GPUs), percent(o.Occupancy), orNever(o.BreakEvenOccupancy, percent), display.Cents(o.Price), orNever(o.BreakEvenPrice, display.Cents)})
	}
	gain := func(y conversion.Year) string { return signedWhole(y.Gain) }
	return []table{shares, even, r.caseTable("The gain over today's hall if a price moves for both", r.Options[1:], gain)}
}

// caseTable has a column for each case.
func (r *conversionReport) caseTable(title string, options []conversion.Option, cell func(conversion.Year) string) table {
	t := table{Title: title + ", in " + r.Currency + " a year", Head: []string{"FOR AI"}}
	for _, c := range conversion.Cases {
		t.Head = append(t.Head, strings.ToUpper(r.caseName(c)))
	}
	for _, o := range options {
		row := []string{optionName(o)}
		for _, y := range o.Years {
			row = append(row, cell(y))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

func optionName(o conversion.Option) string {
	if o.Servers == 0 {
		return "today"
	}
	return percent(o.Share)
}

func (r *conversionReport) assumptions() []string {
	s := r.study
	var out []string
	assume := func(relevant bool, format string, args ...any) {
		if relevant {
			out = append(out, fmt.Sprintf(format, args...))
		}
	}
	assume(true, "a server draws %s busy and %s idle, and does not mine; the PUE is %s (--pue)", workload.FormatWatts(s.Server.Draw.Busy),
		workload.FormatWatts(s.Server.Draw.Idle), display.Cents(market.PUE(s.Today.Policy, s.Site, s.Hall)))
	assume(true, "a conversion costs %s, and %s for each kW of servers, beside their price (--one-off)", r.money(s.OneOff), r.money(s.OneOffPerKW))
	assume(true, "a server's upkeep costs %s a year (--upkeep)", r.money(s.Server.Upkeep))
	assume(true, "the whole investment is written off in %s (--life), without interest, tax or resale", s.Life)
	assume(s.OldDepreciation == 0, "today's fleet is paid for; --depreciation writes it off too, which changes no gain")
	assume(!s.RemovesASICs, "all ASICs stay, and mine on the power that AI leaves (--remove-asics)")
	assume(s.RemovesASICs, "the weakest ASICs go until the servers' whole draw is free, and sell for nothing")
	assume(s.Demand != nil, "the demand is the same at all hours, and begins on the first day")
	assume(s.Demand == nil, "the occupancy that breaks even is that of a steady demand at the jobs' mean price")
	assume(true, "Sluice runs each hall, today's too, and no device fails")
	assume(true, "every year is like the %d hours that were played from %s, so no price has a trend", r.Hours, s.Today.From.Time().Format("2006-01-02"))
	return out
}

func (r *conversionReport) show(a *command.App) {
	fmt.Fprintf(a.Out, "%s\n\n%s.\n%s\n\n", r.subject(), r.Verdict, strings.Join(r.Reasons, "\n"))
	for _, t := range r.tables() {
		fmt.Fprintln(a.Out, t.Title)
		t.show(a)
	}
	l := &output.Lines{Printer: &a.Printer}
	for _, text := range slices.Concat(r.Notes, r.Assumptions) {
		l.Add("assumed", "%s", text)
	}
	if r.HTML != "" {
		l.Add("table", "%s", r.CSV)
		l.Add("report", "%s", r.HTML)
	}
	l.Print()
}

func percent(share workload.PPM) string {
	return strings.TrimSuffix(fmt.Sprintf("%.1f", float64(share)/10_000), ".0") + " %"
}

func inYears(millis int64) float64 {
	return float64(millis) / (replay.HoursAYear * workload.HourMillis)
}

func payback(y conversion.Year) string {
	return orNever(y.PaybackMillis, func(millis int64) string { return fmt.Sprintf("%.1f", inYears(millis)) })
}

func orNever[T any](value *T, show func(T) string) string {
	if value == nil {
		return "never"
	}
	return show(*value)
}

// grouped writes a number with a comma between its thousands.
func grouped(n int64) string {
	if -1000 < n && n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s,%03d", grouped(n/1000), max(n%1000, -n%1000))
}

func wholeMoney(m workload.Money) string {
	return grouped(workload.MulDiv(int64(m)+500_000, 1, 1_000_000, workload.Down))
}

func signedWhole(m workload.Money) string {
	if m > 0 {
		return "+" + wholeMoney(m)
	}
	return wholeMoney(m)
}
