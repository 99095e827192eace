package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/preview"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

func stopLines(t *testing.T, op sluicev1.OperatorServer, req *sluicev1.PreviewStopsRequest) []string {
	t.Helper()
	m, err := op.PreviewStops(as(t, "ann", identity.Admin), req)
	expect.NoError(t, err)
	return wire.StopLines(m)
}

func drainWithin(within time.Duration, nodes ...string) *sluicev1.PreviewStopsRequest {
	return &sluicev1.PreviewStopsRequest{Drain: &sluicev1.DrainNodesRequest{Nodes: nodes, WithinMs: new(within.Milliseconds())}}
}

func ordering(keys string) *sluicev1.PreviewStopsRequest {
	return &sluicev1.PreviewStopsRequest{Policy: &sluicev1.PlanPolicyRequest{Document: "{kind: Override, name: o, reason: r, " + keys + "}"}}
}

// running returns a fleet whose jobs have worked for 20 minutes. Their names give their GPUs.
func running(t *testing.T, gpus ...int) (*fake, sluicev1.OperatorServer) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	for _, n := range gpus {
		f.submit(n)
		f.work()
	}
	f.advance(20 * time.Minute)
	f.work()
	return f, op
}

func (f *fake) nodeOf(id workload.JobID) string {
	a, _ := f.View().Jobs.At(id).Current()
	return string(a.Devices[0].Node())
}

func linesLabelled(p *sluicev1.PolicyPlan, label string) (texts []string) {
	for _, line := range p.GetLines() {
		if line.GetLabel() == label {
			texts = append(texts, line.GetText())
		}
	}
	return texts
}

const neverSaved = "It has reported no checkpoint in 20 min of work, and gets 30 s to save. "

func TestDrainParkAndCurtailSayTheSameOfAJob(t *testing.T) {
	f, op := running(t, 8)
	index := f.View().Index
	want := []string{"Job 1 (job-8, by sue) stops at once. " + neverSaved +
		"If it cannot save, it starts again from the beginning. There is no room for it elsewhere now."}
	expect.Equal(t, "a drain", stopLines(t, op, drainWithin(0, "n01")), want)
	for _, keys := range []string{"use: park, scope: {device: n01/0}", "scope: {site: hall-1}, power: {to: 300W}"} {
		req := ordering(keys)
		expect.Equal(t, keys, stopLines(t, op, req), want)
		expect.Equal(t, keys+", in its plan", linesLabelled(planOf(t, op, req.GetPolicy().GetDocument()), "stops"), want)
	}
	expect.Equal(t, "the log's index", f.View().Index, index)
}

func TestEachActionSaysWhatBecomesOfAJob(t *testing.T) {
	f, op := running(t, 4)
	here := f.nodeOf(1)
	there := map[string]string{"n01": "n02", "n02": "n01"}[here]
	const job, restarts = "Job 1 (job-4, by sue) stops ", "If it cannot save, it starts again from the beginning."
	moves := neverSaved + restarts + " There is room for it on " + there + " now."
	rolling := &sluicev1.DrainNodesRequest{Nodes: []string{"n01", "n02"}, WithinMs: new(int64(0)), Reboot: true, AtOnce: 1}
	for _, c := range []struct {
		req  *sluicev1.PreviewStopsRequest
		want string
	}{
		{drainWithin(30*time.Second, here), job + "at once. " + moves},
		{drainWithin(10*time.Minute, here), job + "in 9 min, unless it ends before. " + moves},
		{drainWithin(0, there), ""},
		{&sluicev1.PreviewStopsRequest{Drain: &sluicev1.DrainNodesRequest{Nodes: []string{here}}}, "1 job runs to its end: job 1 (job-4)."},
		{&sluicev1.PreviewStopsRequest{CancelJobs: []string{"job-4", "1", "99"}}, job + "at once. " + neverSaved + "It then ends."},
		{&sluicev1.PreviewStopsRequest{RemoveTenant: "research"}, job + "at once. " + neverSaved + "It then ends."},
		{&sluicev1.PreviewStopsRequest{RequeueJobs: []string{"1"}, Hold: true},
			job + "at once. " + neverSaved + restarts + " It waits until somebody releases it."},
		{&sluicev1.PreviewStopsRequest{RevokeNode: here},
			job + "when its lease ends. It has reported no checkpoint in 20 min of work, and gets no time to save. It starts again from the beginning."},
		{&sluicev1.PreviewStopsRequest{UpdateJob: &sluicev1.UpdateJobRequest{Id: "1", Name: new("other")}}, ""},
		{ordering("freeze: true"), ""},
	} {
		expect.Equal(t, c.req.String(), strings.Join(stopLines(t, op, c.req), "\n"), c.want)
	}

	f.submit(4)
	f.work()
	m, err := op.PreviewStops(as(t, "ann", identity.Admin), &sluicev1.PreviewStopsRequest{Drain: rolling})
	expect.NoError(t, err)
	for _, j := range m.GetJobs() {
		id, _ := workload.ParseJobID(j.GetId())
		expect.Equal(t, "the stop of job "+j.GetId(), j.GetWhen(), map[string]string{"n01": "now", "n02": "turn"}[f.nodeOf(id)])
	}
	expect.Equal(t, "the jobs of a rolling reboot", m.GetTotal(), 2)
}

