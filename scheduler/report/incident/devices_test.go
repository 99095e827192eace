package incident

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOtherProcessesAreAFaultOnlyWhereSluiceDoesNotYield(t *testing.T) {
	for kind, want := range map[workload.DeviceKind][]string{
		workload.GPU: {"It is used by others, which is no fault: python",
			"nothing: Sluice uses it again when that work has ended; to work beside an idle program, add it to SLUICE_IGNORE_PROGRAMS on the node"},
		workload.ASIC: {"Processes that are not Sluice's use it: python", "end them on n1, or leave the device to them"},
	} {
		f := world(t)
		edit(f, func(d *state.Device) {
			d.Kind = kind
			d.Foreign = "python"
		}, 0)
		i := onlyIncident(t, f)
		expect.Equal(t, string(kind), []string{i.Text, i.Next}, want)
	}
}

func TestARefusedSleepQuotesTheMachinesReply(t *testing.T) {
	f := world(t)
	f.Seen = func(d state.Device) string { return map[workload.DeviceID]string{"n1/0": "still works"}[d.ID] }
	edit(f, parked, 0)
	edit(f, func(d *state.Device) { d.Defies.Cause = workload.SleepRefused }, 0)
	reports(f, workload.NewCondition(workload.FaultOrderFailed, "unknown command"))
	i := onlyIncident(t, f)
	text := "It is ordered to be parked and still works: " + workload.SleepRefused.Text() + "; unknown command"
	expect.Equal(t, "the text, and the cost of its energy", []any{i.Text, i.Cost}, []any{text, workload.Rate(10)})
}

func TestADeviceHasItsStartTimeToFollowAnOrder(t *testing.T) {
	for _, cause := range []workload.DefianceCause{"", workload.StillAwake} {
		for since, want := range map[workload.Instant]int{now - warmUp + 1: 0, now - warmUp: 1} {
			f := world(t)
			f.Seen = func(d state.Device) string { return map[workload.DeviceID]string{"n1/0": "still works"}[d.ID] }
			edit(f, func(d *state.Device) {
				parked(d)
				d.Defies.Cause = cause
				d.Since = since
			}, 0)
			expect.Equal(t, fmt.Sprintf("incidents for %q after %d ms", cause, now-since), len(keysOf(f)), want)
		}
	}
}

func TestAMachineThatRefusesOrdersHasItsOwnIncident(t *testing.T) {
	f := world(t)
	edit(f, func(d *state.Device) {
		d.Use = workload.Use{Kind: workload.Draining}
		d.Failed = &state.Failure{Kind: state.EventExited, Quit: workload.Quit{Refused: workload.OrderRefused}}
		d.Failures = 4
	}, 0)
	expect.Equal(t, "the kind", onlyIncident(t, f).Kind, RefusesOrders)
}
