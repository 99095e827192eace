package display

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOfAbsentDriversOnlyContainersComeWithAdvice(t *testing.T) {
	for want, c := range map[string][2]string{
		"containers absent: why; do this":        {workload.CheckContainers, "absent"},
		"nvml absent, 0 devices: why":            {"nvml", "absent"},
		"nvml mismatch, 0 devices: why; do this": {"nvml", "mismatch"},
	} {
		expect.Equal(t, "the driver", Driver(c[0], c[1], 0, "why", "do this"), want)
	}
}
