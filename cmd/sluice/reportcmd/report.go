// Package reportcmd implements `sluice report`, `payment`, `wallet`, `ledger` and `audit`, which
// deal with the accounts.
package reportcmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/books/export"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// report describes one of the standard monthly reports.
type report struct {
	name, short string
	by          string   // by groups the rows unless --by is given.
	where       []string // where restricts the report.
	figures     []figure
	more        func(currency string) []output.Column[booksRow] // more adds columns of ratios.
	quarters    bool                                            // quarters says that --by accepts "quarter".
}

// figure is one column of a report.
type figure struct {
	name, head string
	unit       string // unit is for files, if the header does not give it in one word.
	of         func(*sluicev1.BooksRow) int64
	micro      int64 // This many stored units make a millionth of the shown unit.
	wide       bool
	internal   bool // The table has this column only if some revenue is internal.
}

type booksRow = *sluicev1.BooksRow

const (
	milliHours = workload.HourMillis // device-ms in an hour
	kiloWatt   = 1000                // Wh in a kWh
	microUnits = 1_000_000           // micro-units in a unit
)

var (
	deviceHours  = figure{name: "device_hours", head: "DEVICE-HOURS", of: booksRow.GetDeviceMs, micro: milliHours}
	energyDrawn  = figure{name: "kwh", head: "kWh", of: booksRow.GetWh, micro: kiloWatt}
	energyCost   = figure{name: "energy", head: "ENERGY CUR", unit: "CUR", of: booksRow.GetEnergy, micro: microUnits}
	peakCharges  = figure{name: "peak_charges", head: "DEMAND CHARGES CUR", unit: "CUR", of: booksRow.GetPeakCharges, micro: microUnits}
	mined        = figure{name: "mining", head: "MINING CUR", unit: "CUR", of: booksRow.GetMiningRevenue, micro: microUnits}
	trained      = figure{name: "training", head: "TRAINING CUR", unit: "CUR", of: booksRow.GetTrainingRevenue, micro: microUnits}
	fromGrid     = figure{name: "grid", head: "GRID CUR", unit: "CUR", of: booksRow.GetGridRevenue, micro: microUnits}
	allRevenue   = figure{name: "revenue", head: "REVENUE CUR", unit: "CUR", of: booksRow.GetRevenue, micro: microUnits}
	allNet       = figure{name: "net", head: "NET CUR", unit: "CUR", of: booksRow.GetNet, micro: microUnits}
	lostWork     = figure{name: "lost_hours", head: "LOST HOURS", of: booksRow.GetLostMs, micro: milliHours}
	lostMoney    = figure{name: "lost", head: "LOST CUR", unit: "CUR", of: booksRow.GetLost, micro: microUnits}
	withoutPrice = figure{name: "unpriced_kwh", head: "UNPRICED kWh", of: booksRow.GetUnpricedWh, micro: kiloWatt, wide: true}
	notMeasured  = figure{name: "estimated_kwh", head: "ESTIMATED kWh", of: booksRow.GetEstimatedWh, micro: kiloWatt}
	withoutCoin  = figure{name: "unpriced_hours", head: "UNPRICED HOURS", of: booksRow.GetUnpricedMiningMs, micro: milliHours, wide: true}
)

// These figures separate transfers within the company from money that comes in.
var (
	fromCustomers = figure{name: "customers", head: "CUSTOMERS PAY CUR", unit: "CUR", micro: microUnits, internal: true,
		of: func(r booksRow) int64 { return r.GetTrainingRevenue() - r.GetInternalRevenue() }}
	transferred = figure{name: "internal", head: "INTERNAL CUR", unit: "CUR", of: booksRow.GetInternalRevenue, micro: microUnits, internal: true}
	externalNet = figure{name: "net_without_internal", head: "NET WITHOUT INTERNAL CUR", unit: "CUR", micro: microUnits, internal: true,
		of: func(r booksRow) int64 { return r.GetNet() - r.GetInternalRevenue() }}
)

