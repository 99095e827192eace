package client

import (
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/pace"
)

// The pause between checks of a job that is not running doubles from the first of these to the second.
const (
	minPollInterval = 50 * time.Millisecond
	maxPollInterval = time.Second
)

// Submit submits a job, YAML or JSON as `sluice job submit` reads it, and returns its id.
func (c *Client) Submit(ctx context.Context, document string) (id string, err error) {
	m, err := c.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: document})
	return m.GetId(), err
}

// ListJobs lists jobs. For a request without Limit and Paged it fetches page after page and returns them as
// one answer, so that no server has to hold the whole list.
func (c *Client) ListJobs(ctx context.Context, req *ListJobsRequest, opts ...grpc.CallOption) (*sluicev1.ListJobsResponse, error) {
	if req.GetLimit() != 0 || req.GetPaged() {
		return c.OperatorClient.ListJobs(ctx, req, opts...)
	}
	next := &ListJobsRequest{Paged: true}
	proto.Merge(next, req)
	var jobs []*Job
	for {
		page, err := c.OperatorClient.ListJobs(ctx, next, opts...)
		if err != nil {
			return nil, err
		}
		jobs = append(jobs, page.GetJobs()...)
		if page.GetNext() == "" {
			page.Jobs = jobs
			return page, nil
		}
		next.After = page.GetNext()
	}
}

// Follow copies a job's log, attempt after attempt, and returns the job once it has ended. The logs of
// its nodes are merged as LogWriter says. If a server goes away, each resumes after the last byte received.
// Once a server has answered, only ctx ends the wait for one.
func (c *Client) Follow(ctx context.Context, id string, log io.Writer) (*Job, error) {
	return c.FollowFrom(ctx, id, 1, "", &LogWriter{Out: log})
}

// ReadLog hands the log of one attempt to piece, and moves req.Offset behind each piece.
// With req.Follow a log that has begun goes on at that byte when a server fails. Without it,
// Config.Timeout bounds the wait for each piece.
func (c *Client) ReadLog(ctx context.Context, req *sluicev1.JobLogsRequest, piece func(*sluicev1.JobLogsResponse) error) error {
	if req.GetFollow() || c.servers.Timeout == 0 {
		return c.readLog(ctx, req, piece)
	}
	reading, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(c.servers.Timeout, cancel)
	defer silence.Stop()
	err := c.readLog(reading, req, func(m *sluicev1.JobLogsResponse) error {
		silence.Stop() // A pager may hold the piece for long.
		defer silence.Reset(c.servers.Timeout)
		return piece(m)
	})
	if err != nil && reading.Err() != nil && ctx.Err() == nil {
		return c.servers.convertError(c.servers.timeoutError(ctx, nil))
	}
	return err
}

func (c *Client) readLog(ctx context.Context, req *sluicev1.JobLogsRequest, piece func(*sluicev1.JobLogsResponse) error) error {
	var away outage
	for {
		err := c.Try(ctx, func(s Services) error {
			stream, err := s.JobLogs(ctx, req)
			for err == nil {
				var m *sluicev1.JobLogsResponse
				if m, err = stream.Recv(); err == nil && !m.GetEnd() { // gRPC reports the end by itself.
					if err = piece(m); err == nil {
						req.Offset = m.GetOffset() + int64(len(m.GetData()))
						req.Tail = 0 // A second request goes on at the offset.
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
		if !pace.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}
