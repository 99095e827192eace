package incident

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// hall has racks of five machines, of which the first few are silent.
func hall(t *testing.T, machines, silent int) Facts {
	f := world(t)
	n, like := f.View.Nodes.At("n1"), f.View.Devices.At("n1/0")
	n.Devices = nil
	for slot := range machines {
		d := like
		d.ID, d.Rack, d.Work.Watts = workload.NewDeviceID("n1", slot), workload.RackName(fmt.Sprint("r", slot/5)), 3000
		d.Seat = workload.Seat{Address: fmt.Sprint("192.0.2.", slot), Rack: d.Rack}
		if slot < silent {
			d.Defies.Cause = workload.NoAnswer
		}
		n.Devices = append(n.Devices, d.ID)
		f.View.Devices.Put(d.ID, d)
	}
	f.View.Nodes.Put("n1", n)
	f.Seen = func(d state.Device) string { return string(d.Defies.Cause) }
	return f
}

func TestRacksStayApart(t *testing.T) {
	var got []string
	found := List(withSuspects(hall(t, 100, 6)))
	for _, i := range found {
		got = append(got, i.Key, i.What, i.Next)
		expect.Equal(t, "the key without a rack selects "+i.Key, Selects("does-not-obey/n1/no-answer", i.Key), true)
	}
	expect.Equal(t, "incidents", got, []string{
		"does-not-obey/n1/no-answer:h/r0", "rack r0: n1/0-4", "check the rack's breaker and its network switch",
		"does-not-obey/n1/no-answer:h/r1", "rack r1: n1/5", "check its network and power"})
	expect.Equal(t, "text", found[1].Text,
		"Rack r1 in h, 1 of 5 machines. It is offline, and may hash on; at 192.0.2.5; the site's draw still counts 3000 W")
}

func TestAnUpgradedClusterKeepsItsKeys(t *testing.T) {
	f := hall(t, 100, 6)
	f.View.Schema = state.Version14
	expect.Equal(t, "key", List(withSuspects(f))[0].Key, "does-not-obey/n1/no-answer")
}

func TestSeverityFollowsTheLoss(t *testing.T) {
	banned := hall(t, 100, 1)
	edit(banned, func(d *state.Device) { parked(d); d.Reason.Code = workload.CodeBan }, 0)
	for name, c := range map[string]struct {
		facts Facts
		want  string
	}{
		"one of two":         {hall(t, 2, 1), SeverityWarning},
		"one rack of twenty": {hall(t, 100, 5), SeverityWarning},
		"four racks":         {hall(t, 100, 20), SeverityCritical},
		"one in a ban":       {banned, SeverityCritical},
	} {
		expect.Equal(t, name, List(withSuspects(c.facts))[0].Severity(), c.want)
	}
}

func TestAFailingDeviceJoinsTheIncidentOfItsAvoidedMiner(t *testing.T) {
	f := world(t)
	edit(f, func(d *state.Device) {
		d.Use = workload.Use{Kind: workload.Draining}
		d.Failed = &state.Failure{Kind: state.EventExited, Quit: workload.Quit{Miner: "toy"}}
		d.Failures = 4
	}, 0, 1)
	edit(f, func(d *state.Device) {
		parked(d)
		d.Avoids = []market.Avoid{{Miner: "toy", Cause: market.MinerCrashes}}
	}, 1)
	i := onlyIncident(t, f)
	expect.Equal(t, "devices, the loss of the first, and the advice", []any{i.What, i.Shares["n1/0"].Loss, i.Next},
		[]any{"n1/0-1", workload.Rate(500), "compare its output with its arguments; Sluice tries again as soon as you change the Miner"})
}

func TestMachinesWithDifferentMessagesAreLocatedWithTheirOwn(t *testing.T) {
	f := world(t)
	for slot := range 2 {
		edit(f, func(d *state.Device) {
			d.Seat.Address = fmt.Sprint("asic", slot, ".example")
			d.SetCondition(workload.FaultBoard, fmt.Sprint("board ", slot))
		}, slot)
	}
	expect.Equal(t, "the text", onlyIncident(t, f).Text, "A hash board is faulty: board 0; at asic0.example, asic1.example (board 1)")
}