var reports = []report{
	{name: "pnl", short: "Income and costs, from revenue to net", by: "month",
		figures: []figure{mined, trained, fromGrid, allRevenue, energyCost, peakCharges, allNet, withoutPrice, withoutCoin, fromCustomers, transferred, externalNet}},
	{name: "energy", short: "Energy and its cost", by: "site", quarters: true, figures: []figure{deviceHours, energyDrawn, energyCost, peakCharges, withoutPrice, notMeasured}},
	{name: "coins", short: "Income of each coin", by: "coin", where: []string{"use=mining"}, figures: []figure{deviceHours, energyDrawn, mined, energyCost, allNet, withoutCoin}},
	{name: "tenants", short: "Usage and charges of each tenant's jobs", by: "tenant", where: []string{"use=training"},
		figures: []figure{deviceHours, energyDrawn, trained, energyCost, allNet, lostWork, lostMoney, fromCustomers, transferred}},
	{name: "corrections", short: "Corrections to the books from corrected prices and late reports", by: "day,site,corrects", where: []string{"entry=correction"}, figures: []figure{mined, energyCost, allNet, trained}},
	{name: "breakeven", short: "Show the highest power price at which mining pays", by: "site,hall,model", where: []string{"use=mining"}, figures: []figure{energyDrawn, mined, energyCost}, more: breakEvenColumns},
}

// Command returns the command `sluice report`.
func Command(a *command.App) *cobra.Command {
	var verbs []*cobra.Command
	for _, r := range reports {
		verbs = append(verbs, reportOf(a, r))
	}
	cmd := a.WithClientFlags(command.Noun("report", "Report from the books by day, month and year", append(verbs, reportBridgeCommand(a), reportCostsCommand(a), reportTargetsCommand(a), reportCallsCommand(a), reportCallCommand(a), reportInvoiceCommand(a), reportJournalCommand(a),
		reportWorkbookCommand(a), reportMonthsCommand(a), reportCloseCommand(a), reportRepriceCommand(a))...))
	cmd.PersistentFlags().Lookup("output").Usage = strings.Join(append(output.Formats, "xlsx", "focus"), "|") + " (SLUICE_FORMAT)"
	cmd.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if a.View.Format == "focus" && cmd.Flags().Lookup("by") != nil {
			return nil
		}
		if a.View.Format != "xlsx" {
			return a.CheckView()
		}
		if a.OutTTY {
			return cli.Usagef("a workbook is nothing for a terminal").Hint("write it to a file: > report.xlsx")
		}
		return nil
	}
	return cmd
}

func reportOf(a *command.App, r report) *cobra.Command {
	req := &sluicev1.GetBooksRequest{}
	cmd := &cobra.Command{
		Use:   r.name,
		Short: r.short,
		Long: r.short + ", from the books of all hours that are over.\n\n" +
			"--by takes year, month, day, hour, site, hall, entity, use, coin, model, tenant, person,\n" +
			"job, kind (real or simulated), billing (internal or customer), entry (booking or correction)\n" +
			"and corrects (the closed month that a row is of). Days are those of each site.",
		Args: command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if r.quarters && slices.Contains(req.By, "quarter") {
				return showQuarters(cmd.Context(), a, req)
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			req.Where = append(slices.Clone(r.where), req.Where...)
			if r.more != nil && !req.Known { // Corrections of other months have no kWh here.
				req.Where = append(req.Where, "corrects=")
			}
			if a.View.Format == "focus" {
				return showFocus(cmd.Context(), a, c, r, req)
			}
			m, err := c.GetBooks(cmd.Context(), req)
			if err != nil {
				return err
			}
			return showBooks(a, r, m)
		},
	}
	if r.quarters {
		cmd.Long += "\n\n--by quarter gives settlement periods: the measured draw and the bound of each site for every\n" +
			"15 minutes that are over, or with --by hall,quarter of each hall."
	}
	f := cmd.Flags()
	f.StringVar(&req.From, "from", "", "first day, month or year: 2026-11-03, 2026-11 or 2026; default this month")
	f.StringVar(&req.To, "to", "", "last day, month or year; default the period that --from names")
	f.StringSliceVar(&req.By, "by", strings.Split(r.by, ","), "keys that group the rows")
	f.StringArrayVar(&req.Where, "where", nil, "only rows with this value, such as site=bratsk-1; repeat for more")
	f.BoolVar(&req.Known, "known", false, "show closed months as they are known now, with their later corrections")
	a.AddListFlags(cmd)
	return cmd
}

