package jobcmd

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
)

func TestAFailedJobNeverShowsExitCodeZero(t *testing.T) {
	for want, job := range map[string]*sluicev1.Job{
		"succeeded, exit code 0": {Phase: "succeeded"},
		"failed, exit code 42":   {Phase: "failed", ExitCode: 42},
		"failed":                 {Phase: "failed"},
	} {
		expect.Equal(t, "the job's end", job.GetPhase()+exitCodeClause(job), want)
	}
}
