package slurmtools

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// slurmTakes says whether an option has a value.
type slurmTakes uint8

const (
	noValue slurmTakes = iota
	hasValue
	mayHaveValue // only joined to it
)

// slurmOption is one option of a tool that lists or steers jobs. Under each name that
// Slurm has for it, it is the same option.
type slurmOption struct {
	names string // the first is the one by which it is known here
	short byte
	takes slurmTakes
	// idle says why an option changes nothing here. It is told on standard error.
	idle string
	// refuse says why an option ends the command: without it the answer would be wrong.
	refuse string
}

func (o slurmOption) name() string { return strings.Fields(o.names)[0] }

// slurmGiven are the options of a command line, each with its values in order.
type slurmGiven map[string][]string

func (g slurmGiven) has(name string) bool { return len(g[name]) > 0 }

// last is what counts where a tool of Slurm takes an option anew each time.
func (g slurmGiven) last(name string) string {
	if v := g[name]; len(v) > 0 {
		return v[len(v)-1]
	}
	return ""
}

// all is what counts where it adds them up.
func (g slurmGiven) all(name string) string { return strings.Join(g[name], ",") }

// slurmArgs reads a command line as getopt_long does for Slurm's tools: beginnings of
// long names that mean one option, values joined or apart, letters in a row, and options
// behind other words.
func (a *app) slurmArgs(tool string, args []string, known []slurmOption) (given slurmGiven, rest []string, err error) {
	given = slurmGiven{}
	bad := func(format string, args ...any) error {
		return workload.Errorf(workload.Invalid, "%s: %s", tool, fmt.Sprintf(format, args...)).Hint("%s --help", tool)
	}
	told := map[string]bool{}
	take := func(o slurmOption, typed, value string) error {
		if o.refuse != "" {
			return bad("%s: %s", typed, o.refuse)
		}
		if o.idle != "" && !told[o.name()] && !(o.name() == "clusters" && value == "all") {
			told[o.name()] = true
			fmt.Fprintf(a.err, "%s: warning: %s %s\n", tool, clean(typed), o.idle)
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

// longOption finds an option by its name or by a beginning that means no other.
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

// slurmHelp lists the options of a tool and what those change here that do less.
func (a *app) slurmHelp(tool string, known []slurmOption) {
	fmt.Fprintf(a.out, "Usage: %s [OPTIONS]\n", tool)
	fmt.Fprintf(a.out, "%s as Sluice answers it. Its manual is Slurm's; what differs is in docs/from-slurm.md.\n\n", tool)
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
		if why := cmpOr(o.idle, o.refuse); why != "" {
			text += "  " + why
		}
		fmt.Fprintln(a.out, "  "+text)
	}
}

// oneCluster is why no tool chooses between clusters.
const oneCluster = "is not looked at: the servers that are asked are one cluster"
