package gpucmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/place"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/display"
)

// WarnOfStoppedJobs prints the jobs that run on the affected devices and would be stopped, each with its
// work since the last checkpoint. It reports whether there are any. It ignores errors, because the
// caller's next request will meet them again.
func WarnOfStoppedJobs(ctx context.Context, a *command.App, c *client.Client, fleet *place.Fleet, affected func(*sluicev1.Gpu) bool) (warned bool) {
	gpus, err := fleet.Devices(ctx)
	if err != nil {
		return false
	}
	var jobs []string
	for _, g := range gpus {
		if g.GetJob() != "" && affected(g) && !slices.Contains(jobs, g.GetJob()) {
			jobs = append(jobs, g.GetJob())
		}
	}
	if len(jobs) == 0 {
		return false
	}
	const maxListed = 20
	status, _ := a.ClusterStatus(ctx)
	for _, id := range jobs[:min(len(jobs), maxListed)] {
		j, _ := c.GetJob(ctx, &sluicev1.GetJobRequest{Id: id})
		fmt.Fprintf(a.Err, "job %s has to leave: %s\n", id, describeUnsavedWork(j, status.GetMarketMs()))
	}
	if len(jobs) > maxListed {
		fmt.Fprintf(a.Err, "and so have %d more jobs\n", len(jobs)-maxListed)
	}
	return true
}

// describeUnsavedWork says what a running job loses unless it saves a checkpoint when asked.
func describeUnsavedWork(j *sluicev1.Job, now int64) string {
	attempts := j.GetAttempts()
	if len(attempts) == 0 || now == 0 {
		return "it is asked to save first"
	}
	last := attempts[len(attempts)-1]
	if last.GetStartedMs() == 0 {
		return "it has not started yet"
	}
	if saved := last.GetCheckpoint(); saved != nil {
		return fmt.Sprintf("%s of its work are not saved; it gets %s to save", display.Duration(max(now-saved.GetAtMs(), 0)), display.Duration(j.GetGraceMs()))
	}
	return fmt.Sprintf("it has reported no checkpoint in %s of work; it gets %s to save", display.Duration(max(now-last.GetStartedMs(), 0)), display.Duration(j.GetGraceMs()))
}
