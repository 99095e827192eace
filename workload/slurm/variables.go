package slurm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// These tools read options from other variables than sbatch does. The names differ in their prefix.
const (
	Srun   = "srun"
	Salloc = "salloc"
)

// sbatchOnlyEnv lists the options that only sbatch reads from the environment. For srun they belong to a step.
var sbatchOnlyEnv = []string{"array", "batch", "distribution", "error", "export", "get-user-env", "ignore-pbs", "input", "job-name", "no-requeue", "open-mode", "output", "requeue", "wait", "wait-all-nodes"}

// srunVariables lists the variables that only srun reads. If several are set, the last counts.
var srunVariables = map[string][]string{
	"cpus-per-task": {"SLURM_CPUS_PER_TASK"}, "dependency": {"SLURM_DEPENDENCY"}, "job-name": {"SLURM_JOB_NAME"}, "nodes": {"SLURM_NNODES", "SLURM_JOB_NUM_NODES"},
	"ntasks": {"SLURM_NPROCS", "SLURM_NTASKS"}, "ntasks-per-gpu": {"SLURM_NTASKS_PER_GPU"}, "ntasks-per-node": {"SLURM_NTASKS_PER_NODE"},
}

// variables returns the variables that set an option for the submitting tool.
func (c *compiler) variables(k kind) []string {
	suffix, ok := strings.CutPrefix(k.env, "SBATCH_")
	switch {
	case c.in.Tool == "" || (k.env != "" && !ok): // Pyxis reads the same variables under every tool.
		return []string{k.env}
	case c.in.Tool == Srun && srunVariables[k.name] != nil:
		return srunVariables[k.name]
	case k.env == "" || slices.Contains(sbatchOnlyEnv, k.name):
		return nil
	case c.in.Tool == Srun:
		return []string{"SLURM_" + suffix}
	}
	return []string{"SALLOC_" + suffix}
}

// environment applies the variables that the tool reads as options.
func (c *compiler) environment() {
	have := map[string]string{}
	for _, kv := range c.in.Env {
		name, v, _ := strings.Cut(kv, "=")
		have[name] = v
	}
	for _, k := range kinds {
		for _, name := range c.variables(k) {
			v, given := have[name]
			pyxis := strings.HasPrefix(name, "PYXIS_CONTAINER_")
			if !given || name == "" || (k.name == "verbose" && v == "0") || (pyxis && (c.set[k.name].at != "" || v == "")) {
				continue // Pyxis reads a variable only for an option that is not given.
			}
			if k.takes == nothing && !pyxis {
				v = ""
			}
			c.put(option{kind: k, value: v, at: name})
		}
		if name := ignoredVariable(k.name); have[name] != "" && c.in.Tool == "" {
			c.warn(name, "--"+k.name, "is not set by it, as sbatch reads no such variable")
		}
	}
}

// ignoredVariable returns the variable that people expect for an option although sbatch does not read
// it, or "".
func ignoredVariable(option string) string {
	switch option {
	case "begin", "comment", "cpus-per-task", "dependency", "exclude", "licenses", "nodes", "ntasks", "ntasks-per-gpu", "ntasks-per-node", "oversubscribe":
		return "SBATCH_" + strings.ToUpper(strings.ReplaceAll(option, "-", "_"))
	}
	return ""
}

// given lists the options in effect, as --verbose prints them.
func (c *compiler) given() []string {
	rule := strings.Repeat("-", 20) + " " + strings.Repeat("-", 20)
	lines := []string{"defined options", rule}
	for _, name := range slices.Sorted(maps.Keys(c.set)) {
		lines = append(lines, strings.TrimRight(fmt.Sprintf("%-20s: %s", name, c.set[name].value), " "))
	}
	return append(lines, rule, "end of defined options")
}
