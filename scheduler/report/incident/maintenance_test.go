package incident

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestUpkeep(t *testing.T) {
	node := func(f Facts, change func(*state.Node)) {
		n := f.View.Nodes.At("n1")
		change(&n)
		f.View.Nodes.Put("n1", n)
	}
	rebooting := func(since workload.Instant) func(Facts) {
		return func(f Facts) {
			edit(f, parked)
			node(f, func(n *state.Node) {
				n.Silent, n.Drain = true, &state.Drain{DrainTerms: state.DrainTerms{Reboot: true}, Step: workload.StepRebooting, Since: since}
			})
		}
	}
	for name, tt := range map[string]struct {
		change func(Facts)
		want   string
	}{
		"a reboot":      {rebooting(now - 60_000), ""},
		"a long reboot": {rebooting(now - hour), "maintenance/n1 MAINTENANCE_OVERDUE 2500"},
		"a failed update": {func(f Facts) {
			node(f, func(n *state.Node) { n.Drain = &state.Drain{Step: workload.StepFailed} })
		}, "maintenance/n1 MAINTENANCE_FAILED 2500"},
		"a mismatch is one incident": {func(f Facts) {
			edit(f, func(d *state.Device) {
				parked(d)
				d.Driver, d.Health, d.Code = "nvml", workload.Failing, workload.FaultDriver
			})
			node(f, func(n *state.Node) {
				n.Drivers = []workload.DriverStatus{{Driver: "nvml", State: workload.DriverMismatch}}
			})
		}, "driver/n1/nvml DRIVER_MISMATCH 2500"},
		"the slowest GPU wastes what its gang pays": {func(f Facts) {
			edit(f, func(d *state.Device) { d.Use = workload.Use{Kind: workload.Training, Job: 7} }, 0, 1, 2, 3)
			edit(f, func(d *state.Device) { d.Health, d.Code, d.Pace = workload.Degraded, workload.FaultPowerBrake, 250_000 }, 3)
			edit(f, func(d *state.Device) { d.Health, d.Code, d.Pace = workload.Degraded, workload.FaultThermal, 800_000 }, 0)
			f.View.Jobs.Put(7, state.Job{ID: 7, Attempts: []state.Attempt{{Devices: f.View.Nodes.At("n1").Devices[:4]}}})
		}, "degraded/n1/power-brake UNHEALTHY 6000, degraded/n1/thermal UNHEALTHY 0"},
		"jobs of several owners fail": {func(f Facts) {
			for id := range workload.JobID(3) {
				f.View.Jobs.Put(id+1, state.Job{ID: id + 1, Actor: fmt.Sprint(id)})
				node(f, func(n *state.Node) { n.Strikes = append(n.Strikes, state.Strike{Job: id + 1, At: now}) })
			}
		}, "fails-jobs/n1 NODE_FAULT -1"},
	} {
		t.Run(name, func(t *testing.T) {
			f := world(t)
			money := f.Money
			f.Money = func(id workload.DeviceID) (revenue, energy workload.Rate) {
				if f.View.Devices.At(id).Use.Kind == workload.Training {
					return 2000, 100
				}
				return money(id)
			}
			tt.change(f)
			var got []string
			for _, i := range List(withSuspects(f)) {
				got = append(got, fmt.Sprintf("%s %s %d", i.Key, i.Code, i.Cost))
			}
			if text := strings.Join(got, ", "); text != tt.want {
				t.Errorf("%s\nwant %s", text, tt.want)
			}
		})
	}
}

