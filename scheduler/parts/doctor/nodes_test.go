package doctor

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// troubledCluster lists nodes and devices that look broken, so that only its incidents can tell whether they are.
type troubledCluster struct {
	crunlessCluster
	incidents []*sluicev1.Incident
	err       error
}

func (troubledCluster) ListNodes(context.Context, *sluicev1.ListNodesRequest) (*sluicev1.ListNodesResponse, error) {
	drivers := []*sluicev1.NodeDriver{{Driver: "nvml", State: "mismatch"}, {Driver: incident.Isolation, State: "failed"}}
	nodes := []*sluicev1.Node{{Id: "a", State: "unknown", Drivers: drivers}, {Id: "b", State: "fenced"}, {Id: "c", State: "ready"}}
	return &sluicev1.ListNodesResponse{Nodes: nodes}, nil
}

func (troubledCluster) ListGpus(context.Context, *sluicev1.ListGpusRequest) (*sluicev1.ListGpusResponse, error) {
	gpus := []*sluicev1.Gpu{{Id: "a/0", Health: "quarantined"}, {Id: "a/1", Failure: &sluicev1.MiningFailure{Code: "CRASH_LOOP", InARow: 7}}}
	return &sluicev1.ListGpusResponse{Gpus: gpus}, nil
}

func (c troubledCluster) ListIncidents(context.Context, *sluicev1.ListIncidentsRequest) (*sluicev1.ListIncidentsResponse, error) {
	return &sluicev1.ListIncidentsResponse{Incidents: c.incidents}, c.err
}

// check returns the findings of the checks that repeat incidents.
func (c troubledCluster) check(t *testing.T) *sluicev1.Checkup {
	checkup := Checkup{&sluicev1.Checkup{}}
	checkup.CheckFleet(t.Context(), c, true)
	checkup.Findings = slices.DeleteFunc(checkup.Findings, func(f *sluicev1.Finding) bool {
		return !slices.Contains([]string{"nodes", "drivers", "devices"}, f.GetCheck())
	})
	return checkup.Checkup
}

func lines(checkup *sluicev1.Checkup) (out []string) {
	for _, f := range checkup.GetFindings() {
		out = append(out, f.GetVerdict()+" "+f.GetCheck()+": "+f.GetText())
	}
	return out
}

func TestDoctorFindsNoFaultWithoutAnIncident(t *testing.T) {
	harmless := &sluicev1.Incident{Kind: string(incident.Foreign), Severity: incident.SeverityInfo}
	expect.Equal(t, "findings", lines(troubledCluster{incidents: []*sluicev1.Incident{harmless}}.check(t)), []string{
		"ok nodes: 1 of 3 answer, and their drivers work; offline after a drain: a, b",
		"ok devices: none of 2 devices has an incident of its own",
	})
}

func TestDoctorRepeatsIncidentsByCause(t *testing.T) {
	checkup := troubledCluster{incidents: []*sluicev1.Incident{
		{Kind: "not-heard", What: "d"},
		{Kind: "not-heard", What: "a"},
		{Kind: "fenced", What: "b"},
		{Kind: "driver", What: "c nvml", Code: "DRIVER_MISMATCH", Text: "It needs a reboot"},
		{Kind: "crash-loop", What: "c/0", Code: "CRASH_LOOP", Text: "unknown flag", Next: "look", Command: "sluice policy get Miner/toy"},
		{Kind: "crash-loop", What: "e/0-1", Code: "CRASH_LOOP", Text: "unknown flag"},
	}}.check(t)
	expect.Equal(t, "findings", lines(checkup), []string{
		"warn nodes: offline: a, d",
		"warn nodes: fenced: b",
		"warn drivers: c nvml: DRIVER_MISMATCH: It needs a reboot",
		"warn devices: c/0, e/0-1: CRASH_LOOP: unknown flag",
	})
	expect.Equal(t, "the last next step", checkup.Findings[len(checkup.Findings)-1].GetNext(), "look: sluice policy get Miner/toy")
}

