package cli

import (
	"strconv"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// WithCurrentJob adds to a request the job in which this process runs, if any. This lets the servers
// recognise a job's successor.
func WithCurrentJob(env func(string) string, req *sluicev1.SubmitJobRequest) *sluicev1.SubmitJobRequest {
	if attempt, err := strconv.ParseInt(env("SLUICE_ATTEMPT"), 10, 32); err == nil {
		req.FromJob, req.FromAttempt = env("SLUICE_JOB"), int32(attempt)
	}
	return req
}
