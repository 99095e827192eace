package simcmd

import (
	"fmt"
	"html/template"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/scheduler/replay/conversion"
	"github.com/sluice-project/sluice/scheduler/replay/plot"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// conversionPage is the data for the template conversion.html.
type conversionPage struct {
	Subject, Verdict     string
	Reasons, Assumptions []string
	Tables               []table
	Plots                []template.HTML
	CSV                  template.URL
}

// writeFiles writes conversion.csv and conversion.html into a folder, and records their paths.
func (r *conversionReport) writeFiles(a *command.App, folder string) error {
	if folder == "" {
		return nil
	}
	r.CSV, r.HTML = filepath.Join(folder, "conversion.csv"), filepath.Join(folder, "conversion.html")
	rows, err := writeAndKeep(a, r.CSV, func(w io.Writer) error { return sheet.WriteCSV(w, r.csvRows()) })
	if err != nil {
		return err
	}
	nets := r.caseTable("The net after hardware if a price moves", r.Options, func(y conversion.Year) string { return wholeMoney(y.NetAfterHardware) })
	page := conversionPage{Subject: r.subject(), Verdict: r.Verdict, Reasons: r.Reasons, Tables: append(r.tables(), nets, r.accountTable()),
		Assumptions: slices.Concat(r.Notes, r.Assumptions), CSV: csvURL(rows)}
	for _, chart := range []plot.Chart{r.gainChart(), r.cashChart()} {
		var svg strings.Builder
		if err := chart.SVG(&svg); err != nil {
			return err
		}
		page.Plots = append(page.Plots, template.HTML(svg.String())) // A chart escapes its texts.
	}
	return writePage(a, r.HTML, page)
}

func (r *conversionReport) accountTable() table {
	t := table{Title: "Income and costs, in " + r.Currency + " a year",
		Head: []string{"FOR AI", "MINING", "JOBS", "GRID PAY", "ENERGY", "CHARGES", "UPKEEP", "NET", "DEPRECIATION", "AFTER HARDWARE"}}
	for _, o := range r.Options {
		row := []string{optionName(o)}
		for _, amount := range accountOf(o.Years[0]) {
			row = append(row, wholeMoney(amount))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

func accountOf(y conversion.Year) []workload.Money {
	return []workload.Money{y.Mining, y.Jobs, y.Grid, y.Energy, y.Charges, y.Upkeep, y.Net, y.Depreciation, y.NetAfterHardware}
}

// csvRows has a row for each case and share. conversion.html names the columns by their letters.
func (r *conversionReport) csvRows() [][]sheet.Cell {
	rows := [][]sheet.Cell{sheet.Row("case", "currency", "share", "servers", "gpu_hours", "kwh", "investment",
		"mining", "jobs", "grid", "energy", "charges", "upkeep", "net", "depreciation", "net_after_hardware",
		"added_net", "gain", "payback_years", "break_even_occupancy", "break_even_price")}
	for c, name := range conversion.Cases {
		for _, o := range r.Options {
			y := o.Years[c]
			figures := []string{workload.Decimal(int64(o.Share), 4), fmt.Sprint(o.Servers), fmt.Sprint(y.GPUMillis / workload.HourMillis), fmt.Sprint(y.WattHours / 1000)}
			for _, amount := range slices.Concat([]workload.Money{o.Investment}, accountOf(y), []workload.Money{y.Cash, y.Gain}) {
				figures = append(figures, display.Cents(amount))
			}
			var years, occupancy, price string
			if y.PaybackMillis != nil {
				years = fmt.Sprintf("%.4f", inYears(*y.PaybackMillis))
			}
			if name == conversion.AsGiven && o.BreakEvenOccupancy != nil {
				occupancy = workload.Decimal(int64(*o.BreakEvenOccupancy), 4)
			}
			if name == conversion.AsGiven && o.BreakEvenPrice != nil {
				price = workload.Decimal(int64(*o.BreakEvenPrice), 4)
			}
			row := sheet.Row(string(name), r.Currency)
			for _, text := range append(figures, years, occupancy, price) {
				row = append(row, sheet.Cell{Text: text, Number: true})
			}
			rows = append(rows, row)
		}
	}
	return rows
}

func thousands(m workload.Money) float64 { return float64(m) / 1e9 }

func (r *conversionReport) gainChart() plot.Chart {
	chart := plot.Chart{Title: "Gain after hardware by the share for AI, in thousand " + r.Currency + " a year"}
	for _, c := range conversion.Cases {
		chart.Series = append(chart.Series, plot.Series{Name: r.caseName(c)})
	}
	for _, o := range r.Options[1:] {
		chart.Labels = append(chart.Labels, percent(o.Share))
		for c, y := range o.Years {
			chart.Series[c].Values = append(chart.Series[c].Values, thousands(y.Gain))
		}
	}
	return chart
}

// maxCashYears is how many years of the hardware's life the chart of the cash has room for.
const maxCashYears = 10

func (r *conversionReport) cashChart() plot.Chart {
	o := r.focus
	chart := plot.Chart{Title: fmt.Sprintf("Added net so far less the investment, with %s for AI, in thousand %s", percent(o.Share), r.Currency), Labels: []string{"start"}}
	for year := range min(int64(r.study.Life+11)/12, maxCashYears) {
		chart.Labels = append(chart.Labels, fmt.Sprint("year ", year+1))
	}
	for _, y := range o.Years {
		series := plot.Series{Name: r.caseName(y.Case)}
		for year := range chart.Labels {
			series.Values = append(series.Values, float64(year)*thousands(y.Cash)-thousands(o.Investment))
		}
		chart.Series = append(chart.Series, series)
	}
	return chart
}
