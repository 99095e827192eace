package slurm

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Succeeds reports whether a job that another submits while it saves takes over its work. Such
// a job runs the same script or command, has the same name, or is a link of the same chain: it
// asks for the same --signal and as many GPUs. An evaluation or a copy of files is none of these.
func Succeeds(next, job workload.Spec) bool {
	if job.Run.Script == "" || next.Run.Script == "" {
		return next.Name == job.Name || (next.Run.Script == job.Run.Script && slices.Equal(next.Run.Command, job.Run.Command))
	}
	same := func(variable string, unnamed ...string) bool {
		v := job.Run.Env[variable]
		return v != "" && v == next.Run.Env[variable] && !slices.Contains(unnamed, v)
	}
	return next.Run.Script == job.Run.Script || same(VarCommand, "(null)") || same("SLURM_JOB_NAME", "wrap", "sbatch") ||
		(same(VarSignal) && next.Gang.GPUs == job.Gang.GPUs)
}

// SignalLead returns how long before its time limit a script gets its --signal, or false if it asks for none.
func SignalLead(job workload.Spec) (time.Duration, bool) {
	_, text, asked := strings.Cut(job.Run.Env[VarSignal], "@")
	seconds, err := strconv.ParseInt(text, 10, 32)
	return time.Duration(seconds) * time.Second, asked && err == nil
}

// EndGrace returns the time between SIGTERM and SIGKILL for a job that ends for good. The longer time
// of --signal applies only to a job that saves and resumes.
func EndGrace(job workload.Spec, grace time.Duration) time.Duration {
	if _, asked := SignalLead(job); asked {
		return min(grace, killWait)
	}
	return grace
}
