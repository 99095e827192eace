package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

func TestOnlyAListThatFitsNoRequestIsSplit(t *testing.T) {
	update := &sluicev1.JobChange{Update: &sluicev1.UpdateJobRequest{Id: "1000000", Priority: new("low")}}
	hold := &sluicev1.JobChange{Hold: &sluicev1.HoldJobRequest{Id: "1000000"}, NeedsPrevious: true}
	large := &sluicev1.JobChange{Update: &sluicev1.UpdateJobRequest{Env: map[string]string{"A": strings.Repeat("x", 1<<20)}}}
	pairs := func(n int) []*sluicev1.JobChange { return slices.Repeat([]*sluicev1.JobChange{update, hold}, n) }

	expect.Equal(t, "two changes to each job of the largest array", len(firstBatch(pairs(slurm.MaxArray))), 2*slurm.MaxArray)
	expect.Equal(t, "too many changes", len(firstBatch(pairs(workload.MaxChanges))), workload.MaxChanges)
	shifted := slices.Insert(pairs(workload.MaxChanges), 0, update)
	expect.Equal(t, "a pair across the limit", len(firstBatch(shifted)), workload.MaxChanges-1)
	expect.Equal(t, "changes of over 1 MiB each", len(firstBatch([]*sluicev1.JobChange{large, large, large, large})), 2)
}

func TestSingleCallsCancelInGroupsOnlyIfNoJobIsWanted(t *testing.T) {
	cancel := &sluicev1.JobChange{Cancel: &sluicev1.CancelJobRequest{Id: "1"}}
	req := &sluicev1.ChangeJobsRequest{Changes: slices.Repeat([]*sluicev1.JobChange{cancel}, workload.MaxCancelled+5)}
	expect.Equal(t, "the group if jobs are wanted", len(leadingCancellations(req, 0, 0)), 0)
	req.WithoutJobs = true
	expect.Equal(t, "the first group", len(leadingCancellations(req, 0, 0)), workload.MaxCancelled)
	expect.Equal(t, "the second group", len(leadingCancellations(req, workload.MaxCancelled, 0)), 5)
	expect.Equal(t, "the group among jobs that were refused together", len(leadingCancellations(req, 1, workload.MaxCancelled)), 0)
}

// changeServer records its calls. It refuses the job "gone", and is away for the job "away".
type changeServer struct {
	sluicev1.OperatorClient
	calls []string
	// batches is how many calls of ChangeJobs it answers, before it says that it takes only single calls.
	batches int
	results map[string]*sluicev1.JobChangeResult
}

var errGone = workload.Errorf(workload.NotFound, "no such job")

func (s *changeServer) answer(verb string, req wire.JobRequest, more ...string) (*Job, error) {
	ids := append(strings.Fields(req.GetId()), more...)
	s.calls = append(s.calls, fmt.Sprintf("%s %s as %q", verb, strings.Join(ids, ","), req.GetRequestId()))
	switch {
	case slices.Contains(ids, "gone"):
		return nil, errGone
	case slices.Contains(ids, "away"):
		return nil, starting
	case req.GetId() == "active":
		return &Job{Id: req.GetId(), Phase: string(workload.Active)}, nil
	case req.GetId() == "preempts":
		return &Job{Id: req.GetId(), Trial: &sluicev1.StartTrial{Stops: []string{"9"}}}, nil
	}
	return &Job{Id: req.GetId()}, nil
}

func (s *changeServer) UpdateJob(_ context.Context, req *sluicev1.UpdateJobRequest, _ ...grpc.CallOption) (*Job, error) {
	if req.GetSkipTrial() {
		return s.answer("update without a trial", req)
	}
	return s.answer("update", req)
}

func (s *changeServer) HoldJob(_ context.Context, req *sluicev1.HoldJobRequest, _ ...grpc.CallOption) (*Job, error) {
	return s.answer("hold", req)
}

func (s *changeServer) ReleaseJob(_ context.Context, req *sluicev1.ReleaseJobRequest, _ ...grpc.CallOption) (*Job, error) {
	return s.answer("release", req)
}

func (s *changeServer) RequeueJob(_ context.Context, req *sluicev1.RequeueJobRequest, _ ...grpc.CallOption) (*Job, error) {
	return s.answer("requeue", req)
}

