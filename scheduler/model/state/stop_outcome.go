package state

import (
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// StopOutcome records how the nodes of an attempt have ended, so that a job which completes its work during
// a stop is not run again. Exit code 0 alone proves nothing, as many programs exit so on SIGTERM.
type StopOutcome struct {
	// Code is the first exit code other than 0 among the nodes that were stopped.
	Code int `json:"code,omitempty"`
	// Stopped says that the stop reached some node before its process ended.
	Stopped bool `json:"stopped,omitempty"`
	// Finished says that some node reported the work as complete, and Unfinished that some node left work undone.
	Finished   bool `json:"finished,omitempty"`
	Unfinished bool `json:"unfinished,omitempty"`
	// NoProgram says that some node could not run the job's command.
	NoProgram bool `json:"no_program,omitempty"`
	// EmptyDirs counts the nodes that found the checkpoint directory empty.
	EmptyDirs int `json:"empty_dirs,omitempty"`
}

// add records the end of one node.
func (o *StopOutcome) add(e ending) {
	o.Finished = o.Finished || (e.told != nil && e.told.Finished)
	o.NoProgram = o.NoProgram || e.noProgram
	if e.savedNothing {
		o.EmptyDirs++
	}
	if !e.lost && e.cause == causeSelf {
		return // Attempt.Code has its exit code.
	}
	o.Stopped = true
	if e.cause != causeOrder {
		o.Unfinished = true
		return
	}
	if o.Code == 0 {
		o.Code = e.code
	}
	o.Unfinished = o.Unfinished || e.code != 0 || (e.told != nil && !e.told.Finished)
}

// noteEnd adds a node's end to its attempt.
func (s *State) noteEnd(a *Attempt, e ending) {
	if s.Has(FeatureStopOutcomes) {
		a.Outcome.add(e)
	}
}

// finishedAnyway reports whether an attempt that was being stopped has completed its job's work.
func (s *State) finishedAnyway(j Job, a Attempt) bool {
	if !s.Has(FeatureStopOutcomes) || j.Phase.Final() || a.Started == 0 || a.Code != 0 || a.Outcome.Unfinished || a.Successor != 0 {
		return false
	}
	// A job may requeue itself and exit, to go on with its next piece of work.
	requeued, script := a.Reason.Code == workload.CodeRequeued, j.Spec.Run.Script != ""
	if a.Outcome.Stopped {
		return a.Outcome.Finished && !(requeued && script)
	}
	return a.Preempted && !requeued && !script // The stop came too late. A script's own warning may have ended it.
}

// stalledExitCode stands for the exit code of a stalled attempt, as it does for timeout(1).
const stalledExitCode = 124

// applyStalled stops an attempt that makes no steps. That counts as a failure, so a job that always hangs
// ends with its attempts.
func (s *State) applyStalled(j Job, attempt int) Result {
	a, _ := j.Current()
	if j.Phase != workload.Active || a.Number != attempt || a.Phase != workload.Running || a.Suspended != 0 || j.Spec.Limits.Stall == 0 {
		return refuse(workload.Errorf(workload.Conflict, "attempt %d of job %d was modified concurrently", attempt, j.ID))
	}
	a.Code = stalledExitCode
	s.halt(j.ID, a, workload.Why(workload.CodeStalled, workload.FigLimit.Of(j.Spec.Limits.Stall)))
	return Result{Job: j.ID}
}

// wouldRepeat reports whether another attempt would fail as the newest did. A node may be to blame for a
// missing program, or for its own lack of memory. Such a job gets one more attempt, if there is another node.
func (s *State) wouldRepeat(j Job, a Attempt) bool {
	if !s.Has(FeatureStopOutcomes) || len(a.Saves) > 0 || j.Spec.Run.Script != "" { // A job that has saved goes on from another step.
		return false
	}
	if s.Keeps(legacy.AllAttempts) {
		return false
	}
	const killed = 137
	switch {
	case a.Reason.Code == workload.CodeOOM && (a.Code != killed || j.Spec.Run.Memory.Amount > 0):
		return true
	case a.Reason.Code != workload.CodeOOM && !a.lackedProgram():
		return false
	}
	if n := len(j.Attempts); n > 1 && j.Attempts[n-2].Reason.Code == a.Reason.Code && j.Attempts[n-2].Code == a.Code {
		return true
	}
	return s.Nodes.Len() == 1
}

// lackedProgram reports whether an attempt failed because its command is missing or cannot run.
func (a Attempt) lackedProgram() bool {
	if a.Reason.Code == workload.CodeExit {
		return a.Code == 126 || a.Code == 127 // These are a shell's codes.
	}
	return a.Reason.Code == workload.CodeStartFailed && a.Outcome.NoProgram
}