func TestAJobThatSavesLosesNoWork(t *testing.T) {
	f, op := running(t, 8)
	for _, node := range []workload.NodeID{"n01", "n02"} {
		save := state.Save{Node: node, Step: 7, Proof: checkpoint.BySize, At: f.now}
		f.must(state.Command{Saved: &state.CheckpointsSaved{Saves: []state.JobSave{{Job: 1, Attempt: 1, Save: save}}}})
	}
	f.advance(3 * time.Minute)
	m, err := op.PreviewStops(as(t, "ann", identity.Admin), drainWithin(0, "n01"))
	expect.NoError(t, err)
	const want = "It has worked for 3 min since its last checkpoint, and gets 30 s to save. It resumes from its newest checkpoint."
	if got := m.GetJobs()[0].GetText(); !strings.Contains(got, want) || m.GetLosesWork() {
		t.Errorf("got %q, which loses work: %t; want %q and no loss", got, m.GetLosesWork(), want)
	}
}

func TestAPreviewListsTheWorstStopsAndATotal(t *testing.T) {
	_, op := running(t, 1, 1, 1, 1, 1, 1, 2)
	lines := stopLines(t, op, drainWithin(0, "n01", "n02"))
	expect.Equal(t, "lines", len(lines), maxListedStops+1)
	expect.Equal(t, "the worst job", lines[0][:len("Job 7 ")], "Job 7 ")
	expect.Equal(t, "the total", lines[maxListedStops], "In all, 7 jobs stop, with 2.7 GPU-h of unsaved work.")
}

func TestAPreviewNamesTheJobThatMakesWayOnlyToThoseWhoSeeIt(t *testing.T) {
	f, op := running(t, 4)
	f.apply("{kind: Tenant, name: red}")
	rich := strings.Replace(jobText("rich", 4, "50"), "research", "red", 1)
	f.must2(op.SubmitJob(as(t, "rita", identity.Submitter), &sluicev1.SubmitJobRequest{Document: rich}))
	f.work()
	f.advance(20 * time.Minute)
	lines := stopLines(t, op, drainWithin(0, f.nodeOf(2)))
	if len(lines) != 2 || !strings.HasPrefix(lines[0], "Job 1 ") || !strings.HasSuffix(lines[1], "room for it on "+f.nodeOf(1)+" now.") {
		t.Errorf("got %q, want job 1 to make way for job 2", lines)
	}

	waits := strings.Replace(jobText("waits", 4, "1"), "research", "red", 1)
	f.must2(op.SubmitJob(as(t, "rita", identity.Submitter), &sluicev1.SubmitJobRequest{Document: waits}))
	f.work()
	f.apply("{kind: Cluster, name: default, bindings: required}")
	f.apply("{kind: RoleBinding, name: rita, subjects: [rita], role: user, scope: {tenant: red}}")
	token := identity.Caller{Name: "rita", Roles: []identity.Role{identity.Submitter}, TokenID: "t"}
	rita := identity.WithCaller(t.Context(), identity.RightsOf(token, f.View().Rules()).Caller)
	m, err := op.PreviewStops(rita, &sluicev1.PreviewStopsRequest{UpdateJob: &sluicev1.UpdateJobRequest{Id: "waits", BidMicroPerHour: new(int64(20e6))}})
	expect.NoError(t, err)
	expect.Equal(t, "a tenant's view", []any{wire.StopLines(m), m.GetUnsavedGpuMs()}, []any{[]string{"1 job of another tenant stops."}, int64(0)})
	for req, want := range map[*sluicev1.PreviewStopsRequest]workload.Kind{
		drainWithin(0, "n01"): workload.Denied, ordering("use: park"): workload.Denied, {RemoveTenant: "research"}: workload.Denied,
		{CancelJobs: []string{"1"}}: workload.NotFound,
	} {
		_, err := op.PreviewStops(rita, req)
		expect.Equal(t, req.String(), workload.KindOf(err), want)
	}
	m, err = op.PreviewStops(rita, &sluicev1.PreviewStopsRequest{CancelJobs: []string{"1", "job-4"}})
	expect.Equal(t, "another tenant's jobs in a list", []any{m.GetTotal(), err}, []any{int64(0), nil})
}

