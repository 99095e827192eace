package planner

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// The Site lists no rack, and another hall has a rack of the same name.
func TestAnOrderForARackLeavesTheOtherRacksAlone(t *testing.T) {
	for rule, wantCode := range map[string]workload.Code{"use: park": workload.CodeOverride, "power: {to: 1W}": workload.CodeCap} {
		w := newWorld(t, "\nkind: Site\nname: north\nzone: UTC\ntariff: flat\npower: {halls: [{name: air}, {name: tank}]}\n")
		w.node("n1", "north/air/r1", "g1", 2)
		w.node("n2", "north/air/r2", "g1", 2)
		w.node("n3", "north/tank/r1", "g1", 2)
		w.run()
		w.set("\nkind: Override\nname: pdu\nscope: {site: north, hall: air, rack: r1}\n" + rule + "\nreason: test\n")
		w.run()
		for id, d := range w.s.Devices.All() {
			parked := d.Assigned.Kind == workload.Parked
			if want := d.Node == "n1"; parked != want {
				t.Errorf("%s: %s is parked: got %v, want %v", rule, id, parked, want)
			}
			if parked && d.Reason.Code != wantCode {
				t.Errorf("%s: %s: got the reason %v, want %s", rule, id, d.Reason, wantCode)
			}
		}
	}
}
