package command

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/output"
)

func Needed(cmd *cobra.Command, flag, value string) error {
	if value != "" {
		return nil
	}
	return cli.Usagef("%s: --%s is missing", cmd.CommandPath(), flag).Hint("%s --help", cmd.CommandPath())
}

// OnlyFiles refuses arguments: `-f *.yaml` becomes one -f and many of them.
func OnlyFiles(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return cli.Usagef("%s: %q is one argument too many", cmd.CommandPath(), args[0]).Hint("-f takes one name: give it the folder, or repeat it for each file")
}

// Noun groups verbs: it does nothing by itself, and says which it has.
func Noun(use, short string, verbs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return UnknownVerb(cmd, args[0])
			}
			return cli.Usagef("%s needs one of: %s", cmd.CommandPath(), strings.Join(verbNames(cmd), ", ")).Hint("%s --help", cmd.CommandPath())
		},
	}
	cmd.AddCommand(verbs...)
	return cmd
}

func verbNames(cmd *cobra.Command) []string {
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	return names
}

func UnknownVerb(cmd *cobra.Command, word string) error {
	known := verbNames(cmd)
	for _, c := range cmd.Commands() {
		known = append(known, c.Aliases...)
	}
	e := cli.Usagef("unknown verb %q for %q", word, cmd.CommandPath())
	if near := output.Nearest(word, known); near != "" {
		return e.Hint("did you mean %q?", cmd.CommandPath()+" "+near)
	}
	return e.Hint("%s --help lists the verbs", cmd.CommandPath())
}

func FlagError(cmd *cobra.Command, err error) error {
	e := cli.Usagef("%v", err).Hint("%s --help", cmd.CommandPath())
	if name, ok := strings.CutPrefix(err.Error(), "unknown flag: --"); ok {
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, f.Name) })
		if near := output.Nearest(name, known); near != "" {
			return e.Hint("did you mean --%s?", near)
		}
	}
	return e
}

// Arguments checks the number of arguments and names what is missing.
func Arguments(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < len(names) {
			return cli.Usagef("%s: %s is missing", cmd.CommandPath(), names[len(args)]).Hint("%s", cmd.UseLine())
		}
		if len(args) > len(names) {
			return cli.Usagef("%s: %q is one argument too many", cmd.CommandPath(), args[len(names)]).Hint("%s", cmd.UseLine())
		}
		return nil
	}
}
