package workload

import "testing"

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