func showBooks(a *command.App, r report, m *sluicev1.Books) error {
	if a.View.Format == "json" || a.View.Format == "yaml" {
		return output.ShowOne(&a.Printer, m, (*sluicev1.Books).GetFrom, nil)
	}
	l := output.List[booksRow]{Noun: "books of these days", Currency: &m.Currency, Footer: m.GetTotal(),
		Name: func(row booksRow) string {
			var keys []string
			for _, k := range m.GetBy() {
				keys = append(keys, row.GetKeys()[k])
			}
			return strings.Join(keys, "/")
		}}
	for i, k := range m.GetBy() {
		l.Columns = append(l.Columns, output.Column[booksRow]{Name: k, Header: strings.ToUpper(k), Cell: func(row booksRow) string {
			if row == m.GetTotal() && i == 0 {
				return "all"
			}
			return display.OrUnknown(row.GetKeys()[k])
		}, Raw: func(row booksRow) string { return row.GetKeys()[k] }})
	}
	for _, f := range r.figures {
		l.Columns = append(l.Columns, f.column(m))
	}
	if r.more != nil {
		l.Columns = append(l.Columns, r.more(m.GetCurrency())...)
	}
	if slices.Contains(m.GetBy(), "coin") {
		l.Columns = append(l.Columns, coinColumn("coins", "COINS", booksRow.GetCoinsNano, booksRow.GetDeviceMs, false),
			coinColumn("unpriced_coins", "UNPRICED COINS", booksRow.GetUnpricedCoinsNano, booksRow.GetUnpricedMiningMs, true))
	}
	if err := l.Show(&a.Printer, m.GetRows()); err != nil {
		return err
	}
	printBooksNotes(a, m)
	return nil
}

// printBooksNotes prints on standard error what the figures leave out.
func printBooksNotes(a *command.App, m *sluicev1.Books) {
	if !a.HumanReadable() {
		return
	}
	until := time.UnixMilli(m.GetUntilMs()).UTC()
	if m.GetTo() >= until.Format(time.DateOnly) {
		fmt.Fprintf(a.Err, "booked until %s UTC\n", until.Format("2006-01-02 15:04"))
	}
	if t := m.GetTotal(); t.GetUnpricedWh() > 0 || t.GetUnpricedMiningMs() > 0 {
		fmt.Fprintf(a.Err, "%s\n", strings.TrimPrefix(output.DescribeUnpriced(t.GetUnpricedWh(), describeUnpricedMining(t.GetUnpricedMiningMs(), m.GetUnpricedCoins())), ", "))
	}
	if t := m.GetTotal(); t.GetEstimatedWh() > 0 {
		fmt.Fprintf(a.Err, "%s of %s kWh estimated: they were not measured\n", workload.Decimal(t.GetEstimatedWh()*1000, 2), workload.Decimal(t.GetWh()*1000, 2))
	}
	if m.GetTotal().GetInternalRevenue() != 0 {
		fmt.Fprintln(a.Err, "internal revenue is transfer prices, which no customer pays; billing: customer in a Tenant says that it pays")
	}
	if ms := m.GetUnknownMs(); ms > 0 {
		fmt.Fprintf(a.Err, "unknown: %s\n", unknownHours(ms))
	}
	if later := m.GetLater(); later.GetNet() != 0 {
		fmt.Fprintf(a.Err, "as closed; later corrections change the net of these months by %s %s: --known shows them as they are known now\n", workload.Decimal(later.GetNet(), 2), cli.Clean(m.GetCurrency()))
	}
	if m.GetCoarse() {
		fmt.Fprintln(a.Err, "the server is still reading the history: until it is done, older rows lack hall, model, person and job")
	}
}

