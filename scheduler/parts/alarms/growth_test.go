package alarms

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/workload"
)

func TestADeviceThatJoinsAnIncidentIsReportedOnce(t *testing.T) {
	o := newOffice(t, notify.Warning)
	hot := func(devices ...workload.DeviceID) {
		o.standing = []notify.Notice{{Key: "incident/hot/rig", About: notify.Warning, Title: fmt.Sprint(devices), Devices: devices}}
	}
	hot("a")
	o.pass(10 * time.Second)
	hot("a", "b")
	o.pass(time.Hour, "[a b]")
	hot("a", "b", "c")
	o.pass(time.Minute, "still [a b c]")
	hot("a", "b", "c", "d")
	o.pass(3 * time.Minute)
	o.pass(2*time.Minute, "still [a b c d]")

	hot("a")
	o.pass(time.Hour)
	hot("a", "b")
	o.pass(time.Hour)
	o.elect()
	o.pass(time.Hour)
	hot("a", "b", "e")
	o.pass(time.Hour, "still [a b e]")

	o.standing[0].By = "ann"
	o.pass(time.Hour, "ann [a b e]")
	hot("a", "b", "e", "f")
	o.standing[0].By = "ann"
	o.pass(time.Hour)
}
