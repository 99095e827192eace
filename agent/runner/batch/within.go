package batch

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload/slurm"
)

// execVar tells a command inside a job that its caller is outside, and that srun will start the actual
// program.
const execVar = "SLUICE_VISIT"

// Within wraps a command if the environment names a container for it. This program then has the job's shim
// start the container, and relays its signals, files and exit.
func Within(self string, env map[string]string, argv []string) []string {
	if !contained(env) {
		return argv
	}
	return append([]string{self, "slurm", "within", "--"}, argv...)
}

func contained(env map[string]string) bool {
	box, err := slurm.ContainerOf(func(name string) string { return env[name] })
	return err == nil && box.Image != ""
}

// InContainer returns an environment whose commands run in a container, or on the host if box has no
// image.
func InContainer(env []string, box slurm.Container) []string {
	env = slices.DeleteFunc(slices.Clone(env), func(kv string) bool { return strings.HasPrefix(kv, slurm.VarContainer+"=") })
	if box.Image != "" {
		env = append(env, slurm.VarContainer+"="+box.String())
	}
	return env
}
