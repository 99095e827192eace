package cli

import (
	"context"
	"errors"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// errReached ends the watch of Await.
var errReached = errors.New("the job has reached the awaited state")

// Await waits until a job has reached a state, such as JobGone, and returns the job. Meanwhile it reports why the job waits.
func Await(ctx context.Context, c *client.Client, id string, reached func(*sluicev1.Job) bool, waits *WaitReporter) (*sluicev1.Job, error) {
	var j *sluicev1.Job
	err := c.Repeat(ctx, func() (err error) {
		if j, err = c.GetJob(ctx, &sluicev1.GetJobRequest{Id: id}); err != nil {
			return err
		}
		if reached(j) {
			return errReached
		}
		waits.Report(j)
		return nil
	})
	if !errors.Is(err, errReached) {
		return nil, err
	}
	return j, nil
}

// JobStarted reports whether a job's newest attempt has started.
func JobStarted(j *sluicev1.Job) bool {
	n := len(j.GetAttempts())
	return n > 0 && j.GetAttempts()[n-1].GetStartedMs() > 0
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
