package reconcile

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhenAReplicaMustBeginToStop(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		heard, deadline time.Duration
		market          workload.Instant
		want            time.Duration
	}{
		"a new agent keeps the deadline": {-1, 110 * s, 500_000, 110 * s},
		"or shortens it":                 {-1, day, 500_000, 100*s + CurfewTimeout},
		"after the leader's last word":   {0, day, 500_000, CurfewTimeout},
		"120 s ahead, less the drift":    {0, day, 380_000, 219 * s},
		"an unknown clock":               {90 * s, day, 0, 90*s + CurfewTimeout},
	} {
		state := State{Plan: plan(5), Heard: c.heard}
		state.Plan.Curfews = []workload.Curfew{{Job: 7, Window: workload.Window{From: 500_000, Until: never}}}
		run := Run{Train: replica().Train, Deadline: c.deadline}
		expect.Equal(t, name, state.replicaCurfew(run, Now{Boot: 100 * s, Market: c.market}), c.want)
	}
}

func TestACurfewCutsALeaseAndPreventsALateStart(t *testing.T) {
	p := plan(6, replica())
	p.Curfews = []workload.Curfew{{Job: 7, Window: workload.Window{Until: never}}}
	st, _ := runningUnder(t, replica())
	st.then("persist\nextend j7-a1-s1 until 1h0m30s epoch 5 exactly", st.plan(p))
	begin(t).then("persist", PlanReceived{Plan: p, Heard: clock().Boot - CurfewTimeout})
}
