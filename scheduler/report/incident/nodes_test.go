package incident

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// goOffline makes n1 silent.
func goOffline(f Facts, since workload.Instant) {
	n := f.View.Nodes.At("n1")
	n.Silent = true
	f.View.Nodes.Put(n.ID, n)
	edit(f, func(d *state.Device) {
		d.Use = workload.Use{Kind: workload.Unknown}
		d.Since = since
	})
}

func TestANodeIsOfflineSinceItsFirstDeviceFellSilent(t *testing.T) {
	f := world(t)
	goOffline(f, now-10)
	edit(f, func(d *state.Device) { d.Since = now - 20 }, 2)
	expect.Equal(t, "since", onlyIncident(t, f).Since, now-20)
}

func TestASilentMinerCostsNothingWhileItsPlanLasts(t *testing.T) {
	for _, tc := range []struct {
		driver string
		intent state.Intent
		silent time.Duration
		still  bool
	}{
		{"", "", nodeplan.PlanLife, false}, {"", "", nodeplan.PlanLife + time.Millisecond, true},
		{workload.DriverNetMiner, "", nodeplan.WeekLife, false}, {workload.DriverNetMiner, "", nodeplan.WeekLife + time.Millisecond, true},
		{workload.DriverNetMiner, state.IntentWatched, 2 * nodeplan.WeekLife, false},
	} {
		f := world(t)
		d := f.View.Devices.At("n1/0")
		d.Driver = tc.driver
		d.Intended = tc.intent
		d.Since = now.Add(-tc.silent)
		expect.Equal(t, fmt.Sprint(tc), newList(f).standsStill(d), tc.still)
	}
}

func TestOnlyAPresentDriverCanBeImpaired(t *testing.T) {
	for driver, want := range map[workload.DriverState]bool{
		"": false, workload.DriverOK: false, workload.DriverAbsent: false, workload.DriverNotBuilt: false, workload.DriverPartial: true,
	} {
		expect.Equal(t, string(driver), IsImpaired(driver), want)
	}
}
