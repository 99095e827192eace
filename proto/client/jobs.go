package client

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// pollInterval is the pause between checks of a job that is not running.
const pollInterval = time.Second

// Submit submits a job, YAML or JSON as `sluice job submit` reads it, and returns its id.
func (c *Client) Submit(ctx context.Context, document string) (id string, err error) {
	m, err := c.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: document})
	return m.GetId(), err
}

// Follow copies a job's log, attempt after attempt, and returns the job once it has ended. If a
// server goes away, the log resumes after the last byte received.
func (c *Client) Follow(ctx context.Context, id string, log io.Writer) (*Job, error) {
	req := &sluicev1.JobLogsRequest{Id: id, Attempt: 1, Follow: true}
	write := func(m *sluicev1.JobLogsResponse) error {
		if _, err := log.Write(m.GetData()); err != nil {
			return workload.Errorf(workload.Invalid, "the log cannot be passed on: %w", err)
		}
		return nil
	}
	for {
		job, err := c.GetJob(ctx, &sluicev1.GetJobRequest{Id: id})
		if err != nil {
			return nil, err
		}
		if !hasStarted(job, int(req.Attempt)) {
			if int(req.Attempt) < len(job.GetAttempts()) {
				req.Attempt++ // The attempt ended before it started.
			} else if job.GetEndedMs() != 0 {
				return job, nil
			} else if !sleep(ctx, pollInterval) {
				return job, ctx.Err()
			}
			continue
		}
		err = c.ReadLog(ctx, req, write)
		if err == nil || workload.KindOf(err) == workload.NotFound { // NotFound means that the log is gone with its node.
			req.Attempt, req.Offset = req.Attempt+1, 0
		} else if !isTemporary(err) || !sleep(ctx, max(pause, workload.WaitOf(err))) {
			return job, err
		}
	}
}

// hasStarted reports whether an attempt has started, and so has a log.
func hasStarted(job *Job, attempt int) bool {
	return attempt <= len(job.GetAttempts()) && job.GetAttempts()[attempt-1].GetStartedMs() != 0
}

// ReadLog hands the log of one attempt to piece, and moves req.Offset behind each piece.
// With req.Follow a log that has begun goes on at that byte when a server fails.
func (c *Client) ReadLog(ctx context.Context, req *sluicev1.JobLogsRequest, piece func(*sluicev1.JobLogsResponse) error) error {
	var away outage
	for {
		err := c.Try(ctx, func(s Services) error {
			stream, err := s.JobLogs(ctx, req)
			for err == nil {
				var m *sluicev1.JobLogsResponse
				if m, err = stream.Recv(); err == nil && !m.GetEnd() { // gRPC reports the end by itself.
					if err = piece(m); err == nil {
						req.Offset = m.GetOffset() + int64(len(m.GetData()))
						away.reset()
					}
				}
			}
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		})
		if err == nil || ctx.Err() != nil || !req.GetFollow() || !away.tolerate(err) {
			return err
		}
		if !sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}
