package api

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/store/books/trail"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

func holdChange(id string) *sluicev1.JobChange {
	return &sluicev1.JobChange{Hold: &sluicev1.HoldJobRequest{Id: id}}
}

func releaseChange(id string) *sluicev1.JobChange {
	return &sluicev1.JobChange{Release: &sluicev1.ReleaseJobRequest{Id: id}}
}

func requeueChange(id string) *sluicev1.JobChange {
	return &sluicev1.JobChange{Requeue: &sluicev1.RequeueJobRequest{Id: id}}
}

func cancelChange(id string) *sluicev1.JobChange {
	return &sluicev1.JobChange{Cancel: &sluicev1.CancelJobRequest{Id: id}}
}

func lowerChange(id string) *sluicev1.JobChange {
	return &sluicev1.JobChange{Update: &sluicev1.UpdateJobRequest{Id: id, Priority: new("low")}}
}

// changesOf returns a change for each of the jobs 1 to n.
func changesOf(n int, change func(id string) *sluicev1.JobChange) (changes []*sluicev1.JobChange) {
	for id := 1; id <= n; id++ {
		changes = append(changes, change(fmt.Sprint(id)))
	}
	return changes
}

func (c *sharedCluster) change(who context.Context, req *sluicev1.ChangeJobsRequest) []*sluicev1.JobChangeResult {
	c.t.Helper()
	m, err := c.op.ChangeJobs(who, req)
	expect.NoError(c.t, err)
	return m.GetResults()
}

// outcomes lists the kind of each refusal, and "ok" for an accepted change.
func outcomes(results []*sluicev1.JobChangeResult) string {
	var words []string
	for _, r := range results {
		words = append(words, cmp.Or(r.GetRefusal().GetKind(), "ok"))
	}
	return strings.Join(words, " ")
}

func TestABatchDoesWhatItsSingleCallsDo(t *testing.T) {
	deadline := time.Now().Add(48 * time.Hour).UnixMilli()
	everything := &sluicev1.UpdateJobRequest{Id: "2", Name: new("renamed"), Tenant: new("blue"), Priority: new("low"),
		BidMicroPerHour: new(int64(3e6)), TimeMs: new(time.Hour.Milliseconds()), NotBeforeMs: new(deadline - 1e7), DeadlineMs: &deadline,
		Gpus: new(int64(2)), PerNode: new(int64(2)), Parallel: new(int64(1)), Env: map[string]string{"A": "", "B": "b"}, SkipTrial: true,
		After: &sluicev1.JobConditions{Unmet: "wait", Conditions: []*sluicev1.JobCondition{{Job: "1", On: "end"}}}}
	fields := everything.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); f.Name() != "request_id" && !everything.ProtoReflect().Has(f) {
			t.Errorf("the test does not set %s; a batch may drop it unless state.JobPatch covers it", f.Name())
		}
	}
	changes := []*sluicev1.JobChange{lowerChange("3"), holdChange("3"), cancelChange("4"), {Update: everything}, lowerChange("2"),
		lowerChange("1"), holdChange("4"), holdChange("99"), requeueChange("3"), holdChange("nameless")}
	prepare := func() *sharedCluster {
		c := newSharedCluster(t, config.LimitsEnforced, "")
		kept, err := trail.Open(t.TempDir())
		expect.NoError(t, err)
		t.Cleanup(func() { kept.Close() })
		c.trail = kept
		c.submit(c.olga, "name: sweep, tenant: red, array: {indices: 0-3}, run: {command: [x], env: {A: a}}")
		return c
	}
	single, batched := prepare(), prepare()
	results := batched.change(batched.olga, &sluicev1.ChangeJobsRequest{Changes: changes})
	expect.Equal(t, "the outcomes", outcomes(results), "ok ok ok ok ok ok conflict not_found conflict not_found")
	for i, change := range changes {
		_, err := single.op.(*operator).changeJob(single.olga, change, "test")
		expect.Equal(t, fmt.Sprint("the refusal of change ", i), fmt.Sprint(wire.RefusalFromProto(results[i].GetRefusal())), fmt.Sprint(err))
	}
	for _, id := range []string{"1", "2", "3", "4"} {
		got, want := batched.job(id), single.job(id)
		expect.Equal(t, "the document of job "+id, config.RenderJob(got.WholeSpec()), config.RenderJob(want.WholeSpec()))
		expect.Equal(t, "the phase of job "+id, got.Phase, want.Phase)
	}
	entries := func(c *sharedCluster) (lines []string) {
		m, err := c.op.ListAudit(c.olga, &sluicev1.ListAuditRequest{})
		expect.NoError(t, err)
		for _, e := range m.GetChanges() {
			if strings.HasPrefix(e.GetObject(), "job/") {
				lines = append(lines, fmt.Sprint(e.GetActor(), e.GetWhat(), e.GetObject(), e.GetFields()))
			}
		}
		return lines
	}
	expect.Equal(t, "the audit trail", entries(batched), entries(single))
	expect.Equal(t, "the entries of the submission and six changes", len(entries(batched)), 7)
}

