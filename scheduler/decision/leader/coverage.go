package leader

import (
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Coverage is what one server knows of the time in which some leader watched the fleet. The state
// cannot infer that, because the log is also quiet while all is well. The zero value is ready.
type Coverage struct {
	until workload.Instant // It uses the market clock.
}

// Observe notes that a leader is at work now. It does not hide a lapse before now.
func (c *Coverage) Observe(v *state.View, now Now) {
	if !c.Lapsed(v, now) {
		c.Resume(now)
	}
}

// Lapsed reports whether no leader has watched for longer than a node may be silent.
func (c *Coverage) Lapsed(v *state.View, now Now) bool {
	return int64(now.Market-max(c.until, v.At)) > nodeplan.SuspectAfter.Milliseconds()*max(now.Speed, 1)
}

// Lapse returns the command that must enter the log before any other moves its time. The command
// is dated at the last instant that a leader watched. It reports false if none is needed.
func (c *Coverage) Lapse(v *state.View, now Now) (state.Command, bool) {
	command := state.Command{Actor: "scheduler", At: max(c.until, v.At), Unwatched: &state.FleetUnwatched{Until: now.Market}}
	return command, c.Lapsed(v, now) && v.Has(state.FeatureUnseenWork) && v.Devices.Len() > 0
}

// Resume ends a lapse, once the log knows of it.
func (c *Coverage) Resume(now Now) { c.until = max(c.until, now.Market) }
