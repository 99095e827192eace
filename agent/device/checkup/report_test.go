package checkup

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAFailureAnywhereFailsTheReport(t *testing.T) {
	failure, warning := []Result{{Status: Failed}}, []Result{{Status: Warning}}
	for name, c := range map[string]struct {
		driver  workload.DriverState
		image   []Result
		devices []Device
		want    bool
	}{
		"only warnings":  {workload.DriverOK, warning, []Device{{Results: warning, InImage: warning}}, false},
		"the driver":     {workload.DriverPartial, nil, []Device{{}}, true},
		"no device":      {workload.DriverOK, nil, nil, true},
		"the image":      {workload.DriverOK, failure, []Device{{}}, true},
		"on the node":    {workload.DriverOK, nil, []Device{{Results: failure}, {}}, true},
		"in a container": {workload.DriverOK, nil, []Device{{}, {InImage: failure}}, true},
	} {
		r := Report{Image: c.image, Devices: c.devices}
		r.Driver.State = c.driver
		expect.Equal(t, name, r.Failed(), c.want)
	}
}