func (s *changeServer) CancelJob(_ context.Context, req *sluicev1.CancelJobRequest, _ ...grpc.CallOption) (*Job, error) {
	return s.answer("cancel", req, req.GetIds()...)
}

func (s *changeServer) GetJob(_ context.Context, req *sluicev1.GetJobRequest, _ ...grpc.CallOption) (*Job, error) {
	return &Job{SpecYaml: "document of " + req.GetId()}, nil
}

func (s *changeServer) ChangeJobs(_ context.Context, req *sluicev1.ChangeJobsRequest, _ ...grpc.CallOption) (*sluicev1.ChangeJobsResponse, error) {
	if s.batches == 0 {
		return nil, wire.NoBatchesError()
	}
	s.batches--
	s.calls = append(s.calls, fmt.Sprintf("%d changes as %q", len(req.GetChanges()), req.GetRequestId()))
	answer := new(sluicev1.ChangeJobsResponse)
	for _, change := range req.GetChanges() {
		switch id := change.GetHold().GetId(); id {
		case "away":
			return nil, starting
		case "forgotten":
		default:
			answer.Results = append(answer.Results, cmp.Or(s.results[id], &sluicev1.JobChangeResult{Job: &Job{Id: id}}))
		}
	}
	return answer, nil
}

// apply describes each result by its job and document, or by its refusal. The error of the whole request comes last.
func (s *changeServer) apply(t *testing.T, req *sluicev1.ChangeJobsRequest) (outcomes []string) {
	results, err := (&Client{OperatorClient: s, servers: new(servers)}).ApplyJobChanges(t.Context(), req)
	for _, r := range results {
		if r.Err != nil {
			outcomes = append(outcomes, "refused: "+r.Err.Error())
		} else {
			outcomes = append(outcomes, strings.TrimSpace(r.Job.GetId()+" "+r.Job.GetSpecYaml()))
		}
	}
	if err != nil {
		outcomes = append(outcomes, "failed: "+strings.Split(err.Error(), " (next: ")[0])
	}
	return outcomes
}

// changesOf reads changes such as "hold 1". One that begins with "then" needs the previous one.
func changesOf(texts ...string) (changes []*sluicev1.JobChange) {
	for _, text := range texts {
		text, needsPrevious := strings.CutPrefix(text, "then ")
		verb, id, _ := strings.Cut(text, " ")
		change := map[string]*sluicev1.JobChange{
			"update":  {Update: &sluicev1.UpdateJobRequest{Id: id}},
			"hurry":   {Update: &sluicev1.UpdateJobRequest{Id: id, SkipTrial: true}},
			"hold":    {Hold: &sluicev1.HoldJobRequest{Id: id}},
			"release": {Release: &sluicev1.ReleaseJobRequest{Id: id}},
			"requeue": {Requeue: &sluicev1.RequeueJobRequest{Id: id}},
			"cancel":  {Cancel: &sluicev1.CancelJobRequest{Id: id}},
			"nothing": {},
		}[verb]
		change.NeedsPrevious = needsPrevious
		changes = append(changes, change)
	}
	return changes
}

