package simcmd

import (
	"bytes"
	"embed"
	"encoding/base64"
	"html/template"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

//go:embed *.html
var pages embed.FS

// htmlReportData is the data for the template report.html. The page embeds its plots and hours.csv, and loads no other file.
type htmlReportData struct {
	Subject, Claim, Detail, Broken string
	More                           []string
	Compared, AllRules             bool
	Tables                         []table
	Plots                          []template.HTML
	Notes, Assumptions             []string
	CSV                            template.URL
	Currency                       string
	Hours, LastRow, HoursAYear     int
}

func createPlotFolder(dir string) error {
	if dir == "" {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return workload.Errorf(workload.Invalid, "--plots: %w", err).Hint("name another folder, or '' for no plots")
	}
	return nil
}

// writeReportFiles writes the plots, hours.csv and report.html into dir, and records their paths in r.
func writeReportFiles(a *command.App, dir string, c *comparison, r *simReport) error {
	if dir == "" {
		return nil
	}
	p := htmlReportData{Subject: r.describeScenario(), Broken: r.describeViolations(), Compared: r.Gain != nil, Tables: r.tables(), Notes: r.Notes, Assumptions: r.Assumptions,
		Currency: strings.ToLower(r.Currency), Hours: r.Hours, LastRow: r.Hours + 1, HoursAYear: replay.HoursAYear}
	p.Claim, p.Detail = r.headline()
	_, p.AllRules = r.Baselines[replay.Foresight]
	p.More = r.furtherClaims()
	for _, chart := range c.charts() {
		svgPath, pngPath := filepath.Join(dir, chart.name+".svg"), filepath.Join(dir, chart.name+".png")
		svg, err := writeAndKeep(a, svgPath, chart.SVG)
		if err != nil {
			return err
		}
		if err := writeFileOrStdout(a, pngPath, chart.PNG); err != nil {
			return err
		}
		r.Plots = append(r.Plots, svgPath, pngPath)
		p.Plots = append(p.Plots, template.HTML(svg)) // A chart escapes its texts.
	}
	r.CSV, r.HTML = filepath.Join(dir, "hours.csv"), filepath.Join(dir, "report.html")
	hours, err := writeAndKeep(a, r.CSV, func(w io.Writer) error { return sheet.WriteCSV(w, c.hourRows()) })
	if err != nil {
		return err
	}
	p.CSV = csvURL(hours)
	return writePage(a, r.HTML, p)
}

func csvURL(content []byte) template.URL {
	return template.URL("data:text/csv;base64," + base64.StdEncoding.EncodeToString(content))
}

// writePage fills the template that has the file's name.
func writePage(a *command.App, path string, data any) error {
	t, err := template.ParseFS(pages, "*.html")
	if err != nil {
		return err
	}
	return writeFileOrStdout(a, path, func(w io.Writer) error { return t.ExecuteTemplate(w, filepath.Base(path), data) })
}

// writeAndKeep writes a file, and returns its content.
func writeAndKeep(a *command.App, path string, fill func(io.Writer) error) ([]byte, error) {
	var kept bytes.Buffer
	err := writeFileOrStdout(a, path, func(w io.Writer) error { return fill(io.MultiWriter(w, &kept)) })
	return kept.Bytes(), err
}
