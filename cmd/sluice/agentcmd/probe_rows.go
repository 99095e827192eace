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
	"github.com/sluice-project/sluice/scheduler/books/sheet"
)

// field is one column of a list that no server sends. The first one names an item.
type field[T any] struct {
	name   string
	number bool
	text   func(T) string
}

// showRecords prints such a list in any format but the tables. lone leaves the list around a single
// item out of JSON and YAML.
func showRecords[T any](a *command.App, items []T, lone bool, fields []field[T]) error {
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
		if rows = slices.Delete(rows, 0, 1-output.Heads(&a.Printer)); a.View.Format == "xlsx" {
			return sheet.WriteWorkbook(a.Out, rows, output.Heads(&a.Printer))
		}
		return sheet.WriteCSV(a.Out, rows)
	}
	return a.Encode(items, lone)
}

// reported is a column that is empty where a device could not be read.
func reported(name string, number bool, text func(*parse.Report) string) field[Probed] {
	return field[Probed]{name, number, func(p Probed) string {
		if p.Report == nil {
			return ""
		}
		return text(p.Report)
	}}
}

// probedColumns make a file that --miners and --miner-places read as it is.
var probedColumns = []field[Probed]{
	{"where", false, func(p Probed) string { return cmp.Or(p.Address, p.File) }},
	{"address", false, func(p Probed) string { return p.Address }},
	reported("mac", false, func(r *parse.Report) string { return r.MAC }),
	reported("family", false, func(r *parse.Report) string { return string(r.Family) }),
	reported("model", false, func(r *parse.Report) string { return r.Model }),
	reported("firmware", false, func(r *parse.Report) string { return strings.TrimSpace(r.Firmware + " " + r.Version) }),
	reported("state", false, func(r *parse.Report) string { return string(r.State) }),
	reported("mode", false, func(r *parse.Report) string { return r.Mode }),
	reported("hashrate_per_s", true, func(r *parse.Report) string {
		if r.Hashrate == nil {
			return ""
		}
		return strconv.FormatInt(r.Hashrate.PerSecond, 10)
	}),
	reported("watts", true, func(r *parse.Report) string {
		if r.Power == nil {
			return ""
		}
		return strconv.FormatInt(r.Power.Watts, 10)
	}),
	reported("temperature_milli_c", true, func(r *parse.Report) string {
		if t, ok := r.Hottest(); ok {
			return strconv.FormatInt(t, 10)
		}
		return ""
	}),
	reported("errors", true, func(r *parse.Report) string { return strconv.Itoa(len(r.Errors)) }),
	reported("pool", false, func(r *parse.Report) string { return r.Sample(0).Pool }),
	reported("worker", false, func(r *parse.Report) string { return r.Sample(0).User }),
	{"control", false, func(p Probed) string { return strconv.FormatBool(p.Control) }},
	{"error", false, func(p Probed) string { return p.Error }},
}

var abilityColumns = []field[parse.Ability]{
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
