package doctor

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func TestDoctorWarnsOfAnOrderThatMatchesNoDevice(t *testing.T) {
	for device, want := range map[string]int{"n01/0": 0, "n1/0": 1} {
		c := Checkup{&sluicev1.Checkup{}}
		order := &sluicev1.Policy{Kind: "Override", Name: "fan", Yaml: "{kind: Override, name: fan, scope: {device: " + device + "}, use: park, reason: r}"}
		c.checkOrders([]*sluicev1.Policy{order}, []*sluicev1.Gpu{{Id: "n01/0", Node: "n01"}}, 0)
		if len(c.Findings) != want {
			t.Errorf("an order for %s: got %v, want %d warnings", device, c.Findings, want)
		}
	}
}
