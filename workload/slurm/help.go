package slurm

import (
	"fmt"
	"slices"
	"strings"
)

// usageArgs holds the arguments that follow the options of each submitting tool.
var usageArgs = map[string]string{"sbatch": "script [args...]", Srun: "executable [args...]", Salloc: "[command [args...]]"}

// options returns the options that a tool accepts, sorted by name.
func options(tool string) []kind {
	all := slices.Clone(kinds)
	if tool != "sbatch" {
		all = stepOptionKinds()
	}
	all = slices.DeleteFunc(all, func(k kind) bool { return k.refuse != "" })
	slices.SortFunc(all, func(a, b kind) int { return strings.Compare(a.name, b.name) })
	return all
}

// synopsis formats an option with a placeholder for its value.
func (k kind) synopsis() string {
	switch k.takes {
	case value:
		return "--" + k.name + "=VALUE"
	case maybe:
		return "--" + k.name + "[=VALUE]"
	}
	return "--" + k.name
}

// Usage returns the --usage text of a submitting tool. Programs search it, and Help, for the options
// that they may use.
func Usage(tool string) string {
	text := "Usage: " + tool
	for _, k := range options(tool) {
		text += " [" + k.synopsis() + "]"
	}
	return text + " " + usageArgs[tool] + "\n"
}

// Help returns the --help text, which lists the options and their limits here.
func Help(tool string) string {
	text := "Usage: " + tool + " [OPTIONS...] " + usageArgs[tool] + "\n\nOptions, as Slurm's manual has them; docs/jobs/from-slurm.md says what differs:\n"
	for _, k := range options(tool) {
		short := "    "
		if k.short != 0 {
			short = "-" + string(k.short) + ", "
		}
		text += strings.TrimRight(fmt.Sprintf("  %s%-32s %s", short, k.synopsis(), k.hint), " ") + "\n"
	}
	return text
}
