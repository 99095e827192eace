package change

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestALevelOfControlForAnUnknownMACGetsANote(t *testing.T) {
	s := state.New()
	machine := workload.Device{ID: "n/0", Seat: workload.Seat{MAC: "02:00:0a:00:03:11"}}
	s.Devices.Put(machine.ID, state.Device{Device: machine, Site: "s"})
	for mac, want := range map[string]bool{"02:00:0A:00:03:11": false, "02:00:0a:00:03:17": true} {
		site := `{kind: Site, name: s, zone: UTC, power: {cap: 1MW}, controlOf: [{macs: ["` + mac + `"], control: watch}]}`
		c, err := Parse(s.View(), "", site, nil)
		if got := strings.Contains(strings.Join(c.Notes, "\n"), "has that MAC"); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want a note: %t", mac, c.Notes, err, want)
		}
	}
}
