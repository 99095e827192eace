package api

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestAListIsBoundedByWhatItExpandsTo(t *testing.T) {
	const jobs, size = 40, 1 << 20
	f := newFake(t)
	document := state.TextOf(strings.Repeat("x", size))
	var want []string
	for id := workload.JobID(1); id <= jobs; id++ {
		f.state.Jobs.Put(id, state.Job{ID: id, Actor: "sue", Phase: workload.Queued, YAML: document, Spec: workload.Spec{Name: "j", Tenant: "research"}})
		want = append(want, id.String())
	}
	op, ctx := NewOperator(f.core(), quiet()), as(t, "ann", identity.Admin)
	if m, err := op.ListJobs(ctx, &sluicev1.ListJobsRequest{}); workload.KindOf(err) != workload.Invalid || workload.NextOf(err) == "" {
		t.Errorf("without pages: got %d jobs and %v, want a refusal with a next step", len(m.GetJobs()), err)
	}
	if m, err := op.ListJobs(ctx, &sluicev1.ListJobsRequest{Rows: true}); err != nil || len(m.Jobs) != jobs || m.Next != "" {
		t.Errorf("rows without pages: got %d jobs and %v, want all %d", len(m.GetJobs()), err, jobs)
	}
	for _, req := range []*sluicev1.ListJobsRequest{{Paged: true}, {Limit: 1000}} {
		var got []string
		for more := true; more; {
			page, err := op.ListJobs(ctx, req)
			if err != nil || proto.Size(page) > maxPage+2*size {
				t.Fatalf("%v: got a page of %d bytes and %v, want about %d", req, proto.Size(page), err, maxPage)
			}
			for _, j := range page.Jobs {
				got = append(got, j.Id)
			}
			req.After, more = page.Next, page.Next != ""
		}
		if !slices.Equal(got, want) {
			t.Errorf("%v: the pages have %v, want %v", req, got, want)
		}
	}
	left, leave := context.WithCancel(ctx)
	leave()
	if _, err := op.ListJobs(left, &sluicev1.ListJobsRequest{Paged: true}); !errors.Is(err, context.Canceled) {
		t.Errorf("for a caller who has left: got %v, want %v", err, context.Canceled)
	}
}
