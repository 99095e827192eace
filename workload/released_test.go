package workload

import (
	"slices"
	"testing"
)

func TestTypedFieldsNeedNoWording(t *testing.T) {
	for name, f := range map[string]Figure{"typed": {Name: "machine", Text: "n1", Role: RoleNode}, "released": FigNode.Of("n1")} {
		if got := Why(CodeExit, FigExitCode.Of(1), f).Node(); got != "n1" {
			t.Errorf("%s figure: got node %q, want n1", name, got)
		}
	}
	for name, d := range map[string]Device{"typed": {Partitioned: true, Note: "split"}, "released": {Note: "cut into 3 MIG instances"}} {
		if !d.HasInstances() {
			t.Errorf("%s device: got no instances, want some", name)
		}
	}
	want := Isolation{OwnAccounts: true, PIDNamespace: true}
	for name, s := range map[string]DriverStatus{
		"typed":    {Isolation: want, Text: "lacks tenant network"},
		"released": {Text: "own accounts, pid namespace; not: mount namespace, tenant network"},
	} {
		if got := s.Isolates(); got != want {
			t.Errorf("%s driver: got %+v, want %+v", name, got, want)
		}
	}
}

func TestAReleasedFaultGetsTodaysCodeAndEffect(t *testing.T) {
	for _, c := range []struct {
		device Device
		want   Conditions
	}{
		{Device{}, nil},
		{Device{Health: Degraded}, Conditions{{Code: FaultErrors, Health: Degraded}}},
		{Device{Health: OnProbation, Code: FaultHot}, Conditions{{Code: FaultOverheated, Health: OnProbation}}},
		{Device{Health: InQuarantine, Code: FaultLow}, Conditions{{Code: FaultLow, Health: InQuarantine}}},
		{Device{Health: OnProbation, Code: FaultLost}, Conditions{{Code: FaultLost, Health: OnProbation}}},
		{Device{Health: Failing, Code: FaultMIG}, Conditions{{Code: FaultMIG, Health: Failing}}},
		{Device{Health: InQuarantine, Code: FaultMIG, Partitioned: true}, Conditions{{Code: FaultMIG, Health: InQuarantine}}},
		{Device{Health: Failing, Code: FaultLost, Partitioned: true}, Conditions{{Code: FaultLost, Health: Failing}}},
		{Device{Health: Healthy, Code: FaultLow}, Conditions{{Code: FaultLow, Health: Degraded}}},
		{Device{Code: FaultLost}, Conditions{{Code: FaultLost, Health: Failing}}},
	} {
		if got := c.device.OpenConditions(); !slices.Equal(got, c.want) {
			t.Errorf("%q with the code %q: got %+v, want %+v", c.device.Health, c.device.Code, got, c.want)
		}
	}
}
