package change

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

func TestOnlyACapAboveEstimatedMachinesNamesTheMargin(t *testing.T) {
	v := hostingView(t, "full", "{kind: Site, name: south, zone: UTC, power: {cap: 1MW}}")
	offline := v.Devices.At("own/0")
	offline.Use.Kind = workload.Offline
	v.Devices.Put(offline.ID, offline)
	for document, machines := range map[string]string{
		"kind: Override, scope: {site: north}, power: {to: 9kW}, reason: grid": "3 machines",
		"kind: Override, scope: {site: south}, power: {to: 9kW}, reason: grid": "",
		"kind: Override, scope: {site: north}, use: park, reason: grid":        "",
		"kind: Calendar, site: north, reduce: {to: 9kW}":                       "3 machines",
		"kind: Calendar, site: south, reduce: {to: 9kW}":                       "",
		"kind: Calendar, site: north, floor: {power: 1kW}":                     "",
	} {
		got := strings.Join(notesAbout(t, v, "{name: call, "+document+"}", "is estimated"), "\n")
		if (got == "") != (machines == "") || (got != "" && !strings.Contains(got, "the power draw of "+machines)) {
			t.Errorf("%s: got %q, want a margin for %q", document, got, machines)
		}
	}
}