func TestADrainedNodeThatIsOffAlertsNobody(t *testing.T) {
	const (
		minute     = workload.Instant(60_000)
		drainOrder = 10
	)
	type change func(Facts, *state.Node)
	device := func(set func(*state.Device)) change { return func(f Facts, _ *state.Node) { edit(f, set, 0) } }
	asic := func(set func(*state.Device)) change {
		return device(func(d *state.Device) {
			d.Kind = workload.ASIC
			d.Seat.Address = "10.0.0.1"
			d.Intended = state.IntentPlain
			set(d)
		})
	}
	step := func(step workload.ServiceStep, ago workload.Instant) change {
		return func(_ Facts, n *state.Node) {
			n.Drain.Reboot = true
			n.Drain.Step = step
			n.Drain.Since = now - ago
		}
	}
	offlineFor := func(span workload.Instant) change {
		return func(f Facts, _ *state.Node) { edit(f, func(d *state.Device) { d.Since = now - span }) }
	}
	jobLost := func(epoch workload.Epoch) change {
		return device(func(d *state.Device) {
			d.AssignedAt = d.Since + minute
			d.Epoch = epoch
		})
	}
	fenced := func(_ Facts, n *state.Node) { n.Fenced = n.Boot }
	resumed := func(_ Facts, n *state.Node) { n.Drain = nil }
	sleeps := asic(func(*state.Device) {})
	hashes := asic(func(d *state.Device) { d.Assigned.Kind = workload.Mining })
	watched := asic(func(d *state.Device) { d.Intended = state.IntentWatched })
	for name, tt := range map[string]struct {
		changes []change
		want    string
	}{
		"drained":                          {nil, ""},
		"resumed":                          {[]change{resumed}, "not-heard/n1"},
		"waiting for its turn":             {[]change{step(workload.StepWaiting, minute)}, "not-heard/n1"},
		"a job still runs":                 {[]change{device(func(d *state.Device) { d.Assigned.Kind = workload.Training })}, "not-heard/n1"},
		"a miner has not stopped":          {[]change{device(func(d *state.Device) { d.Busy = true })}, "not-heard/n1"},
		"a job was lost during the drain":  {[]change{jobLost(drainOrder + 1)}, "not-heard/n1"},
		"drained after a job was lost":     {[]change{jobLost(drainOrder - 1)}, ""},
		"fenced":                           {[]change{jobLost(drainOrder + 1), fenced}, ""},
		"fenced and resumed":               {[]change{fenced, resumed}, "fenced/n1"},
		"an ASIC sleeps":                   {[]change{sleeps}, ""},
		"an ASIC hashes":                   {[]change{hashes}, "not-heard/n1"},
		"an ASIC has not fallen asleep":    {[]change{asic(func(d *state.Device) { d.Busy = true })}, "not-heard/n1"},
		"an ASIC refuses to sleep":         {[]change{asic(func(d *state.Device) { d.Defies.Cause = workload.SleepRefused })}, "not-heard/n1"},
		"an ASIC is only watched":          {[]change{watched}, "not-heard/n1"},
		"a watched ASIC sleeps":            {[]change{watched, device(func(d *state.Device) { d.Code = workload.FaultAsleep })}, ""},
		"fenced with an ASIC that worked":  {[]change{sleeps, fenced}, "fenced/n1"},
		"rebooting":                        {[]change{step(workload.StepRebooting, minute)}, ""},
		"rebooting while an ASIC hashes":   {[]change{step(workload.StepRebooting, minute), hashes}, ""},
		"rebooting for too long":           {[]change{step(workload.StepRebooting, hour)}, "maintenance/n1"},
		"just gone before its reboot":      {[]change{step(workload.StepDraining, hour), offlineFor(minute)}, ""},
		"just told to reboot":              {[]change{step(workload.StepDraining, minute)}, ""},
		"long gone before its reboot":      {[]change{step(workload.StepDraining, hour)}, "maintenance/n1"},
		"after a failed maintenance":       {[]change{step(workload.StepFailed, minute)}, "maintenance/n1"},
		"failed, and an ASIC still hashes": {[]change{step(workload.StepFailed, minute), hashes}, "maintenance/n1 not-heard/n1"},
	} {
		t.Run(name, func(t *testing.T) {
			f := world(t)
			edit(f, func(d *state.Device) { // The devices have been so for an hour.
				d.Assigned = workload.Use{Kind: workload.Parked}
				d.Use = workload.Use{Kind: workload.Unknown}
			})
			n := f.View.Nodes.At("n1")
			n.Silent = true
			n.Boot = "boot"
			n.Drain = &state.Drain{Order: drainOrder, Step: workload.StepDraining, Since: now - 2*hour}
			for _, apply := range tt.changes {
				apply(f, &n)
			}
			f.View.Nodes.Put("n1", n)
			var keys []string
			for _, i := range List(withSuspects(f)) {
				keys = append(keys, i.Key)
			}
			slices.Sort(keys)
			if got := strings.Join(keys, " "); got != tt.want {
				t.Errorf("got the incidents %q, want %q", got, tt.want)
			}
		})
	}
}

func TestANodeThatStaysOffInsteadOfRebootingIsOverdue(t *testing.T) {
	f := world(t)
	edit(f, parked)
	goOffline(f, now-2*hour)
	n := f.View.Nodes.At("n1")
	n.Drain = &state.Drain{DrainTerms: state.DrainTerms{Reboot: true}, Step: workload.StepDraining, Since: now.Add(-rebootTimeout)}
	f.View.Nodes.Put(n.ID, n)
	expect.Equal(t, "incidents at the timeout", keysOf(f), nil)
	n.Drain.Since--
	i := onlyIncident(t, f)
	expect.Equal(t, "after it", []string{i.Code, i.Text, i.Next}, []string{"MAINTENANCE_OVERDUE",
		"Node n1 has been offline for more than " + workload.FormatSpan(rebootTimeout) + ", and has not begun its update or reboot",
		"boot it, or drain it again without --update and --reboot to leave it off"})
}

func TestAVacatedNodeMayBeOffOrLackItsDriverButNotHaveABrokenGPU(t *testing.T) {
	f := world(t)
	f.View.Schema = state.SchemaVersion
	f.View.Nodes.Put("empty", state.Node{ID: "empty", Drivers: []workload.DriverStatus{{Driver: workload.CheckVacated}}})
	for _, tc := range []struct {
		incident Incident
		want     bool
	}{
		{Incident{Node: "empty", Kind: NotHeard}, true},
		{Incident{Node: "empty", Kind: Driver}, true},
		{Incident{Node: "empty", Kind: Failing, Key: key(Failing, "empty", workload.FaultDriver)}, true},
		{Incident{Node: "empty", Kind: Failing, Key: key(Failing, "empty", workload.FaultLost)}, false},
		{Incident{Node: "n1", Kind: Driver}, false},
	} {
		expect.Equal(t, fmt.Sprint(tc.incident.Node, " ", tc.incident.Kind, " ", tc.incident.Key), newList(f).expected(tc.incident), tc.want)
	}
}