func TestABatchChangesOnlyTheCallersJobs(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	c.submit(c.bob, "name: foreign")
	c.submit(c.lea, "name: colleague")
	c.submit(c.rita, "name: own")
	results := c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: changesOf(4, cancelChange)})
	expect.Equal(t, "the outcomes", outcomes(results), "not_found denied ok not_found")
	foreign, missing := results[0].GetRefusal().GetText(), results[3].GetRefusal().GetText()
	expect.Equal(t, "the refusal of another tenant's job", foreign, strings.Replace(missing, "4", "1", 1))
	expect.Equal(t, "the phase of another tenant's job", c.job("1").Phase, workload.Queued)
	expect.Equal(t, "the phase of a colleague's job", c.job("2").Phase, workload.Queued)
}

func TestARepeatedBatchGetsTheFirstAnswer(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	c.submit(c.rita, "name: sweep, array: {indices: 0-1}")
	c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: changesOf(1, cancelChange)})
	req := &sluicev1.ChangeJobsRequest{Changes: changesOf(2, requeueChange), RequestId: "once", WithoutJobs: true}
	first := &sluicev1.ChangeJobsResponse{Results: c.change(c.rita, req)}
	expect.Equal(t, "the outcomes", outcomes(first.Results), "ok conflict")
	c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: []*sluicev1.JobChange{cancelChange("2")}}) // A new request would swap the outcomes.
	if again := (&sluicev1.ChangeJobsResponse{Results: c.change(c.rita, req)}); !proto.Equal(again, first) {
		t.Errorf("got %v, want %v", again, first)
	}
	expect.Equal(t, "the phase of job 2", c.job("2").Phase, workload.Cancelled)
}

func TestTheSumOfABatchMustFitTheTenantsLimits(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "budget: 30 USD/month")
	c.submit(c.rita, "name: sweep, array: {indices: 0-2}, limits: {time: 1h}")
	c.work()
	// At 2 USD an hour, the three jobs have committed 6 USD, and each extension adds 10 USD.
	results := c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: changesOf(3, func(id string) *sluicev1.JobChange {
		return &sluicev1.JobChange{Update: &sluicev1.UpdateJobRequest{Id: id, TimeMs: new((6 * time.Hour).Milliseconds())}}
	})})
	expect.Equal(t, "the outcomes of extensions", outcomes(results), "ok ok denied")

	c = newSharedCluster(t, config.LimitsEnforced, "limits: {waitingJobs: 3}")
	c.submit(c.rita, "name: sweep, array: {indices: 0-2}")
	c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: changesOf(3, cancelChange)})
	c.submit(c.rita, "name: other")
	results = c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: changesOf(3, requeueChange)})
	expect.Equal(t, "the outcomes of requeues", outcomes(results), "ok ok exhausted")
}

func TestMalformedBatchesAreRefusedWhole(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	id := c.submit(c.rita, "name: a")
	for name, changes := range map[string][]*sluicev1.JobChange{
		"no change":            nil,
		"too many":             changesOf(workload.MaxChanges+1, holdChange),
		"an empty change":      {holdChange(id), {}},
		"two requests":         {{Hold: holdChange(id).Hold, Cancel: cancelChange(id).Cancel}},
		"an own request id":    {{Hold: &sluicev1.HoldJobRequest{Id: id, RequestId: "x"}}},
		"further ids":          {{Cancel: &sluicev1.CancelJobRequest{Id: id, Ids: []string{id}}}},
		"no change to rely on": {{Hold: holdChange(id).Hold, NeedsPrevious: true}},
	} {
		c.want(name, workload.Invalid)(c.op.ChangeJobs(c.rita, &sluicev1.ChangeJobsRequest{Changes: changes}))
		expect.Equal(t, "the phase after "+name, c.job(id).Phase, workload.Queued)
	}
}

