package part

import (
	"errors"
	"fmt"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// nodeFault is a start error that is the node's fault, not the job's.
type nodeFault struct{ error }

func (f nodeFault) Unwrap() error { return f.error }

// FaultOf is an error with what to do about it, in one line.
func FaultOf(err error) string {
	if next := workload.NextOf(err); next != "" {
		return err.Error() + "; " + next
	}
	return err.Error()
}

// Crashed reports whether a job exited with an error on its own.
func Crashed(run reconcile.Run, e shim.Exit) bool {
	return run.Train != nil && e.Cause == shim.CauseSelf && e.Code != 0 && e.OOMKills == 0
}

// BlameNode gives a crash its cause, so that it costs the job no attempt.
func (e *End) BlameNode(fault string) {
	e.Exit.Cause, e.Exit.Note = workload.CauseNode, fmt.Sprintf("%s; the job ended with exit code %d", fault, e.Exit.Code)
}

// NodeFault marks a start's error as the node's.
func NodeFault(err error) error { return nodeFault{err} }

// IsNodeFault reports whether NodeFault has marked an error.
func IsNodeFault(err error) bool { return errors.As(err, new(nodeFault)) }
