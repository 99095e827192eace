package reconcile

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAClockThatWentBackAcrossABootAllowsNothing(t *testing.T) {
	c := Clock{Boot: "old", Wall: 1000, Real: 1000, Market: 1000, Speed: 1}
	expect.Equal(t, "the same wall time", c.carried(Reading{BootID: "new", Wall: 1000}).Real, 1000)
	expect.Equal(t, "an earlier one", c.carried(Reading{BootID: "new", Wall: 999}).Real, never)
	expect.Equal(t, "before any leader", Clock{Wall: 1000}.now(Reading{BootID: "new", Wall: 5}).Real, 5)
}

func TestAStepOfTheWallClockIsStored(t *testing.T) {
	for step, want := range map[workload.Instant]bool{stepped - 1: false, stepped: true, -stepped: true} {
		c := NewController(node, "b", Memory{Clock: Clock{Boot: "b", Wall: 1e6, Speed: 1}}, nil)
		c.Apply(Tick{}, Reading{BootID: "b", Wall: 1e6 + step})
		expect.Equal(t, fmt.Sprint("after ", int64(step), " ms"), c.Dirty, want)
	}
}

func TestTheHighestSlotsGiveWayToACap(t *testing.T) {
	st := begin(t)
	st.apply(st.plan(plan(5, drawing(mine(10, 5), 100), drawing(mine(2, 5), 100))))
	high, _ := st.s.RunOn("n1/10")
	expect.Equal(t, "over 100 W", st.s.overdraws(100), map[RunID]bool{high.ID: true})
	expect.Equal(t, "grace", st.s.grace(), 5*time.Second)
	st.s.Heard, st.s.Plan.Caps = -1, []workload.Cap{{Window: workload.Window{Until: 1 << 50}, Watts: 300}}
	expect.Equal(t, "100 W more fit", st.s.fitsCap(st.now, 100, 0), true)
	expect.Equal(t, "101 W more fit", st.s.fitsCap(st.now, 101, 0), false)
}

func TestOnlyAParkedMachineWithoutAnOrderToRestStaysAsFound(t *testing.T) {
	as := []workload.Assignment{parked(0, 1), parked(1, 1), mine(2, 1), parked(3, 1)}
	as[0].AsFound, as[1].AsFound, as[1].Rests, as[2].AsFound = true, true, true, true
	expect.Equal(t, "as found", State{Plan: plan(1, as...)}.AsFound(), map[workload.DeviceID]bool{"n1/0": true})
}

func TestOnlyAWordOfThisBootIsCertain(t *testing.T) {
	r := Reading{BootID: "b", Boot: time.Hour, Wall: 9000}
	slow := word(r, r.Boot-time.Minute, 1, 1, 1)
	for name, c := range map[string]Clock{
		"no word":         {Boot: "b", At: time.Hour},
		"another boot":    {Boot: "a", At: time.Hour, Speed: 1},
		"from the future": {Boot: "b", At: 2 * time.Hour, Speed: 1},
	} {
		expect.Equal(t, name+": the surer", c.surer(slow, r), slow)
		_, set := c.follow(r)
		expect.Equal(t, name+": follows the real clock", set, false)
	}
}
