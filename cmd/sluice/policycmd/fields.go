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
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// kindField describes one field of a policy document, together with the document's kind.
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

// describedKinds lists the document kinds that `sluice policy fields` describes: the policy kinds, Rig
// (a short form of several of them), Job and Service.
func describedKinds() []config.Kind {
	return slices.Concat(config.Kinds, []config.Kind{config.KindRig, config.KindJob, config.KindService})
}

func showKinds(a *command.App) error {
	if !a.HumanReadable() {
		return listFields(a, fieldsWhere(func(kindField) bool { return true }))
	}
	rows := [][]output.Cell{{{Text: "KIND", Colour: output.Bold}, {Text: "IS", Colour: output.Bold}}}
	for _, k := range describedKinds() {
		rows = append(rows, []output.Cell{{Text: string(k)}, {Text: stripBackticks(config.AboutKind(k).Short())}})
	}
	a.Table(rows)
	return nil
}

// listIndexPattern matches the list indexes in a field's path, as in halls[1].cap.
var listIndexPattern = pattern.New(`\[[^\]]*\]`)

// showFields prints the reference for a query. The query names a whole kind (Site), a field with its
// subfields (Site.power), or a field name that is looked up in all kinds (haircut).
func showFields(a *command.App, query string) error {
	normalized := strings.ToLower(listIndexPattern.ReplaceAllString(query, "[]"))
	kind, path, _ := strings.Cut(normalized, ".")
	for _, k := range describedKinds() {
		if !strings.EqualFold(kind, string(k)) {
			continue
		}
		found := fieldsWhere(func(f kindField) bool { return f.Kind == k && atOrBelow(f.Path, path) })
		if len(found) == 0 {
			return unknownFieldError(query, fieldsWhere(func(f kindField) bool { return f.Kind == k }))
		}
		if path != "" || !a.HumanReadable() {
			return listFields(a, found)
		}
		about := config.AboutKind(k)
		fmt.Fprintf(a.Out, "%s\n\n", stripBackticks(about.For))
		if err := listFields(a, found); err != nil {
			return err
		}
		fmt.Fprintf(a.Out, "\nAn example:\n\n%s", about.Example)
		return nil
	}
	found := fieldsWhere(func(f kindField) bool {
		return strings.HasSuffix("."+strings.ToLower(f.Path), "."+normalized)
	})
	if len(found) == 0 {
		return unknownFieldError(query, fieldsWhere(func(kindField) bool { return true }))
	}
	return listFields(a, found)
}

// atOrBelow reports whether a field's path equals parent or is nested in it. The parent is in lower case.
func atOrBelow(path, parent string) bool {
	parent = strings.TrimSuffix(parent, "[]")
	rest, ok := strings.CutPrefix(strings.ToLower(path), parent)
	return ok && (parent == "" || rest == "" || rest[0] == '.' || rest[0] == '[')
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

func unknownFieldError(query string, candidates []kindField) error {
	names := make([]string, 0, 2*len(candidates))
	for _, k := range describedKinds() {
		names = append(names, string(k))
	}
	for _, f := range candidates {
		names = append(names, f.String(), f.Path[strings.LastIndexByte(f.Path, '.')+1:])
	}
	e := workload.Errorf(workload.NotFound, "no document has the kind or key %q", query)
	if near := workload.Nearest(query, names); near != "" {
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
		return cli.Usagef("-o csv is for lists, and this command does not support it").Hint("-o json has every key")
	default:
		raw, err := json.Marshal(fields)
		if err != nil {
			return err
		}
		return a.ShowJSON(raw)
	}
	p, sameKind := a.Painter(a.OutTTY), true
	for _, f := range fields {
		sameKind = sameKind && f.Kind == fields[0].Kind
	}
	for _, f := range fields {
		name := f.Path
		if !sameKind {
			name = f.String()
		}
		ifOmitted := f.LeftOut()
		if !f.Required {
			ifOmitted = "else " + ifOmitted
		}
		fmt.Fprintf(a.Out, "%s: %s (%s)\n    %s\n", p.Paint(output.Bold, name), stripBackticks(f.Value()), stripBackticks(ifOmitted), stripBackticks(f.Meaning))
	}
	return nil
}

// stripBackticks removes the backticks that mark code in the field descriptions, for display on a terminal.
func stripBackticks(s string) string { return strings.ReplaceAll(s, "`", "") }
