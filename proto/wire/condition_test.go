package wire

import (
	"testing"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func TestConditionsOfNewAndOlderServers(t *testing.T) {
	for text, want := range map[string]workload.Condition{
		"":                          {},
		"ok":                        {State: workload.ConditionOK},
		"ok, but Site/a is invalid": {State: workload.ConditionWarning, Text: "Site/a is invalid"},
		"no answer":                 {State: workload.ConditionFailing, Text: "no answer"},
		"no answer; next: start it": {State: workload.ConditionFailing, Text: "no answer", Next: "start it"},
		"followed by the leader":    {State: workload.ConditionUnknown, Text: "followed by the leader"},
	} {
		if got := want.String(); got != text {
			t.Errorf("text of %#v: got %q, want %q", want, got, text)
		}
		if got := ConditionFromProto(nil, text); got != want {
			t.Errorf("older server says %q: got %#v, want %#v", text, got, want)
		}
		if m := ConditionToProto(want); m != nil && ConditionFromProto(m, "reworded") != want {
			t.Errorf("reworded text: got %#v, want %#v", ConditionFromProto(m, "reworded"), want)
		}
	}
}

func TestTheFieldOfAnErrorTravels(t *testing.T) {
	for name, c := range map[string]struct {
		err           error
		field, detail string
	}{
		"typed":        {workload.FieldErrorf(workload.Conflict, "gang", "job %d runs", 7), "gang", "job 7 runs"},
		"reworded":     {&workload.Error{Text: "job 7 keeps its gang", Field: "gang", Detail: "job 7 runs"}, "gang", "job 7 runs"},
		"older server": {workload.Errorf(workload.Conflict, "gang: job 7 runs"), "gang", "job 7 runs"},
		"no field":     {workload.Errorf(workload.Conflict, "job 7: it runs"), "", ""},
	} {
		if field, detail := RemoteFieldOf(FromStatus(ToStatus(c.err))); field != c.field || detail != c.detail {
			t.Errorf("%s: got %q and %q, want %q and %q", name, field, detail, c.field, c.detail)
		}
	}
}

func TestResponsesOfNewAndOlderServers(t *testing.T) {
	for name, m := range map[string]*pb.SubmitJobResponse{"typed": {WholeGpu: true}, "older server": {Warnings: []string{"gang.part: no part fits"}}} {
		if !GetsWholeGPU(m) {
			t.Errorf("%s: got a part of a GPU, want a whole one", name)
		}
	}
	for name, m := range map[string]*pb.PlannedTurn{"typed": {Verdict: "pays best", Why: "pays best (net 3)"}, "older server": {Why: "pays best: net 3"}} {
		if got, want := VerdictOf(m), "pays best"; got != want {
			t.Errorf("%s: got the verdict %q, want %q", name, got, want)
		}
	}
}
