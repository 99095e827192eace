package guide

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// helpWidth is the number of columns that every help text fits.
const helpWidth = 80

// writeHelp prints a command's description, usage, verbs, examples and flags. The root's help ends with the
// footer.
func writeHelp(out io.Writer, cmd *cobra.Command, footer string) {
	description := cmd.Long
	if description == "" {
		description = cmd.Short + "."
	}
	sections := []string{reflow(description)}
	add := func(title, body string) {
		if body != "" {
			sections = append(sections, title+"\n"+strings.TrimRight(body, "\n"))
		}
	}
	if cmd.HasParent() {
		add("Usage:", usageLines(cmd))
	}
	for _, g := range cmd.Groups() {
		add(g.Title, verbLines(cmd, g.ID))
	}
	if len(cmd.Groups()) > 0 {
		add("More:", verbLines(cmd, ""))
	} else {
		add("Commands:", verbLines(cmd, ""))
	}
	if len(cmd.Aliases) > 0 {
		add("Also called:", fold("  ", "  ", "", strings.Fields(strings.Join(cmd.Aliases, ", "))))
	}
	add("Examples:", foldExamples(cmd.Example))
	if !cmd.HasParent() {
		sections = append(sections, reflow(footer))
	} else {
		own, shared := splitFlags(cmd)
		add("Flags:", own.FlagUsagesWrapped(helpWidth))
		add("Connection and output:", shared.FlagUsagesWrapped(helpWidth))
	}
	fmt.Fprintln(out, strings.Join(sections, "\n\n"))
}

// sharedFlags are the flags that most verbs have. Help lists them last, so that a verb's own stand out.
var sharedFlags = strings.Fields("addr cacert token-file context timeout output color utc")

func splitFlags(cmd *cobra.Command) (own, shared *pflag.FlagSet) {
	own, shared = &pflag.FlagSet{SortFlags: true}, &pflag.FlagSet{SortFlags: true}
	for _, set := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
		set.VisitAll(func(f *pflag.Flag) {
			switch {
			case f.Name == "help":
			case slices.Contains(sharedFlags, f.Name) && cmd.LocalNonPersistentFlags().Lookup(f.Name) == nil:
				spaced := *f // A list of formats needs blanks, at which it can be wrapped.
				spaced.Usage = strings.ReplaceAll(f.Usage, "|", ", ")
				shared.AddFlag(withPlainSwitch(&spaced))
			default:
				own.AddFlag(withPlainSwitch(f))
			}
		})
	}
	return own, shared
}

// withPlainSwitch hides from pflag that a flag is a switch. It would add "[=true|false]" to each, and leave little room
// for the descriptions.
func withPlainSwitch(f *pflag.Flag) *pflag.Flag {
	if f.Value.Type() != "bool" {
		return f
	}
	plain := *f
	plain.Value = struct{ pflag.Value }{f.Value}
	return &plain
}

func usageLines(cmd *cobra.Command) string {
	var lines []string
	if !cmd.HasAvailableSubCommands() || cmd.Use != cmd.Name() || cmd.LocalNonPersistentFlags().Lookup("data-dir") != nil {
		lines = append(lines, fold("  ", "      ", "", strings.Fields(cmd.UseLine())))
	}
	if cmd.HasAvailableSubCommands() {
		lines = append(lines, "  "+cmd.CommandPath()+" COMMAND [flags]")
	}
	return strings.Join(lines, "\n")
}

// verbLines lists the subcommands of one group, each with its summary.
func verbLines(cmd *cobra.Command, group string) string {
	verbs := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden })
	width := 0
	for _, c := range verbs {
		width = max(width, len(c.Name()))
	}
	var lines []string
	for _, c := range verbs {
		if c.GroupID == group {
			lines = append(lines, fold(fmt.Sprintf("  %-*s  ", width, c.Name()), strings.Repeat(" ", width+4), "", strings.Fields(c.Short)))
		}
	}
	return strings.Join(lines, "\n")
}

func fits(line string) bool { return utf8.RuneCountInString(line) <= helpWidth }

// fold joins words into lines. The first line begins with first, and the others with indent. All but the last
// end with mark.
func fold(first, indent, mark string, words []string) string {
	var out strings.Builder
	line := first
	for i, word := range words {
		switch {
		case i == 0:
			line += word
		case fits(line + " " + word + mark):
			line += " " + word
		default:
			out.WriteString(line + mark + "\n")
			line = indent + word
		}
	}
	return out.String() + line
}

// reflow wraps each run of prose that has a line which is too long. Indented lines keep their breaks.
func reflow(text string) string {
	var out, prose []string
	flush := func() {
		if slices.ContainsFunc(prose, func(line string) bool { return !fits(line) }) {
			prose = []string{fold("", "", "", strings.Fields(strings.Join(prose, " ")))}
		}
		out, prose = append(out, prose...), nil
	}
	for line := range strings.SplitSeq(strings.TrimRight(text, "\n"), "\n") {
		if line != "" && !strings.HasPrefix(line, " ") {
			prose = append(prose, line)
			continue
		}
		flush()
		if !fits(line) {
			line = foldCommand(line)
		}
		out = append(out, line)
	}
	flush()
	return strings.Join(out, "\n")
}

func foldExamples(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if !fits(line) {
			lines[i] = foldCommand(line)
		}
	}
	return strings.Join(lines, "\n")
}

// foldCommand wraps an indented line. A command is broken before a flag or after a pipe, and with a backslash,
// so that it can still be pasted into a shell.
func foldCommand(line string) string {
	body := strings.TrimLeft(line, " ")
	indent := line[:len(line)-len(body)]
	if !strings.Contains(body, "sluice ") && !isFlag(body) {
		return fold(indent, indent+"  ", "", strings.Fields(body))
	}
	var pieces []string
	var quote rune
	start := 0
	for i, r := range body {
		switch {
		case quote == 0 && (r == '"' || r == '\''):
			quote = r
		case r == quote:
			quote = 0
		case quote == 0 && r == ' ' && (isFlag(body[i+1:]) || strings.HasSuffix(body[:i], "|")):
			pieces, start = append(pieces, body[start:i]), i+1
		}
	}
	return fold(indent, indent+"    ", ` \`, append(pieces, body[start:]))
}
