package simcmd

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// withService names the rows of the play with a service.
const withService replay.Strategy = "with_service"

var strategyNames = map[replay.Strategy]string{
	withService: "with the service", replay.Sluice: "Sluice", replay.WithoutSluice: "without Sluice", replay.FixedSplit: "fixed split",
	replay.AllMining: "all mining", replay.AllAI: "all AI", replay.Greedy: "greedy", replay.Foresight: "foresight",
}

var sourceNames = map[replay.Source]string{
	replay.SourceGPUMining: "mining on idle GPUs", replay.SourceDearHours: "stopping in dear hours",
	replay.SourceQuota: "quota", replay.SourcePeaks: "peaks", replay.SourceGridPay: "grid pay",
}

// table is a part of the report, for the terminal and for the HTML file. Its first column has names, and all others
// have figures.
type table struct {
	Title string
	Head  []string
	Rows  [][]string
}

func (r simReport) subject() string {
	const form = "2006-01-02 15:04"
	return fmt.Sprintf("%s and %s from %s to %s UTC", display.Count(int64(r.Devices), "device"), display.Count(r.Jobs.Submitted, "job"),
		r.FromMs.Time().Format(form), r.ToMs.Time().Format(form))
}

// headline states the gain in a year, and then in the hours that were played.
func (r simReport) headline() (claim, detail string) {
	if r.Gain == nil {
		return fmt.Sprintf("Sluice nets %s %s", display.Cents(r.Net), r.Currency), "No baseline was played."
	}
	claim = fmt.Sprintf("With Sluice the hall nets %s %s a year more than without it", display.Cents(r.Gain.PerYear), r.Currency)
	if r.Gain.PerYear < 0 {
		claim = fmt.Sprintf("With Sluice the hall nets %s %s a year less than without it", display.Cents(-r.Gain.PerYear), r.Currency)
	}
	detail = fmt.Sprintf("That is %s %s in the %s played", signed(r.Gain.Amount), r.Currency, display.Count(int64(r.Hours), "hour"))
	// A percentage of a net near zero says nothing, so the base has to be a tenth of the revenue.
	if base := r.Baselines[replay.WithoutSluice].Net; base > 0 && base >= r.Revenue/10 {
		detail += fmt.Sprintf(", or %+.2f %% of the net without Sluice", 100*float64(r.Gain.Amount)/float64(base))
	}
	return claim, detail + "."
}

func signed(m workload.Money) string {
	text := display.Cents(m)
	if strings.HasPrefix(text, "-") || text == display.Cents(workload.Money(0)) {
		return text
	}
	return "+" + text
}

// result returns the figures of a strategy that the tables show.
func (r simReport) result(s replay.Strategy) (result simResult, shown bool) {
	if s == replay.Sluice {
		return r.simResult, true
	}
	if s == withService && r.Service != nil {
		return r.Service.Hall, true
	}
	result, played := r.Baselines[s]
	return result, played && (s != replay.FixedSplit || r.Split != nil)
}

func (r simReport) tables() []table {
	var out []table
	if r.Gain != nil {
		out = append(out, r.sourceTable())
	}
	if r.Service != nil {
		out = append(out, r.serviceTable())
	}
	if r.Jobs.Submitted > 0 {
		out = append(out, r.jobTable())
	}
	return append(out, r.ruleTable())
}

func (r simReport) sourceTable() table {
	t := table{Title: "The gain by its source", Head: []string{"SOURCE", r.Currency + " A YEAR", r.Currency + " PLAYED"}}
	for _, s := range r.Gain.Sources {
		t.Rows = append(t.Rows, []string{sourceNames[s.Source], signed(s.PerYear), signed(s.Amount)})
	}
	t.Rows = append(t.Rows, []string{"total", signed(r.Gain.PerYear), signed(r.Gain.Amount)})
	return t
}

