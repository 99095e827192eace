package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// decisionTimeout is how long a job may wait for a decision before that is reported. A frozen cluster makes none.
const decisionTimeout = 30 * time.Second

// WaitReporter says why jobs wait. It reports a job again when the cause changes, and each cause only once for a
// whole array. A nil WaitReporter says nothing.
type WaitReporter struct {
	print     func(line string)
	reported  map[string][]string  // This holds the causes by the id of a job or an array.
	undecided map[string]time.Time // This holds, by job, since when it has waited for a decision.
}

// NewWaitReporter returns a reporter that passes its lines to print.
func NewWaitReporter(print func(line string)) *WaitReporter {
	return &WaitReporter{print: print, reported: map[string][]string{}, undecided: map[string]time.Time{}}
}

// NewToolWaitReporter returns a reporter whose lines begin with the name of a Slurm tool, or nil if the tool is quiet.
func NewToolWaitReporter(w io.Writer, tool string, quiet bool) *WaitReporter {
	if quiet {
		return nil
	}
	return NewWaitReporter(func(line string) { fmt.Fprintf(w, "%s: %s\n", tool, line) })
}

// Report prints why a job waits, if it does and the cause is new.
func (r *WaitReporter) Report(j *sluicev1.Job) {
	if r == nil {
		return
	}
	overdue := r.decisionIsOverdue(j)
	if isRunning(j) || workload.Phase(j.GetPhase()).Final() {
		r.forgetCause(j)
		return
	}
	key, cause := cmp.Or(j.GetSweep(), j.GetId()), causeOfWait(j.GetReason())
	line := DescribeWait(j)
	if overdue {
		cause = string(workload.CodeNew)
		line += " See: sluice explain job " + JobRef(j)
	}
	if cause == "" || slices.Contains(r.reported[key], cause) {
		return
	}
	r.forgetCause(j)
	r.reported[key] = append(r.reported[key], cause)
	r.print(line)
}

func (r *WaitReporter) decisionIsOverdue(j *sluicev1.Job) bool {
	if j.GetReason().GetCode() != string(workload.CodeNew) {
		delete(r.undecided, j.GetId())
		return false
	}
	if r.undecided[j.GetId()].IsZero() {
		r.undecided[j.GetId()] = time.Now()
	}
	return time.Since(r.undecided[j.GetId()]) >= decisionTimeout
}

// Started makes a job's next wait new whatever its cause, unless the job belongs to an array.
func (r *WaitReporter) Started(j *sluicev1.Job) {
	delete(r.undecided, j.GetId())
	r.forgetCause(j)
}

func (r *WaitReporter) forgetCause(j *sluicev1.Job) {
	if j.GetSweep() == "" {
		delete(r.reported, j.GetId())
	}
}

func isRunning(j *sluicev1.Job) bool {
	return JobStarted(j) && j.GetAttempts()[len(j.GetAttempts())-1].GetEndedMs() == 0
}

// causeOfWait returns "" for a job that simply goes ahead. It leaves out most figures, as they change too often.
func causeOfWait(reason *sluicev1.Reason) string {
	switch workload.Code(reason.GetCode()) {
	case workload.CodeNew, workload.CodeJob:
		return ""
	case workload.CodeDataLocal: // One code covers a fetch and its failure.
		for _, f := range reason.GetFigures() {
			if f.GetName() == string(workload.FigBecause) {
				return reason.GetCode() + f.GetText()
			}
		}
	}
	return reason.GetCode()
}

// DescribeWait returns the line that says why a job waits.
func DescribeWait(j *sluicev1.Job) string {
	return Clean(fmt.Sprintf("Job %s waits. %s [%s]", JobRef(j), ReasonSentence(j.GetReason(), ""), j.GetReason().GetCode()))
}

// JobRef returns the name by which commands find exactly this job.
func JobRef(j *sluicev1.Job) string {
	if j.GetSweep() != "" {
		return fmt.Sprintf("%s_%d", j.GetSweep(), j.GetSweepIndex())
	}
	return j.GetId()
}

// ReasonSentence returns the server's text for a reason, or else builds it from the reason's code and figures.
func ReasonSentence(r *sluicev1.Reason, currency string) string {
	if r.GetText() != "" || r.GetCode() == "" {
		return r.GetText()
	}
	reason := workload.Reason{Code: workload.Code(r.GetCode())}
	for _, f := range r.GetFigures() {
		reason.Figures = append(reason.Figures, workload.Figure{Name: f.GetName(), Value: f.GetValue(), Text: f.GetText(), Unit: workload.FigureUnit(f.GetUnit())})
	}
	return reason.Sentence(currency)
}
