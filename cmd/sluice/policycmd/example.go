package policycmd

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/examples"
	"github.com/sluice-project/sluice/workload"
)

// ExampleCommand returns the command `sluice example`.
func ExampleCommand(a *command.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "example [NAME]",
		Short: "List the examples, or print one to use or to start from",
		Long: "List the examples, or print one. An example is a document to submit or apply, or a\n" +
			"program that shows how jobs and miners talk to Sluice. The last part of a name is\n" +
			"enough. A folder's name prints all its documents.",
		Example: "  sluice example train | sluice job submit -\n" +
			"  sluice example policy | sluice policy plan -f -\n" +
			"  sluice example sluice_job.py > sluice_job.py",
		ValidArgs: ExampleFiles(),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return cli.Usagef("%s: %q is one argument too many", cmd.CommandPath(), args[1]).Hint("%s", cmd.UseLine())
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if err := a.CheckView(); err != nil {
				return err
			}
			if len(args) == 0 {
				return listExamples(a)
			}
			text, err := ExampleText(args[0])
			if err == nil {
				_, err = a.Out.Write(text)
			}
			return err
		},
	}
	a.AddViewFlags(cmd)
	return cmd
}

// ExampleFiles lists the embedded example files.
func ExampleFiles() (files []string) {
	// An embedded tree cannot fail to be read.
	_ = fs.WalkDir(examples.Files, ".", func(file string, d fs.DirEntry, _ error) error {
		if !d.IsDir() {
			files = append(files, file)
		}
		return nil
	})
	return files
}

// ExampleText returns the named example file, or the documents of the named folder joined into one
// text.
func ExampleText(name string) ([]byte, error) {
	name = strings.TrimSuffix(name, "/")
	if info, err := fs.Stat(examples.Files, name); err == nil && info.IsDir() && name != "." {
		return joinExampleFolder(name)
	}
	trimYAML := func(file string) string { return strings.TrimSuffix(file, ".yaml") }
	var known []string
	for _, shorten := range []func(string) string{path.Clean, trimYAML, path.Base, func(file string) string { return path.Base(trimYAML(file)) }} {
		var found []string
		for _, file := range ExampleFiles() {
			known = append(known, shorten(file))
			if shorten(file) == name {
				found = append(found, file)
			}
		}
		if len(found) > 1 {
			return nil, cli.Usagef("%q is ambiguous: could be %s", name, strings.Join(found, " or "))
		}
		if len(found) == 1 {
			return examples.Files.ReadFile(found[0])
		}
	}
	err := workload.Errorf(workload.NotFound, "there is no example %q", name)
	if near := workload.Nearest(name, known); near != "" {
		return nil, err.Hint("did you mean %q?", "sluice example "+near)
	}
	return nil, err.Hint("sluice example lists them")
}

// joinExampleFolder joins the YAML files of an example folder into one text. It fails if there is none.
func joinExampleFolder(name string) ([]byte, error) {
	var documents, programs []string
	for _, file := range ExampleFiles() {
		if !strings.HasPrefix(file, name+"/") {
			continue
		}
		if path.Ext(file) != ".yaml" {
			programs = append(programs, file)
			continue
		}
		text, err := examples.Files.ReadFile(file)
		if err != nil {
			return nil, err
		}
		documents = append(documents, string(text))
	}
	if len(documents) == 0 {
		return nil, cli.Usagef("%s is a folder of programs", name).Hint("name one: %s", strings.Join(programs, ", "))
	}
	return []byte(strings.Join(documents, "---\n")), nil
}

// ExampleSummary returns the first sentence of the comment with which an example begins.
func ExampleSummary(text string) string {
	var words []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		comment := strings.TrimLeft(line, `#/"`)
		if strings.HasPrefix(comment, "!") {
			continue // This line names the interpreter.
		}
		if comment == line {
			break
		}
		words = append(words, strings.TrimSpace(comment))
	}
	sentence, _, _ := strings.Cut(strings.Join(words, " ")+" ", ". ")
	return strings.TrimRight(sentence, ` ."`)
}

func listExamples(a *command.App) error {
	type example struct {
		Name  string `json:"name"`
		About string `json:"about"`
	}
	var list []example
	rows := [][]output.Cell{{{Text: "NAME", Colour: output.Bold}, {Text: "ABOUT", Colour: output.Bold}}}
	for _, file := range ExampleFiles() {
		text, err := examples.Files.ReadFile(file)
		if err != nil {
			return err
		}
		e := example{file, ExampleSummary(string(text))}
		list, rows = append(list, e), append(rows, []output.Cell{{Text: e.Name}, {Text: e.About}})
	}
	switch a.View.Format {
	case "table", "wide":
		a.Table(rows)
		return nil
	case "name":
		for _, e := range list {
			fmt.Fprintln(a.Out, e.Name)
		}
		return nil
	case "csv":
		return cli.Usagef("-o csv is for lists, and this command does not support it").Hint("-o json has every field")
	}
	raw, err := json.Marshal(list)
	if err != nil {
		return err
	}
	return a.ShowJSON(raw)
}
