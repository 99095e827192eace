package jobcmd

import (
	"io"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEachWarningOfANodeIsPrintedOnce(t *testing.T) {
	var out, errs strings.Builder
	a := &command.App{}
	a.Out = &out
	a.Err = &errs
	reporter := newJobReporter(a, cli.NewJobOutput(&out))
	attempt := &sluicev1.Attempt{Number: 1, StartedMs: 1, Warnings: []string{"n1: at the start"}}
	job := &sluicev1.Job{Id: "1", Phase: "active", Attempts: []*sluicev1.Attempt{attempt}}
	reporter.report(job, 1)
	expect.Equal(t, "warnings while the job runs", strings.Count(errs.String(), "warning: n1: at the start\n"), 1)

	job.Phase = "succeeded"
	attempt.EndedMs = 2
	attempt.Warnings = append(attempt.Warnings, "n1: at the end")
	reporter.report(job, 2)
	printJobOutcome(a, []*sluicev1.Job{job}, job, reporter.warned)
	_, got, _ := strings.Cut(errs.String(), "warning: ")
	expect.Equal(t, "warnings", got, "n1: at the start\nwarning: n1: at the end\njob 1 succeeded, exit code 0\n")
	expect.Equal(t, "standard output", out.String(), "")
}

func TestALostOrRestoredFolderIsReportedOnce(t *testing.T) {
	for restored, want := range map[bool]string{false: "Job 1 has lost its files: n1 has left.", true: "Job 1 has restored its files: n1 has left."} {
		var got strings.Builder
		reporter := newJobReporter(&command.App{Printer: output.Printer{Err: &got}}, cli.NewJobOutput(io.Discard))
		var state reportedState
		for range 2 {
			reporter.reportLostFiles(&sluicev1.Job{Id: "1"}, &sluicev1.Attempt{Number: 2, FilesLost: "n1 has left", Restored: restored}, &state)
		}
		expect.Equal(t, "the report", got.String(), want+"\n")
	}
}

func TestAJobAtItsDiskLimitLearnsHowToGoOnIfItHasFiles(t *testing.T) {
	const reason = "it is too large [DISK_FULL]\n"
	const advice = "make room and go on: sluice job files list 1; sluice job files delete 1 PATH; sluice job requeue 1\n"
	for bytes, want := range map[int64]string{0: reason, 1: reason + advice} {
		var got strings.Builder
		printWhyJobFailed(&got, &sluicev1.Job{Id: "1", Reason: &sluicev1.Reason{Code: string(workload.CodeDiskFull), Text: "it is too large"},
			Stored: []*sluicev1.StoredFiles{{Bytes: bytes}}})
		expect.Equal(t, "the explanation", got.String(), want)
	}
}