func TestABusyPlannerDelaysNoPreviewOfStops(t *testing.T) {
	f, _ := running(t, 8)
	core := f.core()
	op := NewOperator(core, quiet())
	release, err := core.WhatIf.Acquire(context.Background())
	expect.NoError(t, err)
	defer release()
	want := []string{"Job 1 (job-8, by sue) stops at once. " + neverSaved + "If it cannot save, it starts again from the beginning.",
		"Sluice cannot tell in time whether further jobs stop."}
	expect.Equal(t, "a drain", stopLines(t, op, drainWithin(0, "n01")), want)
	expect.Equal(t, "a park", stopLines(t, op, ordering("use: park, scope: {node: n02}")), want)
	expect.Equal(t, "a cap", stopLines(t, op, ordering("scope: {site: hall-1}, power: {to: 300W}")),
		[]string{"Sluice cannot tell in time whether any job stops."})
}

func TestAPreviewOfStopsRefusesBadRequests(t *testing.T) {
	_, op := running(t, 8)
	for req, want := range map[*sluicev1.PreviewStopsRequest]string{
		{}:           "names 0",
		{Hold: true}: "names 0",
		{FenceNode: "n01", CancelJobs: []string{"1"}}: "names 2",
		{FenceNode: "n01"}: "still responding",
		{CancelJobs: slices.Repeat([]string{"job-8"}, 101)}: "at most 100 jobs by name",
		drainWithin(0, "n09"):                               "there is no node",
		drainWithin(-time.Second, "n01"):                    "between 0 and a year",
	} {
		if _, err := op.PreviewStops(as(t, "ann", identity.Admin), req); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.80s: got %v, want %q", req, err, want)
		}
	}
}

func TestAPlanTellsEachStopOnce(t *testing.T) {
	f, op := working(t)
	f.must2(op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: jobText("runs", 8, "2") + "limits: {time: 5h}\n"}))
	f.work()
	f.must2(op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: jobText("waits", 8, "2")}))
	f.work()
	plan := planOf(t, op, "{kind: Override, name: o, reason: r, use: park, scope: {site: hall-1}}")
	labels := map[string][]string{}
	for _, line := range plan.GetLines() {
		for _, job := range []string{"job 1", "job 2"} {
			if strings.Contains(strings.ToLower(line.GetText()), job) {
				labels[job] = append(labels[job], line.GetLabel())
			}
		}
	}
	expect.Equal(t, "the lines that name each job", labels, map[string][]string{"job 1": {"stops"}, "job 2": {"delays"}})
	expect.Equal(t, "the released field", slices.Sorted(slices.Values(plan.GetDisplaced())), []string{"1", "2"})
}

func TestARigsPlanCountsByTheDayAndAssumesNothingInVain(t *testing.T) {
	f, op := working(t)
	const park = "{kind: Override, name: o, reason: r, use: park, scope: {device: n01/0}}"
	expect.Equal(t, "a fleet with a tenant counts by the day", planOf(t, op, park).GetPerDay(), false)
	_, err := op.ApplyPolicy(as(t, "ann", identity.Admin), &sluicev1.ApplyPolicyRequest{Delete: []string{"Tenant/research"}})
	expect.NoError(t, err)
	f.work()
	plan := planOf(t, op, park)
	perDay := workload.AmountInWords(workload.Money(24*plan.GetCostMicroPerHour()), "USD") + "/day"
	expect.Equal(t, "summary", plan.GetSummary(), "At once, 1 device will stop mining. The change costs about "+perDay+".")
	for _, line := range plan.GetLines() {
		if text := line.GetText() + line.GetDetail(); line.GetLabel() == "assumes" || strings.Contains(text, "prices") || strings.Contains(text, "/h") {
			t.Errorf("got the line %q, want no assumption and no rate per hour", line)
		}
	}
}

func TestAPreviewOfUpdatesBoundsTheJobsThatAreGivenByName(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "")
	for _, tc := range []struct {
		id      string
		updates int
		refused bool
	}{{"name", maxPreviewedNames, false}, {"name", maxPreviewedNames + 1, true}, {"1", maxPreviewedNames + 1, false}, {"1", workload.MaxChanges + 1, true}} {
		updates := slices.Repeat([]*sluicev1.UpdateJobRequest{lowerChange(tc.id).GetUpdate()}, tc.updates)
		_, err := c.op.PreviewStops(c.olga, &sluicev1.PreviewStopsRequest{UpdateJobs: updates})
		expect.Equal(t, fmt.Sprint(tc.updates, " updates of job ", tc.id, " are refused"), err != nil, tc.refused)
	}
}

func TestAStopSaysIfItsRestorePointHasAnOlderFolder(t *testing.T) {
	ahead := &state.Copies{Pairing: state.Pairing{FolderFault: "no room"}, Safe: map[workload.CopyKind]state.Copy{workload.CopyCheckpoint: {}}}
	var got []bool
	for _, stop := range []preview.StoppedJob{
		{Job: &state.Job{Copies: ahead}, FromStore: true}, {Job: &state.Job{Copies: ahead}}, {Job: &state.Job{}, FromStore: true},
	} {
		got = append(got, stoppedJob(stop, time.UTC).GetOlderFolder())
	}
	expect.Equal(t, "from the store, from its node, and from a whole point", got, []bool{true, false, false})
}
