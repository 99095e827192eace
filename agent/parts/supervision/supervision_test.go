package supervision

import (
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestEachChangeOfADevicesConditionsIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	sv := &Manager{Node: &part.Node{Log: slog.New(slog.NewTextHandler(&log, nil))}, logged: map[workload.DeviceID]string{}}
	gone := []string{workload.FaultGone}
	for _, codes := range [][]string{nil, gone, gone, {workload.FaultGone, workload.FaultDrift}, nil} {
		d := workload.Device{ID: "n/0", Health: workload.Healthy}
		for _, code := range codes {
			d.SetCondition(code, "text")
		}
		sv.logHealth(d)
	}
	got := regexp.MustCompile(`conditions=\S+`).FindAllString(log.String(), -1)
	expect.Equal(t, "the lines", got, []string{"conditions=" + workload.FaultGone, "conditions=" + workload.FaultGone + "," + workload.FaultDrift,
		`conditions=""`})
}
