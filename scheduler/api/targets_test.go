package api

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/decision/preview"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/model/targetspec"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// stand has the leader tell the log how the targets stand.
func (f *fake) stand() {
	f.t.Helper()
	if cmd, some := leader.Targets(f.View(), f.Round().Round, f.now); some {
		f.must(cmd)
	}
}

// held is a hall where a tenant's share keeps a job running at a loss to mining.
func held(t *testing.T) (*fake, *operator) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.must2(op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: jobText("cheap", 2, "0.05")}))
	f.apply("kind: Target\nname: research-share\nmeasure: devices\nof: owned\nuse: tenant/research\nmin: 20%\nscope: {site: hall-1}\n")
	f.work()
	f.stand()
	return f, op.(*operator)
}

func TestATargetIsNamedWhereItDecides(t *testing.T) {
	f, op := held(t)
	e, err := op.ExplainTarget(t.Context(), &sluicev1.ExplainTargetRequest{Name: "research-share"})
	if err != nil || len(e.Stakes) != 1 || e.Stakes[0].Devices != 2 || e.Stakes[0].CostMicroPerHour != e.Target.CostMicroPerHour || e.Stakes[0].CostMicroPerHour <= 0 || !strings.Contains(e.Verdict, "costs 0.") {
		t.Fatalf("%v, %v", e, err)
	}
	f.advance(time.Hour) // its dwell is over: it is the target that keeps it
	f.work()
	cost := e.Stakes[0].CostMicroPerHour
	for id, d := range f.View().Devices.All() {
		if d.Assigned.Kind != workload.Training {
			continue
		}
		g, err := op.ExplainGpu(t.Context(), &sluicev1.ExplainGpuRequest{Id: string(id)})
		if err != nil || len(g.Targets) != 1 || g.Targets[0].Target != "research-share" || g.Targets[0].CostMicroPerHour != cost/2 || !strings.Contains(g.Verdict, "research-share") {
			t.Errorf("%s: %v, %v", id, g, err)
		}
		j, err := op.ExplainJob(as(t, "sue", identity.Submitter), &sluicev1.ExplainJobRequest{Id: d.Assigned.Job.String()})
		if err != nil || len(j.Targets) != 1 || !strings.Contains(j.Verdict, "Target research-share makes it run, which costs") || !strings.Contains(j.Reasons[0].Text, "research-share") {
			t.Errorf("job %s: %v, %v", d.Assigned.Job, j, err)
		}
	}
}

func TestTargetsHaveADailyRecord(t *testing.T) {
	f, op := held(t)
	list, err := op.ListTargets(t.Context(), &sluicev1.ListTargetsRequest{})
	if err != nil || len(list.Targets) != 1 || !list.Targets[0].CostKnown {
		t.Fatalf("%v, %v", list, err)
	}
	rate := workload.Rate(list.Targets[0].CostMicroPerHour)
	begun := f.now
	for range 3 * 24 {
		f.advance(time.Hour)
		f.work()
		f.stand()
	}
	h, err := op.GetTargetHistory(t.Context(), &sluicev1.GetTargetHistoryRequest{Name: "research-share"})
	if err != nil || len(h.Days) != 4 {
		t.Fatalf("%v, %v", h, err)
	}
	sum := int64(0)
	for i, d := range h.Days {
		sum += d.Millis
		if d.MinPpm != 200_000 || d.ReachedPpm != 250_000 || d.Code != "" || (i > 0 && d.Date <= h.Days[i-1].Date) {
			t.Errorf("%v", d)
		}
		if want := int64(rate.Over(d.Millis, workload.Up)); d.Cost < want || d.Cost > want+100 || d.CostMillis != d.Millis {
			t.Errorf("%s cost %d, want %d", d.Date, d.Cost, want)
		}
	}
	// Rounds are at a quarter past: what comes before the first of a day is not known.
	if want := int64(f.now-begun) - 3*15*60_000; sum != want {
		t.Errorf("the days hold %d ms, want %d", sum, want)
	}
	if two, err := op.GetTargetHistory(t.Context(), &sluicev1.GetTargetHistoryRequest{Name: "research-share", Days: 2}); err != nil || len(two.Days) != 2 || two.Days[1].Date != h.Days[3].Date {
		t.Errorf("two days: %v, %v", two, err)
	}
	if _, err := op.GetTargetHistory(t.Context(), &sluicev1.GetTargetHistoryRequest{Name: "none"}); kindOf(err) != workload.NotFound {
		t.Errorf("unknown: %v", err)
	}
}