func TestAnIncidentGivesOneWarningAndNoSecondIncident(t *testing.T) {
	for _, check := range []string{"nodes", "drivers", "devices"} {
		for _, kind := range reportedBy[check] {
			checkup := troubledCluster{incidents: []*sluicev1.Incident{{Kind: string(kind)}}}.check(t)
			if warnings := Faults(checkup, nil); len(warnings) != 1 || warnings[0].GetCheck() != check || warnings[0].GetNext() == "" {
				t.Errorf("%s: got %v, want a warning of the check %s with a next step", kind, warnings, check)
			}
			if faults := Faults(checkup, []incident.Incident{{Kind: kind}}); len(faults) > 0 {
				t.Errorf("%s: got the further faults %v, want none", kind, faults)
			}
		}
	}
}

func TestDoctorShowsOnlyTheFirstCauses(t *testing.T) {
	var cluster troubledCluster
	for n := range maxCauses + 2 {
		cluster.incidents = append(cluster.incidents, &sluicev1.Incident{Kind: "hot", Text: fmt.Sprint(n)})
	}
	got := lines(cluster.check(t))
	expect.Equal(t, "the last finding", got[len(got)-1], "warn devices: not shown: 2 further causes")
}

func TestDoctorClaimsNothingIfIncidentsCannotBeListed(t *testing.T) {
	for _, code := range []codes.Code{codes.Unimplemented, codes.PermissionDenied} {
		checkup := troubledCluster{err: status.Error(code, "no")}.check(t)
		expect.Equal(t, "findings after "+code.String(), lines(checkup), []string{
			"warn nodes: offline, perhaps after a drain: a, b",
			"warn drivers: not checked, because the incidents cannot be listed",
			"warn devices: not checked, because the incidents cannot be listed",
		})
		expect.Equal(t, "faults after "+code.String(), len(Faults(checkup, nil)), 0)
	}
}

func TestWeakIsolationIsOnlyAdvice(t *testing.T) {
	c := Checkup{&sluicev1.Checkup{}}
	c.checkNodes([]*sluicev1.Node{{Id: "a", State: "ready", Drivers: []*sluicev1.NodeDriver{{Driver: incident.Isolation, State: "failed"}}}}, openIncidents{})
	if len(c.Findings) != 1 || c.Findings[0].GetCheck() != "drivers" || !c.Findings[0].GetAdvice() {
		t.Errorf("got %v, want one advice of the check drivers", c.Findings)
	}
}

func TestNodesAreJudgedWithoutIncidentsIfThoseCannotBeListed(t *testing.T) {
	weak := &sluicev1.NodeDriver{Driver: incident.Isolation, State: string(workload.DriverFailed)}
	const notChecked = "warn drivers: not checked, because the incidents cannot be listed"
	for name, c := range map[string]struct {
		node *sluicev1.Node
		err  error
		want []string
	}{
		"a sound node": {&sluicev1.Node{Id: "n1", State: "ready"}, nil, []string{"ok nodes: all 1 answer, and their drivers work"}},
		"without incidents": {&sluicev1.Node{Id: "n1", State: "ready", Drivers: []*sluicev1.NodeDriver{weak}}, io.EOF,
			[]string{"ok nodes: all 1 answer", notChecked, "warn drivers: n1 (isolation failed, 0 devices)"}},
	} {
		checkup := Checkup{&sluicev1.Checkup{}}
		checkup.checkNodes([]*sluicev1.Node{c.node}, openIncidents{err: c.err})
		expect.Equal(t, name, lines(checkup.Checkup), c.want)
	}
}

func TestFurtherCausesAreCountedOnlyBeyondTheLimit(t *testing.T) {
	for _, causes := range []int{maxCauses, maxCauses + 1} {
		var list []*sluicev1.Incident
		for i := range causes {
			list = append(list, &sluicev1.Incident{Text: strconv.Itoa(i)})
		}
		checkup := Checkup{&sluicev1.Checkup{}}
		checkup.warnByCause("nodes", list)
		got := slices.Contains(lines(checkup.Checkup), "warn nodes: not shown: 1 further cause")
		expect.Equal(t, fmt.Sprint("the findings and their count for ", causes), []any{len(checkup.Findings), got}, []any{causes, causes > maxCauses})
	}
}
