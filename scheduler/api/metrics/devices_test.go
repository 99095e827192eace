package metrics

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestLabelsEscapeWhatPeopleWrote(t *testing.T) {
	for text, want := range map[string]string{"a\"b\\c\nd": `hall="a\"b\\c\nd",`, "зал\xff1": `hall="зал?1",`, "": ""} {
		if got := string(appendLabel(nil, "hall", text)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestOnlyADeviceWithAFaultHasTheFaultSeriesAndItsXid(t *testing.T) {
	fault := deviceMetrics[slices.IndexFunc(deviceMetrics, func(s deviceSeries) bool { return s.name == "sluice_device_fault" })]
	d := &sampledDevice{Device: &state.Device{}}
	d.Health = workload.Healthy
	report := func() string {
		_, faulty := fault.value(d)
		xid, known := lastXid(d)
		return fmt.Sprint(faulty, xid, known)
	}
	expect.Equal(t, "a fault, the Xid, and whether that is known", report(), "false 0 false")
	d.AddConditions(workload.DeviceCondition{Code: workload.FaultXid + "-79", Health: workload.InQuarantine})
	expect.Equal(t, "those in quarantine", report(), "true 79 true")
}