// What cannot hold together is refused, unless somebody yields or it stands already.
func TestContradictionsAreRefused(t *testing.T) {
	f, op := working(t)
	most := "---\nkind: Target\nname: most\nmeasure: devices\nof: owned\nuse: training\nmax: 10%\n"
	plan := func(document string) (*sluicev1.PolicyPlan, error) {
		return op.PlanPolicy(t.Context(), &sluicev1.PlanPolicyRequest{Document: document, File: "t.yaml"})
	}
	conflicts := func(p *sluicev1.PolicyPlan) []string {
		return slices.DeleteFunc(slices.Clone(p.GetNotes()), func(note string) bool { return strings.Contains(note, " is a share of ") })
	}
	const want = "Target/ai-share (training at least 40.00 % of the GPUs that can run jobs) and Target/most"
	_, err := plan(target("40%") + most)
	if kindOf(err) != workload.Invalid || !strings.Contains(err.Error(), want) || !strings.Contains(nextOf(err), "min 10.00 % in Target/ai-share") {
		t.Errorf("%v, next %q", err, nextOf(err))
	}
	if p, err := plan(target("40%") + "tier: 5\n" + most); err != nil || len(conflicts(p)) != 1 || !strings.Contains(fmt.Sprint(p.Notes), "Target/ai-share yields") {
		t.Errorf("%v, %v", p, err)
	}
	docs, err := config.Parse("t.yaml", []byte(target("40%")+most))
	if err != nil {
		t.Fatal(err)
	}
	// As an older server took it.
	if _, err := f.source.Apply(t.Context(), config.Batch{Edits: []config.Edit{{Put: &docs[0]}, {Put: &docs[1]}}}, config.AnyRevision); err != nil {
		t.Fatal(err)
	}
	if p, err := plan(target("30%")); err != nil || len(p.Notes) != 1 {
		t.Errorf("%v, %v", p, err)
	}
}

func TestATargetThatWasTakenBackKeepsItsDays(t *testing.T) {
	f, op := held(t)
	f.advance(time.Hour)
	past := func() []string {
		t.Helper()
		m, err := op.ListTargets(t.Context(), &sluicev1.ListTargetsRequest{})
		if err != nil {
			t.Fatal(err)
		}
		return m.GetPast()
	}
	if names := past(); len(names) != 0 {
		t.Errorf("%q are said to be gone", names)
	}
	if _, err := op.ApplyPolicy(as(t, "ann", identity.Admin), &sluicev1.ApplyPolicyRequest{Delete: []string{"Target/research-share"}}); err != nil {
		t.Fatal(err)
	}
	f.work()
	f.stand()
	if names := past(); len(names) != 1 || names[0] != "research-share" {
		t.Errorf("%q are said to be gone", names)
	}
}

func TestAPlanSaysWhatAPriceFileLacks(t *testing.T) {
	_, op := working(t)
	for text, want := range map[string]string{
		"time (UTC),a USD/MWh,b USD/MWh\n2020-01-01 00:00,5,6\n2020-01-01 01:00,5,6\n": "next: write column: ",
		"time (UTC),USD/MWh\n2020-01-01 00:00,5\n2020-01-01 01:00,5\n":                 "its newest value is of 2020-01-01 01:00 UTC",
	} {
		file := filepath.Join(t.TempDir(), "prices.csv")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		m, err := op.PlanPolicy(as(t, "ann", identity.Admin), &sluicev1.PlanPolicyRequest{
			Document: "kind: Feed\nname: contract\nsources: [{file: " + file + "}]\ncurrency: USD\nunit: USD/MWh\ngate: {stale: 2h}\n"})
		if err != nil || !strings.Contains(strings.Join(m.GetNotes(), "\n"), want) {
			t.Errorf("%q, %v; want %q", m.GetNotes(), err, want)
		}
	}
}

func TestATargetsStatusNamesItsTotalItsMiscountsAndItsDocumentsTerms(t *testing.T) {
	f, _ := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	f.apply("{kind: Target, name: t, use: mining, measure: devices, scope: {site: hall-1}, min: 10%}")
	standing := planner.Target{Name: "t", Of: targetspec.Total{Kind: config.TotalGPUs}, IgnoredMiners: 3, HostedInTotal: 2}
	got := targetStatuses([]planner.Target{standing}, f.View().Policy)[0]
	expect.Equal(t, "status", []any{got.Total, got.TotalText, got.IgnoredMiners, got.HostedInTotal, got.Measure, got.Of},
		[]any{"gpus", standing.Of.InWords(), int64(3), int64(2), "devices", "owned"})
}

func TestADateNamesItsStepAndWhatIsPossibleOfAMissedOne(t *testing.T) {
	f, _ := working(t)
	missed := planner.Target{Name: "t", Actual: 250_000, Limits: []string{planner.LimitJobs}}
	got := targetDates([]preview.TargetDate{{Target: missed, Step: true, MinBefore: 100_000}}, f.View().Policy)[0]
	expect.Equal(t, "step", []any{got.Step, got.MinBeforePpm}, []any{true, int64(100_000)})
	wantParts(t, got.Text, " Only "+share(250_000)+" is possible now. ")
}
