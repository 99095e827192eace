// Package output prints answers as tables, lists, labelled lines, JSON, YAML or CSV.
package output

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/wire"
)

// Encode writes a list as JSON or in what JSON turns into; a lone answer
// without the list around it.
func (a *Printer) Encode(list any, lone bool) error {
	raw, err := json.Marshal(list)
	if err != nil {
		return err
	}
	if lone {
		raw = raw[1 : len(raw)-1]
	}
	return a.ShowJSON(raw)
}

// ViewFlags say how an answer is shown.
type ViewFlags struct {
	Format    string
	Color     string
	UTC       bool
	noHeaders bool
	columns   []string
	Sort      []string
	Watch     bool
}

var Formats = []string{"table", "wide", "json", "yaml", "jsonl", "name", "csv"}

// AddViewFlags gives a command -o and what belongs to any answer.
func (a *Printer) AddViewFlags(cmd *cobra.Command) {
	f := cmd.PersistentFlags()
	f.StringVarP(&a.View.Format, "output", "o", cmp.Or(a.Env("SLUICE_FORMAT"), "table"), strings.Join(Formats, "|")+" (SLUICE_FORMAT)")
	f.StringVar(&a.View.Color, "color", "auto", "auto|always|never (NO_COLOR)")
	f.StringVar(&a.View.Color, "colour", "auto", "the same as --color")
	f.BoolVar(&a.View.UTC, "utc", false, "show times in UTC instead of local time")
	_ = f.MarkHidden("colour")
	_ = cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(Formats, cobra.ShellCompDirectiveNoFileComp))
}

// AddListFlags gives a command what belongs to lists.
func (a *Printer) AddListFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&a.View.noHeaders, "no-headers", false, "no heads in tables and CSV")
	f.StringSliceVar(&a.View.columns, "columns", nil, "columns of tables and CSV, by name")
	f.StringSliceVar(&a.View.Sort, "sort", nil, "columns to sort by; -name for descending")
}

func (a *Printer) AddWatchFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&a.View.Watch, "watch", "w", false, "show again whenever something changes")
}

func (a *Printer) CheckView() error {
	if !slices.Contains(Formats, a.View.Format) {
		e := cli.Usagef("-o %s is not one of %s", a.View.Format, strings.Join(Formats, ", "))
		if near := Nearest(a.View.Format, Formats); near != "" {
			e.Hint("did you mean -o %s?", near)
		}
		return e
	}
	if c := a.View.Color; c != "auto" && c != "always" && c != "never" {
		return cli.Usagef("--color %s is not one of auto, always, never", c)
	}
	return nil
}

// ForPeople reports whether the answer is text for people.
func (a *Printer) ForPeople() bool { return a.View.Format == "table" || a.View.Format == "wide" }

// ShowOne prints one message: as text by show, or in the format asked for.
func ShowOne[M proto.Message](a *Printer, m M, name func(M) string, show func(M)) error {
	switch a.View.Format {
	case "name":
		fmt.Fprintln(a.Out, cli.Clean(name(m)))
	case "csv":
		return cli.Usagef("-o csv is for lists").Hint("-o json has every field")
	case "table", "wide":
		show(m)
	default:
		return a.ShowJSON(wire.JSON(m))
	}
	return nil
}

// ShowJSON prints a value that already is JSON as json, jsonl or yaml.
func (a *Printer) ShowJSON(raw []byte) error {
	switch a.View.Format {
	case "yaml":
		text, err := yaml.JSONToYAML(raw)
		if err != nil {
			return err
		}
		_, err = a.Out.Write(text)
		return err
	case "jsonl":
		_, err := a.Out.Write(append(raw, '\n'))
		return err
	default:
		var b bytes.Buffer
		if err := json.Indent(&b, raw, "", "  "); err != nil {
			return err
		}
		b.WriteByte('\n')
		_, err := a.Out.Write(b.Bytes())
		return err
	}
}

// Printer writes a command's answers in the form that its flags ask for.
type Printer struct {
	Out, Err       io.Writer
	OutTTY, ErrTTY bool
	Env            func(string) string
	View           ViewFlags
}