func TestAListOfChangesHasAResultForEachWhateverTheClusterTakes(t *testing.T) {
	type texts = []string
	const gone = "refused: no such job"
	const away = "failed: this server starts"
	for name, c := range map[string]struct {
		batches                  int
		id                       string
		withoutJobs              bool
		changes, calls, outcomes texts
	}{
		"one batch": {1, "r", false, texts{"hold 1", "hold gone", "hold large", "hold hidden"}, texts{`4 changes as "r"`},
			texts{"1", gone, "large document of large", ""}},
		"no further request": {2, "r", false, texts{"hold 1", "hold 2"}, texts{`2 changes as "r"`}, texts{"1", "2"}},
		"a lost batch":       {1, "r", false, texts{"hold 1", "hold away"}, texts{`2 changes as "r"`}, texts{away}},
		"a short answer": {1, "r", false, texts{"hold 1", "hold forgotten"}, texts{`2 changes as "r"`},
			texts{"failed: the server has answered 1 of 2 changes"}},
		"a single change":  {1, "r", false, texts{"hold 1"}, texts{`hold 1 as "r"`}, texts{"1"}},
		"a malformed list": {1, "r", false, texts{"nothing"}, nil, texts{"failed: changes[0]: a change needs one request, and this one has 0"}},
		"single calls": {0, "r", false, texts{"update 1", "then hold 2", "release 3", "requeue 4", "cancel 5", "hurry 6"},
			texts{`update 1 as "r"`, `hold 2 as "r.1"`, `release 3 as "r.2"`, `requeue 4 as "r.3"`, `cancel 5 as "r.4"`, `update without a trial 6 as "r.5"`},
			texts{"1", "2", "3", "4", "5", "6"}},
		"a refusal takes only its dependants along": {0, "", false, texts{"update gone", "then hold 1", "hold 2"},
			texts{`update gone as ""`, `hold 2 as ""`}, texts{gone, gone, "2"}},
		"an absent server ends the list": {0, "", false, texts{"hold 1", "hold away", "hold 2"}, texts{`hold 1 as ""`, `hold away as ""`}, texts{"1", away}},
		"a group of cancellations": {0, "r", true, texts{"cancel 1", "cancel 2", "hold 3", "cancel 4"},
			texts{`cancel 1,2 as "r+"`, `hold 3 as "r.2"`, `cancel 4 as "r.3"`}, texts{"", "", "3", "4"}},
		"a refused group": {0, "", true, texts{"cancel 1", "cancel gone", "cancel 3"},
			texts{`cancel 1,gone,3 as ""`, `cancel 1 as ""`, `cancel gone as ""`, `cancel 3 as ""`}, texts{"1", gone, "3"}},
	} {
		s := &changeServer{batches: c.batches, results: map[string]*sluicev1.JobChangeResult{
			"gone":   {Refusal: wire.RefusalToProto(errGone)},
			"large":  {Job: &Job{Id: "large"}, DocumentOmitted: true},
			"hidden": {DocumentOmitted: true},
		}}
		req := &sluicev1.ChangeJobsRequest{Changes: changesOf(c.changes...), RequestId: c.id, WithoutJobs: c.withoutJobs}
		before := proto.CloneOf(req)
		expect.Equal(t, name+": the outcomes", s.apply(t, req), c.outcomes)
		expect.Equal(t, name+": the calls", s.calls, c.calls)
		expect.Equal(t, name+": the request is as it was", proto.Equal(req, before), true)
	}
}

func TestALongListGoesOnWhereItsLastBatchEnded(t *testing.T) {
	first := fmt.Sprintf(`%d changes as "r"`, workload.MaxChanges)
	id := fmt.Sprintf(`"r.%d"`, workload.MaxChanges)
	changes := append(slices.Repeat(changesOf("hold 1"), workload.MaxChanges), changesOf("hold last")...)
	for batches, second := range map[int]string{2: "1 changes as " + id, 1: "hold last as " + id} {
		s := &changeServer{batches: batches}
		outcomes := s.apply(t, &sluicev1.ChangeJobsRequest{Changes: changes, RequestId: "r"})
		expect.Equal(t, "the calls", s.calls, []string{first, second})
		expect.Equal(t, "the outcomes after the first batch", outcomes[workload.MaxChanges:], []string{"last"})
	}
}

func TestSingleCallsAskForTheTrialsOfAsManyWaitingJobsAsABatch(t *testing.T) {
	s := new(changeServer)
	uncounted := []string{"update active", "update gone", "update preempts"}
	changes := slices.Concat(uncounted, slices.Repeat([]string{"update 1"}, workload.MaxTrials+1))
	s.apply(t, &sluicev1.ChangeJobsRequest{Changes: changesOf(changes...)})
	expect.Equal(t, "the last two calls", s.calls[len(s.calls)-2:], []string{`update 1 as ""`, `update without a trial 1 as ""`})
}

func TestChangesThatNeedEachOtherAreNeverSplit(t *testing.T) {
	large := &sluicev1.JobChange{Update: &sluicev1.UpdateJobRequest{Env: map[string]string{"A": strings.Repeat("x", maxBatchBytes)}}}
	expect.Equal(t, "the first batch", len(firstBatch(append([]*sluicev1.JobChange{large}, changesOf("then hold 1", "hold 2")...))), 2)
}
