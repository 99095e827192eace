package incident

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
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
