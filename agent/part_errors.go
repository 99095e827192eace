package agent

import (
	"fmt"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// nodeFault is a start error that is the node's fault, not the job's.
type nodeFault struct{ error }

func (f nodeFault) Unwrap() error { return f.error }

// faultOf is an error with what to do about it, in one line.
func faultOf(err error) string {
	if next := workload.NextOf(err); next != "" {
		return err.Error() + "; " + next
	}
	return err.Error()
}

// crashed reports whether a job exited with an error on its own.
func crashed(run reconcile.Run, e shim.Exit) bool {
	return run.Train != nil && e.Cause == shim.CauseSelf && e.Code != 0 && e.OOMKills == 0
}

func blameNode(end runner.Ended, fault string) runner.Ended {
	end.Exit.Cause, end.Exit.Note = workload.CauseNode, fmt.Sprintf("%s; the job ended with exit code %d", fault, end.Exit.Code)
	return end
}
