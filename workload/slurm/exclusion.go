package slurm

import "strings"

// exclusions are the groups of mutually exclusive options.
var exclusions = [][]string{
	{"mem", "mem-per-cpu", "mem-per-gpu"},
	{"cpus-per-task", "cpus-per-gpu"},
	{"ntasks-per-gpu", "gpus-per-task"},
	{"ntasks-per-gpu", "gpus-per-socket"},
	{"ntasks-per-gpu", "ntasks-per-node"},
}

// resolveExclusions keeps one option of each exclusive group. As under Slurm, a written option
// overrides a variable, and here both override an option inherited from an earlier part. Two written
// options, or two variables, are an error.
func (c *compiler) resolveExclusions() error {
	rank := func(o option) int {
		switch {
		case !c.own[o.kind.name]:
			return 1
		case o.at != commandLine && !strings.Contains(o.at, ":"):
			return 2 // It comes from a variable.
		}
		return 3
	}
	for _, group := range exclusions {
		var keep option
		best := 0
		for _, name := range group {
			o, given := c.set[name]
			if !given {
				continue
			}
			switch r := rank(o); {
			case r < best:
				delete(c.set, name)
			case r > best:
				delete(c.set, keep.kind.name)
				keep, best = o, r
			case r > 1:
				return o.bad("excludes --%s, which is given too (%s)", keep.kind.name, keep.at).Hint("take one of them out")
			}
		}
	}
	return nil
}
