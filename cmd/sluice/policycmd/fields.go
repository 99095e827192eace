package policycmd

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// kindField is a key with the kind of document that it belongs to.
type kindField struct {
	Kind config.Kind `json:"kind"`
	config.Field
}

func (f kindField) String() string { return string(f.Kind) + "." + f.Path }

func policyFieldsCommand(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "fields [KIND[.KEY] | KEY]",
		Short: "Describe the keys of documents: values, defaults, meanings",
		Long: "Describe each key of a document: its values, its default and its meaning. Each\n" +
			"kind has an example. The command needs no server.",
		Example: "  sluice policy fields Site\n  sluice policy fields Site.power.halls\n  sluice policy fields haircut\n  sluice policy fields Job",
		Args:    cobra.MaximumNArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			var names []string
			for _, k := range describedKinds() {
				names = append(names, string(k))
			}
			for _, f := range fieldsWhere(func(kindField) bool { return true }) {
				names = append(names, f.String())
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return showKinds(a)
			}
			return showFields(a, args[0])
		},
	}
}

// describedKinds lists the kinds that have a reference: those of policy, their short form,
// Job and Service.
func describedKinds() []config.Kind {
	return slices.Concat(config.Kinds, []config.Kind{config.KindRig, config.KindJob, config.KindService})
}

func showKinds(a *command.App) error {
	if !a.HumanReadable() {
		return listFields(a, fieldsWhere(func(kindField) bool { return true }))
	}
	rows := [][]output.Cell{{{Text: "KIND", Colour: output.Bold}, {Text: "IS", Colour: output.Bold}}}
	for _, k := range describedKinds() {
		rows = append(rows, []output.Cell{{Text: string(k)}, {Text: plainText(config.AboutKind(k).Short())}})
	}
	a.Table(rows)
	return nil
}

// positions matches the list indexes in a field's path, as in halls[1].cap.
var positions = pattern.New(`\[[^\]]*\]`)

// showFields prints a kind, what is at or below one key of it, or every key of
// that name.
func showFields(a *command.App, what string) error {
	asked := strings.ToLower(positions.ReplaceAllString(what, "[]"))
	kind, path, _ := strings.Cut(asked, ".")
	for _, k := range describedKinds() {
		if !strings.EqualFold(kind, string(k)) {
			continue
		}
		found := fieldsWhere(func(f kindField) bool { return f.Kind == k && atOrBelow(f.Path, path) })
		if len(found) == 0 {
			return noSuchKey(what, fieldsWhere(func(f kindField) bool { return f.Kind == k }))
		}
		if path != "" || !a.HumanReadable() {
			return listFields(a, found)
		}
		about := config.AboutKind(k)
		fmt.Fprintf(a.Out, "%s\n\n", plainText(about.For))
		if err := listFields(a, found); err != nil {
			return err
		}
		fmt.Fprintf(a.Out, "\nAn example:\n\n%s", about.Example)
		return nil
	}
	found := fieldsWhere(func(f kindField) bool {
		return strings.HasSuffix("."+strings.ToLower(f.Path), "."+asked)
	})
	if len(found) == 0 {
		return noSuchKey(what, fieldsWhere(func(kindField) bool { return true }))
	}
	return listFields(a, found)
}

// atOrBelow reports whether a key is the requested one or lies below it.
func atOrBelow(path, asked string) bool {
	asked = strings.TrimSuffix(asked, "[]")
	rest, ok := strings.CutPrefix(strings.ToLower(path), asked)
	return ok && (asked == "" || rest == "" || rest[0] == '.' || rest[0] == '[')
}

func fieldsWhere(wanted func(kindField) bool) []kindField {
	var out []kindField
	for _, k := range describedKinds() {
		for _, f := range config.Fields(k) {
			if one := (kindField{k, f}); wanted(one) {
				out = append(out, one)
			}
		}
	}
	return out
}

func noSuchKey(what string, among []kindField) error {
	names := make([]string, 0, 2*len(among))
	for _, k := range describedKinds() {
		names = append(names, string(k))
	}
	for _, f := range among {
		names = append(names, f.String(), f.Path[strings.LastIndexByte(f.Path, '.')+1:])
	}
	e := workload.Errorf(workload.NotFound, "no document has %q", what)
	if near := workload.Nearest(what, names); near != "" {
		return e.Hint("did you mean %q?", near)
	}
	return e.Hint("sluice policy fields")
}

func listFields(a *command.App, fields []kindField) error {
	switch a.View.Format {
	case "table", "wide":
	case "name":
		for _, f := range fields {
			fmt.Fprintln(a.Out, f)
		}
		return nil
	case "csv":
		return cli.Usagef("-o csv is for lists of a server").Hint("-o json has every key")
	default:
		raw, err := json.Marshal(fields)
		if err != nil {
			return err
		}
		return a.ShowJSON(raw)
	}
	p, one := a.Painter(a.OutTTY), true
	for _, f := range fields {
		one = one && f.Kind == fields[0].Kind
	}
	for _, f := range fields {
		name := f.Path
		if !one {
			name = f.String()
		}
		without := f.LeftOut()
		if !f.Required {
			without = "else " + without
		}
		fmt.Fprintf(a.Out, "%s: %s (%s)\n    %s\n", p.Paint(output.Bold, name), plainText(f.Value()), plainText(without), plainText(f.Meaning))
	}
	return nil
}

// plainText removes the Markdown from a text of the reference.
func plainText(s string) string { return strings.ReplaceAll(s, "`", "") }
