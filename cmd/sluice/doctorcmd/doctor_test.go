package doctorcmd

import (
	"testing"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/doctor"
)

func TestContainmentVerdicts(t *testing.T) {
	for kind, want := range map[string]string{shim.ContainCgroup2: "ok", shim.ContainGroup: "warn"} {
		c := doctor.Checkup{Checkup: &sluicev1.Checkup{}}
		checkContainment(c, kind)
		if len(c.Findings) != 1 {
			t.Fatalf("%s: got %v, want one finding", kind, c.Findings)
		}
		if f := c.Findings[0]; f.Verdict != want || f.Check != "this machine" || (f.Next == "") != (want == "ok") {
			t.Errorf("%s: got %v, want %s for this machine, and a next step with a warning", kind, f, want)
		}
	}
}
