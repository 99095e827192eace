package agentcmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
)

// recordColumn is one column of a list that showRecords prints. The first column names the item.
type recordColumn[T any] struct {
	name   string
	number bool
	text   func(T) string
}

// showRecords prints items in the selected output format, which must not be a table. With unwrap, JSON
// and YAML leave out the list around a single item.
func showRecords[T any](a *command.App, items []T, unwrap bool, fields []recordColumn[T]) error {
	switch a.View.Format {
	case "name":
		for _, it := range items {
			fmt.Fprintln(a.Out, cli.Clean(fields[0].text(it)))
		}
		return nil
	case "jsonl":
		out := json.NewEncoder(a.Out)
		for _, it := range items {
			if err := out.Encode(it); err != nil {
				return err
			}
		}
		return nil
	case "csv", "xlsx":
		rows := make([][]sheet.Cell, len(items)+1)
		for _, f := range fields {
			rows[0] = append(rows[0], sheet.Cell{Text: f.name})
			for i, it := range items {
				text := f.text(it)
				rows[i+1] = append(rows[i+1], sheet.Cell{Text: text, Number: f.number && text != ""})
			}
		}
		rows = slices.Delete(rows, 0, 1-output.HeaderRows(&a.Printer))
		if a.View.Format == "xlsx" {
			return sheet.WriteWorkbook(a.Out, rows, output.HeaderRows(&a.Printer))
		}
		return sheet.WriteCSV(a.Out, rows)
	}
	return a.Encode(items, unwrap)
}

// reportColumn returns a column that is empty for a device that could not be read.
func reportColumn(name string, numeric bool, text func(*parse.Report) string) recordColumn[ProbeResult] {
	return recordColumn[ProbeResult]{name, numeric, func(p ProbeResult) string {
		if p.Report == nil {
			return ""
		}
		return text(p.Report)
	}}
}

// probeColumns are the CSV and XLSX columns of `sluice agent probe`. The flags --miners and
// --miner-places can read such a file unchanged.
var probeColumns = []recordColumn[ProbeResult]{
	{"where", false, func(p ProbeResult) string { return cmp.Or(p.Address, p.File) }},
	{"address", false, func(p ProbeResult) string { return p.Address }},
	reportColumn("mac", false, func(r *parse.Report) string { return r.MAC }),
	reportColumn("family", false, func(r *parse.Report) string { return string(r.Family) }),
	reportColumn("model", false, func(r *parse.Report) string { return r.Model }),
	reportColumn("firmware", false, func(r *parse.Report) string { return strings.TrimSpace(r.Firmware + " " + r.Version) }),
	reportColumn("state", false, func(r *parse.Report) string { return string(r.State) }),
	reportColumn("mode", false, func(r *parse.Report) string { return r.Mode }),
	reportColumn("hashrate_per_s", true, func(r *parse.Report) string {
		if r.Hashrate == nil {
			return ""
		}
		return strconv.FormatInt(r.Hashrate.PerSecond, 10)
	}),
	reportColumn("watts", true, func(r *parse.Report) string {
		if r.Power == nil {
			return ""
		}
		return strconv.FormatInt(r.Power.Watts, 10)
	}),
	reportColumn("temperature_milli_c", true, func(r *parse.Report) string {
		if t, ok := r.Hottest(); ok {
			return strconv.FormatInt(t, 10)
		}
		return ""
	}),
	reportColumn("errors", true, func(r *parse.Report) string { return strconv.Itoa(len(r.Errors)) }),
	reportColumn("pool", false, func(r *parse.Report) string { return r.Sample(0).Pool }),
	reportColumn("worker", false, func(r *parse.Report) string { return r.Sample(0).User }),
	{"control", false, func(p ProbeResult) string { return strconv.FormatBool(p.Control) }},
	{"error", false, func(p ProbeResult) string { return p.Error }},
	{"access", false, ProbeResult.controlText},
}

var abilityColumns = []recordColumn[parse.Ability]{
	{"family", false, func(x parse.Ability) string { return string(x.Family) }},
	{"make", false, func(x parse.Ability) string { return x.Make }},
	{"firmware", false, func(x parse.Ability) string { return x.Firmware }},
	{"read", false, func(x parse.Ability) string { return x.Read }},
	{"sleep", false, func(x parse.Ability) string { return x.Sleep }},
	{"power", false, func(x parse.Ability) string { return x.Power }},
	{"pools", false, func(x parse.Ability) string { return x.Pools }},
	{"actions", false, func(x parse.Ability) string { return x.Actions }},
	{"login", false, func(x parse.Ability) string { return x.Login }},
}
