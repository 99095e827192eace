package slurm

import (
	"fmt"
	"slices"
	"strings"
)

// calls is how the tools that submit are called, behind their options.
var calls = map[string]string{"sbatch": "script [args...]", Srun: "executable [args...]", Salloc: "[command [args...]]"}

// options are those that a tool takes, by name.
func options(tool string) []kind {
	all := slices.Clone(kinds)
	if tool != "sbatch" {
		all = stepOptionKinds()
	}
	all = slices.DeleteFunc(all, func(k kind) bool { return k.refuse != "" })
	slices.SortFunc(all, func(a, b kind) int { return strings.Compare(a.name, b.name) })
	return all
}

// written is an option with the place of its value.
func (k kind) written() string {
	switch k.takes {
	case value:
		return "--" + k.name + "=VALUE"
	case maybe:
		return "--" + k.name + "[=VALUE]"
	}
	return "--" + k.name
}

// Usage is --usage of a tool that submits, and Help its --help: programs look there for the
// options that they may use.
func Usage(tool string) string {
	text := "Usage: " + tool
	for _, k := range options(tool) {
		text += " [" + k.written() + "]"
	}
	return text + " " + calls[tool] + "\n"
}

// Help lists the options, each with what it lacks here.
func Help(tool string) string {
	text := "Usage: " + tool + " [OPTIONS...] " + calls[tool] + "\n\nOptions, as Slurm's manual has them; docs/from-slurm.md says what differs:\n"
	for _, k := range options(tool) {
		short := "    "
		if k.short != 0 {
			short = "-" + string(k.short) + ", "
		}
		text += strings.TrimRight(fmt.Sprintf("  %s%-32s %s", short, k.written(), k.hint), " ") + "\n"
	}
	return text
}
