package uptime

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyAConfirmedFaultExplainsAnIdleDevice(t *testing.T) {
	d := &state.Device{Device: workload.Device{ID: "n1/0"}}
	for _, tc := range []struct {
		incident incident.Incident
		explains bool
	}{
		{incident.Incident{Kind: incident.Failing}, true},
		{incident.Incident{Kind: incident.Failing, Unconfirmed: true}, false},
		{incident.Incident{Kind: incident.Hot}, false},
	} {
		tc.incident.Devices = []workload.DeviceID{d.ID}
		tc.incident.Text = "the fault"
		idle, _ := NewCauses(state.New().View(), 0, []incident.Incident{tc.incident}).Explain(d, false, 0)
		expect.Equal(t, fmt.Sprint(tc.incident.Kind, ", unconfirmed: ", tc.incident.Unconfirmed), strings.Contains(idle.Text, "the fault"), tc.explains)
	}
}