// unknownHours describes the device time for which there are no observations.
func unknownHours(ms int64) string {
	return workload.Decimal(workload.MulDiv(ms, 100, workload.HourMillis, workload.Up)*10_000, 2) + " device-hours that nobody saw"
}

// column returns a column that shows hundredths in tables and millionths in files. In both the
// rows add up to the total.
func (f figure) column(m *sluicev1.Books) output.Column[booksRow] {
	shown, whole := map[booksRow]string{}, map[booksRow]string{}
	var short, long export.Rounder
	for _, row := range m.GetRows() {
		shown[row] = workload.Decimal(short.Next(f.of(row), f.micro, 100)*10_000, 2)
		whole[row] = workload.Decimal(long.Next(f.of(row), f.micro, microUnits), 6)
	}
	shown[m.GetTotal()] = workload.Decimal(short.Total()*10_000, 2)
	head := f.name
	if f.unit != "" {
		head += "_" + strings.ToLower(m.GetCurrency())
	}
	wide := f.wide || (f.internal && m.GetTotal().GetInternalRevenue() == 0)
	return output.Column[booksRow]{Name: f.name, Header: f.head, CSV: head, Wide: wide, Num: f.of,
		Cell: func(row booksRow) string { return shown[row] },
		Raw:  func(row booksRow) string { return whole[row] }}
}

// coinColumn returns a column with the amount of each row's coin. Amounts of different coins have
// no total, and an amount is unknown without a difficulty.
func coinColumn(name, head string, of, time func(booksRow) int64, wide bool) output.Column[booksRow] {
	raw := func(row booksRow) string {
		if row.GetKeys()["coin"] == "" || (of(row) == 0 && time(row) > 0) {
			return ""
		}
		return export.Coins(of(row))
	}
	return output.Column[booksRow]{Name: name, Header: head, Wide: wide, Num: of, Raw: raw, Cell: func(row booksRow) string {
		if row.GetKeys()["coin"] == "" {
			return ""
		}
		return display.OrUnknown(raw(row))
	}}
}

// reportTargetsCommand returns the command that lists the daily results of all targets.
func reportTargetsCommand(a *command.App) *cobra.Command {
	var from, to string
	cmd := &cobra.Command{
		Use:   "targets",
		Short: "Goal, result and cost of the targets, day by day",
		Long: "Goal, result and cost of the targets, day by day: the last 30 days\n" +
			"unless --from or --to says otherwise. Targets that were taken back count as well.",
		Args: command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			within, err := dayFilter(from, to)
			if err != nil {
				return err
			}
			days := int64(0) // Zero selects the server's default.
			if from != "" || to != "" {
				days = state.TargetDaysKept
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			m, err := c.ListTargets(cmd.Context(), &sluicev1.ListTargetsRequest{})
			if err != nil {
				return err
			}
			var names []string
			for _, t := range m.GetTargets() {
				names = append(names, t.GetName())
			}
			var all []*sluicev1.TargetHistory
			for _, name := range append(names, m.GetPast()...) {
				h, err := c.GetTargetHistory(cmd.Context(), &sluicev1.GetTargetHistoryRequest{Name: name, Days: days})
				if workload.KindOf(err) == workload.NotFound {
					continue // Nothing is on record yet.
				}
				if err != nil {
					return err
				}
				h.Days = slices.DeleteFunc(h.Days, func(d *sluicev1.TargetDay) bool { return !within(d.GetDate()) })
				all = append(all, h)
			}
			return showTargetDays(a, all, m.GetCurrency())
		},
	}
	cmd.Flags().StringVar(&from, "from", "", "first day, month or year")
	cmd.Flags().StringVar(&to, "to", "", "last day, month or year; default the period that --from names")
	a.AddListFlags(cmd)
	return cmd
}