func TestAClusterThatIsNotFinalizedTakesNoBatch(t *testing.T) {
	v := state.New().View()
	v.Schema = state.Version16
	err := wire.FromStatus(wire.ToStatus(checkBatch(v, changesOf(2, holdChange))))
	if !wire.LacksBatches(err) {
		t.Errorf("got %v, want the error that makes a client fall back", err)
	}
}

func TestThePreviewAndTheTrialsOfASweep(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	const size = 40
	c.submit(c.rita, fmt.Sprintf("name: sweep, array: {indices: 0-%d}", size-1))
	c.work()
	c.advance(15 * time.Minute)
	stops := func(jobs int) int64 {
		req := &sluicev1.PreviewStopsRequest{}
		for _, change := range changesOf(jobs, lowerChange) {
			req.UpdateJobs = append(req.UpdateJobs, change.Update)
		}
		m, err := c.op.PreviewStops(c.rita, req)
		expect.NoError(t, err)
		return m.GetTotal()
	}
	expect.Equal(t, "the stops if two running jobs get low priority", stops(2), 2)
	expect.Equal(t, "the stops if all jobs get low priority", stops(size), 0)

	trials := 0
	for _, r := range c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: changesOf(size, func(id string) *sluicev1.JobChange {
		return &sluicev1.JobChange{Update: &sluicev1.UpdateJobRequest{Id: id, BidMicroPerHour: new(int64(3e6))}}
	})}) {
		if r.GetJob().GetTrial() != nil {
			trials++
		}
	}
	if trials == 0 || trials > workload.MaxTrials { // A slow machine may leave some out.
		t.Errorf("got %d trials, want 1 to %d", trials, workload.MaxTrials)
	}
}

// BenchmarkChangeLargestArray measures the check of each kind of batch, and how long applying and auditing it holds the log.
func BenchmarkChangeLargestArray(b *testing.B) {
	for _, array := range []string{"", ", parallel: 10"} {
		c := newSharedCluster(b, config.LimitsEnforced, "")
		c.submit(c.rita, fmt.Sprintf("name: sweep, array: {indices: 0-%d%s}", slurm.MaxArray-1, array))
		for _, step := range []struct {
			name   string
			change func(string) *sluicev1.JobChange
		}{{"update", lowerChange}, {"hold", holdChange}, {"release", releaseChange}, {"cancel", cancelChange}, {"requeue", requeueChange}} {
			changes := changesOf(slurm.MaxArray, step.change)
			b.Run(step.name+array, func(b *testing.B) { measureBatch(b, c, changes) })
			c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: changes, WithoutJobs: true})
		}
	}
}

func measureBatch(b *testing.B, c *sharedCluster, changes []*sluicev1.JobChange) {
	for b.Loop() {
		s := c.state.Clone()
		began := time.Now()
		draft, _, err := c.op.(*operator).draftBatch(c.rita, c.View(), changes)
		expect.NoError(b, err)
		b.ReportMetric(time.Since(began).Seconds()*1000, "check-ms")
		command := state.Command{Batch: &draft.Batch}
		data, err := state.Encode(command)
		expect.NoError(b, err)
		b.ReportMetric(float64(len(data)), "command-bytes")

		entriesOf := audit.Watch(s, command)
		began = time.Now()
		result := s.Apply(s.Index+1, command)
		b.ReportMetric(time.Since(began).Seconds()*1000, "apply-ms")
		began = time.Now()
		expect.Equal(b, "the audited members", len(entriesOf(result)), len(changes))
		b.ReportMetric(time.Since(began).Seconds()*1000, "audit-ms")
	}
}

func TestAChangeThatNeedsARefusedOneIsRefusedWithIt(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	id := c.submit(c.rita, "name: j")
	needing := holdChange(id)
	needing.NeedsPrevious = true
	results := c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: []*sluicev1.JobChange{lowerChange("99"), needing, lowerChange(id), needing}})
	expect.Equal(t, "outcomes", outcomes(results), "not_found not_found ok ok")
	expect.Equal(t, "refused changes have jobs", results[0].GetJob() != nil || results[1].GetJob() != nil, false)
	expect.Equal(t, "an accepted one has its document", results[2].GetJob().GetSpecYaml() != "", true)
	results = c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: []*sluicev1.JobChange{releaseChange(id)}, WithoutDocuments: true})
	expect.Equal(t, "a document that was not asked for", results[0].GetJob().GetSpecYaml(), "")
}