func (r simReport) jobTable() table {
	t := table{Title: "Jobs and their waits", Head: []string{"JOBS", "DONE", "UNFINISHED", "OF THEM QUEUED", "MEAN WAIT", "MEDIAN", "95 %", "LONGEST"}}
	wait := func(ms int64) string {
		if ms < 1000 {
			return "0 s"
		}
		return display.Duration(ms)
	}
	for _, s := range []replay.Strategy{withService, replay.Sluice, replay.WithoutSluice, replay.FixedSplit} {
		if o, shown := r.result(s); shown {
			t.Rows = append(t.Rows, []string{strategyNames[s], fmt.Sprint(o.Jobs.Done), fmt.Sprint(o.Jobs.Running + o.Jobs.Queued), fmt.Sprint(o.Jobs.Queued),
				wait(o.Waits.Mean), wait(o.Waits.Median), wait(o.Waits.P95), wait(o.Waits.Max)})
		}
	}
	return t
}

func (r simReport) ruleTable() table {
	t := table{Title: "The hours played, under each rule",
		Head: []string{"RULE", "NET " + r.Currency, "SLUICE GAINS", "REVENUE", "ENERGY", "CHARGES", "MWh", "JOBS DONE", "MOVES", "PREEMPTIONS", "VIOLATIONS"}}
	for _, s := range []replay.Strategy{withService, replay.Sluice, replay.WithoutSluice, replay.FixedSplit, replay.Foresight, replay.Greedy, replay.AllMining, replay.AllAI} {
		o, shown := r.result(s)
		if !shown {
			continue
		}
		gain := ""
		if s == replay.WithoutSluice || s == replay.FixedSplit || s == replay.Foresight { // Nobody runs a hall by the others.
			gain = signed(r.Net - o.Net)
		}
		t.Rows = append(t.Rows, []string{strategyNames[s], display.Cents(o.Net), gain, display.Cents(o.Revenue), display.Cents(o.Energy), display.Cents(o.Charges),
			workload.Decimal(o.WattHours, 1), fmt.Sprint(o.Jobs.Done), fmt.Sprint(o.Moves), fmt.Sprint(o.Preemptions), fmt.Sprint(o.Violations)})
	}
	if r.RecordedNet != nil {
		t.Rows = append(t.Rows, []string{"as recorded", display.Cents(*r.RecordedNet), signed(r.Net - *r.RecordedNet)})
	}
	return t
}

// broken lists the rules that Sluice broke; it is empty if there are none.
func (r simReport) broken() string {
	if r.Violations == 0 {
		return ""
	}
	b := r.Broken
	return fmt.Sprintf("caps %d, quotas %d, bans %d, dwell times %d, deadlines %d", b.Caps, b.Quotas, b.Bans, b.Dwells, b.Deadlines)
}

func showSim(a *command.App, r simReport) {
	fmt.Fprintf(a.Out, "%s\n\n", r.subject())
	if r.Gain != nil {
		claim, detail := r.headline()
		fmt.Fprintf(a.Out, "%s.\n%s\n\n", claim, detail)
	}
	if claim := r.serviceClaim(); claim != "" {
		fmt.Fprintf(a.Out, "%s\n\n", claim)
	}
	for _, t := range r.tables() {
		rows := [][]output.Cell{output.NumberRow(output.Bold, t.Head[0], t.Head[1:]...)}
		for _, row := range t.Rows {
			rows = append(rows, output.NumberRow(output.Plain, row[0], row[1:]...))
		}
		a.Table(rows)
		fmt.Fprintln(a.Out)
	}
	l := &output.Lines{Printer: &a.Printer}
	if text := r.broken(); text != "" {
		l.Add("broken", "%s", text)
	}
	for _, text := range r.Notes {
		l.Add("note", "%s", text)
	}
	for _, text := range r.Assumptions {
		l.Add("assumed", "%s", text)
	}
	if r.HTML != "" {
		l.Add("plots", "%s", strings.Join(r.Plots, " "))
		l.Add("hours", "%s", r.CSV)
		l.Add("report", "%s", r.HTML)
	}
	l.Print()
}
