package session

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// leasePaces is how many heartbeat intervals a lease must last before its node slows down.
const leasePaces = 15

// Pace returns the heartbeat interval that the leader of a large fleet requests, or 0 if the node keeps
// its own. Events, such as the answer to an order, never wait for a heartbeat.
func (cl *Client) Pace() time.Duration {
	if cl.session == nil {
		return 0
	}
	return paceOf(cl.session.pace, &cl.config, cl.State().Plan)
}

func paceOf(wished time.Duration, c *Config, plan *workload.NodePlan) time.Duration {
	pace := min(wished, c.Silence*2/5) // The leader answers every other heartbeat.
	short := func(as workload.Assignment) bool { return as.Lease > 0 && as.Lease < leasePaces*pace }
	if pace <= c.Heartbeat || (plan != nil && slices.ContainsFunc(plan.Assignments, short)) {
		return 0
	}
	// Under a meter's safe bound, miners stop if one answer comes late.
	if plan != nil && slices.ContainsFunc(plan.Caps, func(limit workload.Cap) bool { return limit.From == 0 }) {
		return 0
	}
	return pace
}

// heartbeatDelay returns the longest wait for the next heartbeat. It is a little more than the pace, so that a
// measurement comes first and triggers the heartbeat.
func (cl *Client) heartbeatDelay() time.Duration {
	pace := cl.Pace()
	return max(cl.config.Heartbeat, pace+pace/8)
}

// HeartbeatIfDue sends a heartbeat that is nearly due, while the samples are fresh.
func (cl *Client) HeartbeatIfDue() {
	if pace := cl.Pace(); pace > 0 && cl.Boottime()-cl.session.beaten >= pace-pace/8 {
		cl.Heartbeat()
	}
}
