package agent

import (
	"errors"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/workload"
)

// The node checks itself before a job starts and after a job has failed. A fault that it finds is reported
// as the cause, and costs the job no attempt.

// startFailedEvent builds the event for a failed start and determines its cause.
func (w *worker) startFailedEvent(err error) reconcile.StartFailed {
	e := reconcile.StartFailed{Run: w.meta.Run.ID, Note: err.Error()}
	switch {
	case w.meta.Run.Train == nil && errors.As(err, new(nodeFault)):
		e.Cause = workload.CauseNode
	case w.meta.Run.Train == nil:
		if missing := findProgram(programOf(w.meta.Run.Mine)); missing != nil {
			e.Cause, e.Note = workload.CauseMissing, missing.Error()
		}
	case errors.As(err, new(checkpointMissing)):
		e.Cause = workload.CauseCheckpointMissing
	case errors.As(err, new(oci.HostError)):
		e.Cause, e.Note = workload.CauseImage, faultOf(err)
	case errors.As(err, new(nodeFault)) || w.agent.checkDisk() != nil:
		e.Cause = workload.CauseNode
	case cannotRun(err):
		e.Cause = workload.CauseMissing
	}
	return e
}

// cannotRun reports whether a start failed for its program. The shim and container runtimes pass on
// only the text of the operating system's error.
func cannotRun(err error) bool {
	return slices.ContainsFunc([]error{exec.ErrNotFound, unix.ENOENT, unix.EACCES, unix.ENOEXEC}, func(cause error) bool {
		return strings.Contains(err.Error(), cause.Error())
	})
}
