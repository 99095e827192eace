package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func rampedSite(hallRamp string) string {
	return `{kind: Site, name: north, zone: UTC,
	  power: {ramp: 5kW/min, halls: [{name: h, ramp: ` + hallRamp + `}, {name: other, ramp: 1kW/min}]}}`
}

func TestAGangWaitsForTheSlowestRampThatCoversIt(t *testing.T) {
	for hallRamp, want := range map[string]int64{"2kW/min": 2000, "9kW/min": 5000} {
		c := founded(t, rampedSite(hallRamp))
		c.s.putRampQueue("south", RampQueue{})
		c.describe("a/0", func(d *Device) { d.Seat.Hall = "h" })
		job := c.submit("j", 1)
		c.start(job, "a/0")
		c.freed("a/0", "a/0")
		got, _ := c.job(job).Reason.Value(workload.FigAllowsEachMinute)
		expect.Equal(t, "watts a minute", got, want)
		expect.Equal(t, "queues", c.s.Lines, map[workload.SiteName]RampQueue{
			"north": {Waiting: []workload.AttemptID{{Job: job, Attempt: 1}}, Since: c.at}, "south": {},
		})
		c.ignores("another attempt's turn", Command{Turns: &RampStarts{Site: "north", Start: []workload.AttemptID{{Job: job, Attempt: 2}}}})
		c.report(c.event(EventStarted, "a/0", c.rank(job))) // A replay's nodes know no ramp.
		c.expect(job, workload.Active, workload.Running)
	}
}

func TestNoGangWaitsForARampBeforeVersion11(t *testing.T) {
	c := upgraded(t, Version10, rampedSite("2kW/min"))
	job := c.submit("j", 1)
	c.start(job, "a/0")
	c.freed("a/0")
	c.expect(job, workload.Active, workload.Starting)
}

func TestARampsPauseReachesOnlyItsSitesWaitingMiners(t *testing.T) {
	c := founded(t)
	far := registration("d", 1)
	far.Site = "south"
	c.do(Command{Node: far})
	c.s.putRampQueue("north", RampQueue{})
	c.startMiner("a/0")
	c.do(Command{Plan: &Plan{Moves: []Move{c.mine("b/0"), c.mine("d/0")}}})
	c.replans(Command{Turns: &RampStarts{Site: "north", Rest: c.at}}, "b")
}
