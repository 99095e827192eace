package cli

import (
	"context"
	"errors"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// errGone ends the watch of Await.
var errGone = errors.New("the job is gone")

// Await waits until a job and its processes have ended, and returns the job.
func Await(ctx context.Context, c *client.Client, id string) (*sluicev1.Job, error) {
	var j *sluicev1.Job
	err := c.Repeat(ctx, func() (err error) {
		if j, err = c.GetJob(ctx, &sluicev1.GetJobRequest{Id: id}); err == nil && JobGone(j) {
			return errGone
		}
		return err
	})
	if !errors.Is(err, errGone) {
		return nil, err
	}
	return j, nil
}

// JobGone reports whether a job and its processes have ended. A cancelled job may still be saving what
// the next job of a chain will read.
func JobGone(j *sluicev1.Job) bool {
	n := len(j.GetAttempts())
	return workload.Phase(j.GetPhase()).Final() && (n == 0 || workload.AttemptPhase(j.GetAttempts()[n-1].GetPhase()).Final())
}

// JobExitCode gives an ended job's own exit code; a job that failed or was cancelled without
// one exits 1.
func JobExitCode(j *sluicev1.Job) int {
	code := int(j.GetExitCode())
	switch {
	case workload.Phase(j.GetPhase()) == workload.Succeeded:
		return 0
	case code <= 0 || code > 255:
		return ExitFailed
	}
	return code
}
