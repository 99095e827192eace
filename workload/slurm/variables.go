package slurm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Tools that submit differ in the variables that they read as options: those of srun and
// salloc are called as sbatch's, with another word in front.
const (
	Srun   = "srun"
	Salloc = "salloc"
)

// ofSbatch are options that only sbatch reads from the environment, srun as those of a step.
var ofSbatch = []string{"array", "batch", "distribution", "error", "export", "get-user-env", "ignore-pbs", "input", "job-name", "no-requeue", "open-mode", "output", "requeue", "wait", "wait-all-nodes"}

// ofSrun are variables that srun alone reads; of several the last counts.
var ofSrun = map[string][]string{
	"cpus-per-task": {"SLURM_CPUS_PER_TASK"}, "dependency": {"SLURM_DEPENDENCY"}, "job-name": {"SLURM_JOB_NAME"}, "nodes": {"SLURM_NNODES", "SLURM_JOB_NUM_NODES"},
	"ntasks": {"SLURM_NPROCS", "SLURM_NTASKS"}, "ntasks-per-gpu": {"SLURM_NTASKS_PER_GPU"}, "ntasks-per-node": {"SLURM_NTASKS_PER_NODE"},
}

// variables are those that set an option for the tool that submits.
func (c *compiler) variables(k kind) []string {
	suffix, ok := strings.CutPrefix(k.env, "SBATCH_")
	switch {
	case c.in.Tool == "" || (k.env != "" && !ok): // pyxis reads the same everywhere
		return []string{k.env}
	case c.in.Tool == Srun && ofSrun[k.name] != nil:
		return ofSrun[k.name]
	case k.env == "" || slices.Contains(ofSbatch, k.name):
		return nil
	case c.in.Tool == Srun:
		return []string{"SLURM_" + suffix}
	}
	return []string{"SALLOC_" + suffix}
}

// environment takes the variables that the tool reads as options.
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
				continue // pyxis looks there for what nobody has said
			}
			if k.takes == nothing && !pyxis {
				v = ""
			}
			c.put(option{kind: k, value: v, at: name})
		}
		if name := notRead(k.name); have[name] != "" && c.in.Tool == "" {
			c.warn(name, "--"+k.name, "is not set by it, as sbatch reads no such variable")
		}
	}
}

// notRead is the variable that people expect beside those that sbatch reads; "" of an
// option that has one.
func notRead(option string) string {
	switch option {
	case "begin", "comment", "cpus-per-task", "dependency", "exclude", "licenses", "nodes", "ntasks", "ntasks-per-gpu", "ntasks-per-node", "oversubscribe":
		return "SBATCH_" + strings.ToUpper(strings.ReplaceAll(option, "-", "_"))
	}
	return ""
}

// given lists the options that count, in the form in which --verbose tells them.
func (c *compiler) given() []string {
	rule := strings.Repeat("-", 20) + " " + strings.Repeat("-", 20)
	lines := []string{"defined options", rule}
	for _, name := range slices.Sorted(maps.Keys(c.set)) {
		lines = append(lines, strings.TrimRight(fmt.Sprintf("%-20s: %s", name, c.set[name].value), " "))
	}
	return append(lines, rule, "end of defined options")
}