// dayFilter returns a function that reports whether a day lies in a period. The ends of the period
// are days, months or years.
func dayFilter(from, to string) (func(day string) bool, error) {
	for flag, text := range map[string]string{"from": from, "to": to} { // Order does not matter: both have to be right.
		layout := time.DateOnly[:min(len(text), len(time.DateOnly))]
		if _, err := time.Parse(layout, text); err != nil || !slices.Contains([]int{0, len("2006"), len("2006-01"), len(time.DateOnly)}, len(text)) {
			return nil, cli.Usagef("--%s: %q is no day, month or year", flag, text).Hint("write 2026-11-03, 2026-11 or 2026")
		}
	}
	if to == "" {
		to = from
	}
	if n := min(len(from), len(to)); to[:n] < from[:n] {
		return nil, cli.Usagef("--to %s is before --from %s", to, from)
	}
	return func(day string) bool {
		return day >= from && (to == "" || day[:min(len(to), len(day))] <= to)
	}, nil
}

// targetUnits defines the columns for files, in the units of the other reports. Bounds that were
// not set and unknown figures stay empty.
var targetUnits = map[string]struct {
	name string
	of   func(*sluicev1.TargetDay) string
}{
	"min":     {"min_percent", func(d *sluicev1.TargetDay) string { return percent(d.GetMinPpm()) }},
	"max":     {"max_percent", func(d *sluicev1.TargetDay) string { return percent(d.GetMaxPpm()) }},
	"reached": {"reached_percent", func(d *sluicev1.TargetDay) string { return percent(d.GetReachedPpm()) }},
	"cost": {"cost", func(d *sluicev1.TargetDay) string {
		if d.GetCostMillis() == 0 {
			return ""
		}
		return workload.Decimal(d.GetCost(), 6)
	}},
	"recorded": {"recorded_hours", func(d *sluicev1.TargetDay) string { return export.Hours(d.GetMillis()) }},
	"priced":   {"priced_hours", func(d *sluicev1.TargetDay) string { return export.Hours(d.GetCostMillis()) }},
}

func percent(ppm int64) string {
	if ppm < 0 {
		return ""
	}
	return workload.Decimal(ppm*100, 4)
}

func showTargetDays(a *command.App, all []*sluicev1.TargetHistory, currency string) error {
	if slices.Contains([]string{"json", "yaml", "jsonl", "name"}, a.View.Format) {
		return output.List[*sluicev1.TargetHistory]{Name: (*sluicev1.TargetHistory).GetName}.Show(&a.Printer, all)
	}
	target := map[*sluicev1.TargetDay]string{}
	var days []*sluicev1.TargetDay
	for _, h := range all {
		for _, d := range h.GetDays() {
			target[d], days = h.GetName(), append(days, d)
		}
	}
	l := policycmd.TargetDays(currency)
	for i := range l.Columns {
		if c := &l.Columns[i]; targetUnits[c.Name].name != "" {
			c.CSV, c.Raw = targetUnits[c.Name].name, targetUnits[c.Name].of
		}
	}
	for i, c := range l.Columns {
		if c.Name == "cost" {
			l.Columns[i].CSV += "_" + strings.ToLower(currency)
		}
	}
	l.Columns = append([]output.Column[*sluicev1.TargetDay]{{Name: "target", Header: "TARGET", Cell: func(d *sluicev1.TargetDay) string { return target[d] }}}, l.Columns...)
	return l.Show(&a.Printer, days)
}
