package slurmtools

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// valueMode says whether an option takes a value.
type valueMode uint8

const (
	noValue valueMode = iota
	hasValue
	mayHaveValue // The value is optional and must be attached to the option.
)

// slurmOption is one option of a tool that lists or controls jobs, with all of Slurm's names for it.
type slurmOption struct {
	names string // The first name is the one that the code uses.
	short byte
	takes valueMode
	// warning says why the option has no effect here. It is printed on standard error.
	warning string
	// refusal says why the option is an error: ignoring it would give a wrong answer.
	refusal string
}

func (o slurmOption) name() string { return strings.Fields(o.names)[0] }

// givenOptions maps the options of a command line to their values, in order.
type givenOptions map[string][]string

func (g givenOptions) has(name string) bool { return len(g[name]) > 0 }

// last returns the value of an option whose last occurrence wins.
func (g givenOptions) last(name string) string {
	if v := g[name]; len(v) > 0 {
		return v[len(v)-1]
	}
	return ""
}

// all returns the joined values of an option whose occurrences add up.
func (g givenOptions) all(name string) string { return strings.Join(g[name], ",") }

// parseArgs reads a command line as getopt_long does for Slurm's tools. It accepts unique prefixes of
// long names, attached or separate values, bundled letters, and options after other arguments.
func (a *app) parseArgs(tool string, args []string, known []slurmOption) (given givenOptions, rest []string, err error) {
	given = givenOptions{}
	bad := func(format string, args ...any) error {
		return workload.Errorf(workload.Invalid, "%s: %s", tool, fmt.Sprintf(format, args...)).Hint("%s --help", tool)
	}
	warned := map[string]bool{}
	take := func(o slurmOption, typed, value string) error {
		if o.refusal != "" {
			return bad("%s: %s", typed, o.refusal)
		}
		if o.warning != "" && !warned[o.name()] && !(o.name() == "clusters" && value == "all") {
			warned[o.name()] = true
			fmt.Fprintf(a.err, "%s: warning: %s %s\n", tool, clean(typed), o.warning)
		}
		given[o.name()] = append(given[o.name()], value)
		return nil
	}
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg == "--" {
			rest = append(rest, args[i+1:]...)
			break
		}
		if len(arg) < 2 || arg[0] != '-' {
			rest = append(rest, arg)
			continue
		}
		if long, ok := strings.CutPrefix(arg, "--"); ok {
			name, value, joined := strings.Cut(long, "=")
			o, err := longOption(known, name)
			switch {
			case err != "":
				return nil, nil, bad("%s", err)
			case joined && o.takes == noValue:
				return nil, nil, bad("option '--%s' doesn't allow an argument", o.name())
			case !joined && o.takes == hasValue:
				i++
				if i >= len(args) {
					return nil, nil, bad("option '--%s' requires an argument", o.name())
				}
				value = args[i]
			}
			if err := take(o, "--"+name, value); err != nil {
				return nil, nil, err
			}
			continue
		}
		for k := 1; k < len(arg); k++ {
			at := slices.IndexFunc(known, func(o slurmOption) bool { return o.short == arg[k] })
			if at < 0 {
				return nil, nil, bad("invalid option -- '%c'", arg[k])
			}
			o, value := known[at], ""
			if o.takes != noValue {
				value = arg[k+1:]
				if value == "" && o.takes == hasValue {
					i++
					if i >= len(args) {
						return nil, nil, bad("option requires an argument -- '%c'", arg[k])
					}
					value = args[i]
				}
			}
			if err := take(o, "-"+arg[k:k+1], value); err != nil {
				return nil, nil, err
			}
			if o.takes != noValue {
				break
			}
		}
	}
	return given, rest, nil
}

// longOption finds an option by its name or by a unique prefix.
func longOption(known []slurmOption, typed string) (slurmOption, string) {
	var fits []slurmOption
	var names []string
	for _, o := range known {
		for _, name := range strings.Fields(o.names) {
			if name == typed {
				return o, ""
			}
			if typed == "" || !strings.HasPrefix(name, typed) {
				continue
			}
			names = append(names, "'--"+name+"'")
			if len(fits) == 0 || fits[len(fits)-1].names != o.names {
				fits = append(fits, o)
			}
		}
	}
	switch len(fits) {
	case 0:
		return slurmOption{}, fmt.Sprintf("unrecognized option '--%s'", typed)
	case 1:
		return fits[0], ""
	}
	return slurmOption{}, fmt.Sprintf("option '--%s' is ambiguous; possibilities: %s", typed, strings.Join(names, " "))
}

// printHelp lists the options of a tool, with a note on each that is ignored or refused.
func (a *app) printHelp(tool string, known []slurmOption) {
	fmt.Fprintf(a.out, "Usage: %s [OPTIONS]\n", tool)
	fmt.Fprintf(a.out, "%s as Sluice answers it. Its manual is Slurm's; what differs is in docs/jobs/from-slurm.md.\n\n", tool)
	for _, o := range known {
		text := "--" + strings.Join(strings.Fields(o.names), ", --")
		if o.short != 0 {
			text = fmt.Sprintf("-%c, %s", o.short, text)
		}
		switch o.takes {
		case hasValue:
			text += " VALUE"
		case mayHaveValue:
			text += "[=VALUE]"
		}
		if why := cmp.Or(o.warning, o.refusal); why != "" {
			text += "  " + why
		}
		fmt.Fprintln(a.out, "  "+text)
	}
}

// oneCluster is the warning for options that select a cluster.
const oneCluster = "is ignored: the servers that are asked are one cluster"
