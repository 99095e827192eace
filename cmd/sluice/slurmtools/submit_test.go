package slurmtools

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
	"github.com/sluice-project/sluice/workload/slurm"
)

func TestASubmissionPassesOnOnlyTheWarningsThatASlurmUserCanActOn(t *testing.T) {
	unreserved := legacy.UnreservedRequests.Warning()
	others := "warning: " + unreserved + "\nwarning: the job will wait. It has no bid.\n"
	for limit, want := range map[time.Duration]string{0: "warning: --time: the limit is 1 h\n" + others, time.Hour: others} {
		var got strings.Builder
		a := newApp(World{Err: &got})
		a.lastSubmission = &sluicev1.SubmitJobResponse{
			Warnings: []string{"limits.time: the limit is 1 h", "run.env: another", unreserved, wire.NoBidWarning + "It has no bid."}}
		var j slurm.Job
		j.Spec.Limits.Time = limit
		a.warnOfSubmission(j)
		expect.Equal(t, fmt.Sprint("with a limit of ", limit), got.String(), want)
	}
}

func TestADeniedSizeIsAViolatedPolicy(t *testing.T) {
	err := rejected("failed", "job", workload.Errorf(workload.Denied, "job:3:7: gang.gpus: is above 8"))
	expect.Equal(t, "the error", err.Error(), "failed: Job violates accounting/QOS policy (job submit limit, user's size and/or time limits): is above 8")
}
