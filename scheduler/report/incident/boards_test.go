package incident

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAMissingASICIsAdvisedANewBoard(t *testing.T) {
	for driver, want := range map[string]bool{workload.DriverNetMiner: true, "nvml": false} {
		d := state.Device{Device: workload.Device{ID: "rig/3", Driver: driver}, Use: workload.Use{Kind: workload.Offline}}
		l := list{Facts: Facts{View: state.New(), Now: workload.HourMillis}}
		f, _ := l.missing(&d)
		expect.Equal(t, driver+": "+f.next, strings.Contains(f.next, "sluice device replace-board rig/3"), want)
	}
}
