package api

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/scheduler/report/nextstep"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAJobOffersWhatItsStatePermits(t *testing.T) {
	n := newNeighbours(t)
	n.apply("{kind: Cluster, name: default, bindings: required, tenantLimits: enforced}")
	_, answer := n.ask("bob", "POST", "/api/v1/jobs", "{kind: Job, name: steered, gang: {gpus: 1}, run: {command: [x]}}")
	var job struct{ ID string }
	if err := json.Unmarshal([]byte(answer), &job); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ who, verb, want string }{
		{"bob", "hold", "rebid-job resize-job release-job cancel-job"},
		{"bob", "release", "rebid-job resize-job hold-job cancel-job"},
		{"ada", "hold", "rebid-job resize-job cancel-job"},
		{"ada", "release", "rebid-job resize-job hold-job cancel-job"},
		{"bob", "cancel", "requeue-job"},
	} {
		n.ask(c.who, "POST", "/api/v1/jobs/"+job.ID+"/"+c.verb, "")
		_, answer := n.ask("bob", "GET", "/api/v1/explain/jobs/"+job.ID, "")
		var x struct {
			Actions []struct {
				Action  string
				Allowed bool
			}
		}
		if err := json.Unmarshal([]byte(answer), &x); err != nil {
			t.Fatal(err)
		}
		var allowed []string
		for _, a := range x.Actions {
			if a.Allowed {
				allowed = append(allowed, a.Action)
			}
		}
		if got := strings.Join(allowed, " "); got != c.want {
			t.Errorf("after %s by %s: got %q, want %q", c.verb, c.who, got, c.want)
		}
	}
}

func TestAMemberLearnsTheTotalAndTheCostOfMoreTime(t *testing.T) {
	n := newNeighbours(t)
	const job = "{kind: Job, name: timed, gang: {gpus: 2}, run: {command: [x]}, value: {bid: 0.5 USD/GPU-h}, limits: {time: 1h}"
	type terms struct {
		Pays  int64 `json:"pays_micro_per_hour"`
		Limit int64 `json:"time_limit_ms"`
		Jobs  int64 `json:"array_jobs"`
	}
	ask := func(into any, method, path, body string) string {
		_, answer := n.ask("bob", method, "/api/v1/"+path, body)
		expect.NoError(t, json.Unmarshal([]byte(answer), into))
		return answer
	}
	var first struct{ ID string }
	ask(&first, "POST", "jobs", job+"}")
	for more, jobs := range map[string]int64{"": 0, ", array: {indices: 1-30}": 30, ", after: [{job: '" + first.ID + "'}]": 0} {
		var got terms
		answer := ask(&got, "POST", "jobs?dry_run=true&expected=true", job+more+"}")
		expect.Equal(t, "terms in "+answer, got, terms{1e6, 3600e3, jobs})
	}
	n.ask("bob", "POST", "/api/v1/jobs/"+first.ID+"/hold", "")
	var got terms
	answer := ask(&got, "GET", "explain/jobs/"+first.ID, "")
	expect.Equal(t, "terms of a held job", got, terms{1e6, 3600e3, 0})
	expect.Equal(t, "offers an extension", strings.Contains(answer, "extend-job"), true)
}

func TestAWaitForHeldGPUsOrForMemoryHasItsOwnSteps(t *testing.T) {
	for _, tc := range []struct {
		why  workload.Reason
		want []string
	}{
		{workload.Why(workload.CodeReserved, workload.FigShortJobs.Of(2*time.Hour)), []string{"sluice job update 1 --time 2h"}},
		{workload.Why(workload.CodeNodeResources), []string{"sluice node list -o wide", ""}},
	} {
		var got []string
		for _, step := range startSteps(state.New(), state.Job{ID: 1}, explain.JobExplanation{Reasons: []workload.Reason{tc.why}}) {
			got = append(got, step.Command)
		}
		expect.Equal(t, string(tc.why.Code), got, tc.want)
	}
	waiting := state.Attempt{Phase: workload.Reserved, AwaitsResources: true, Devices: []workload.DeviceID{"n/0"}}
	wantParts(t, activeVerdict(waiting, 0), "has freed its memory and CPUs")
}

func TestAMachineGetsTheStepsThatItsAccountsNeed(t *testing.T) {
	acme := &state.Hosting{Owner: "acme"}
	for want, d := range map[string]state.Device{
		"":                                      {Hosting: acme, Payees: &state.Payees{Checked: true}},
		nextstep.Allow("acme").Command:          {Hosting: acme, Payees: &state.Payees{}},
		nextstep.AdoptDevices.On("n/0").Command: {Payees: &state.Payees{Protected: true, Wanted: true}},
	} {
		d.ID = "n/0"
		got := ""
		for _, step := range deviceSteps(state.New(), d, 0) {
			got += step.Command
		}
		expect.Equal(t, "steps", got, want)
		g := &sluicev1.Gpu{}
		addPools(g, &d)
		expect.Equal(t, "its accounts are unchecked", g.GetAccountsUnchecked(), want == nextstep.Allow("acme").Command)
	}
}
