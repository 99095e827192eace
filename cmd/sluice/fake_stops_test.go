package main

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// PreviewStops names job 18 for an action on its rack, on its node or on itself. An order's reason chooses a fault.
// The update of a job with four digits gets a line of its own.
func (f *fakeServer) PreviewStops(ctx context.Context, req *sluicev1.PreviewStopsRequest) (*sluicev1.StopPreview, error) {
	switch text := req.String(); {
	case strings.Contains(text, "old server"):
		return nil, status.Error(codes.Unimplemented, "unknown method PreviewStops")
	case strings.Contains(text, "broken preview"):
		return nil, status.Error(codes.Internal, "the planner has failed")
	case strings.Contains(text, "slow preview"):
		<-ctx.Done()
		return nil, ctx.Err()
	case len(req.GetUpdateJobs()) > 0 && f.mode != "batches":
		return nil, workload.Errorf(workload.Invalid, "a preview needs one action, and the request names 0")
	case len(req.GetUpdateJobs()) > 0:
		return &sluicev1.StopPreview{Total: 1, Summary: fmt.Sprintf("One preview covers %d updates.", len(req.GetUpdateJobs()))}, nil
	case len(req.GetUpdateJob().GetId()) == 4:
		return &sluicev1.StopPreview{Total: 1, Summary: "A preview covers only job " + req.GetUpdateJob().GetId()}, nil
	case strings.Contains(text, "r3") || strings.Contains(text, "and job 18") || strings.Contains(text, `_jobs:"18"`):
		return &sluicev1.StopPreview{Total: 1, Jobs: []*sluicev1.StoppedJob{{Id: "18", Text: "Job 18 stops at once."}}}, nil
	}
	return &sluicev1.StopPreview{}, nil
}