func TestABatchTakesExactlyItsMaximumAndNothingAfterItsCallerHasGone(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	changes := changesOf(workload.MaxChanges, holdChange)
	expect.NoError(t, checkBatch(c.View(), changes))
	wantParts(t, refusal(checkBatch(c.View(), append(changes, holdChange("1")))), "a request takes at most")
	gone, cancel := context.WithCancel(c.olga)
	cancel()
	_, _, err := c.op.(*operator).draftBatch(gone, c.View(), changes)
	expect.Equal(t, "the error", err, context.Canceled)
}

func TestABatchsAnswerHasDocumentsWhileItHasRoomAndWithholdsForeignJobs(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	c.submit(c.rita, "name: own")
	c.submit(c.bob, "name: foreign")
	own := c.state.Jobs.At(1)
	own.YAML = state.TextOf(strings.Repeat("x", maxWholeList+1))
	c.state.Jobs.Put(own.ID, own)
	draft := state.NewDraft(c.View(), "rita")
	draft.Batch.Jobs = []workload.JobID{1, 1, 2}
	results := []*sluicev1.JobChangeResult{{}, {}, {}}
	c.op.(*operator).addChangedJobs(c.rita, draft, results, true)
	got := []bool{results[0].GetDocumentOmitted(), results[1].GetDocumentOmitted(), results[1].GetJob().GetSpecYaml() == ""}
	expect.Equal(t, "omitted: the first, the second, and its text", got, []bool{false, true, true})
	wantMessage(t, "the foreign job", results[2].GetJob(), &sluicev1.Job{Id: "2", Withheld: true})
}

func TestAChangeThatNeedsARefusedOneNamesThatRefusalInFull(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	own := c.submit(c.rita, "name: own")
	next := holdChange(own)
	next.NeedsPrevious = true
	results := c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: []*sluicev1.JobChange{holdChange("99"), next}})
	wantMessage(t, "the second refusal", results[1].GetRefusal(), results[0].GetRefusal())
	expect.Equal(t, "held", c.job(own).Held, false)
}

func TestABatchThatIsTooLargeForOneCommandIsRefused(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	const jobs, each = 40, 100_000 // The variables differ, and together exceed maxBatchBytes.
	c.submit(c.rita, fmt.Sprintf("name: sweep, array: {indices: 0-%d}", jobs-1))
	before := c.View().Index
	changes := changesOf(jobs, func(id string) *sluicev1.JobChange {
		return &sluicev1.JobChange{Update: &sluicev1.UpdateJobRequest{Id: id, Env: map[string]string{"A": id + strings.Repeat("x", each)}}}
	})
	_, err := c.op.ChangeJobs(c.rita, &sluicev1.ChangeJobsRequest{Changes: changes})
	wantParts(t, refusal(err), "take more than 3 MiB", "send them in several requests")
	expect.Equal(t, "the log", c.View().Index, before)
}

func TestOnlyTheFirstWaitingJobsOfABatchGetAVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSharedCluster(t, config.LimitsEnforced, "")
		const running = 2
		c.submit(c.rita, fmt.Sprintf("name: runs, array: {indices: 1-%d}", running))
		c.work()
		c.submit(c.rita, fmt.Sprintf("name: waits, array: {indices: 0-%d}", workload.MaxTrials+1))
		changes := changesOf(running+workload.MaxTrials+2, func(id string) *sluicev1.JobChange {
			return &sluicev1.JobChange{Update: &sluicev1.UpdateJobRequest{Id: id, BidMicroPerHour: new(int64(3e6))}}
		})
		changes[running] = cancelChange(changes[running].GetUpdate().GetId())
		changes[running+1].Update = &sluicev1.UpdateJobRequest{Id: changes[running+1].GetUpdate().GetId(), Gpus: new(int64(2))}
		var got strings.Builder
		for _, r := range c.change(c.rita, &sluicev1.ChangeJobsRequest{Changes: changes}) {
			got.WriteString(map[bool]string{true: "v", false: "-"}[r.GetJob().GetTrial().GetVerdict() != ""])
		}
		expect.Equal(t, "verdicts of two running jobs, a cancelled one and the rest", got.String(), "---"+strings.Repeat("v", workload.MaxTrials)+"-")
	})
}
