package leader

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/nodeplan"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Session is what the leader remembers of one conversation with an agent: which orders
// the node was sent last, and which of its reports the log has yet to take.
type Session struct {
	told    bool          // a first plan was sent: the node has registered
	touched uint64        // the node's Touched as it was then
	edition state.Edition // and the policy's
	at      time.Duration // steady clock

	reports    []state.WorkloadEvent
	committing bool
}

// renewPlan is how often a plan is sent though nothing has changed, so that its expiry
// and its bans stay far ahead.
const renewPlan = nodeplan.PlanLife / 8

// Due reports whether the node is to be sent a new plan: its orders have changed, or
// the policy, whose bans and caps stand in every plan, or the last is getting old. The
// first plan answers the node's registration and is not asked for here.
func (s *Session) Due(v *state.View, id workload.NodeID, now Now) bool {
	return s.told && (v.Nodes.At(id).Touched != s.touched || v.Edition() != s.edition || now.Steady-s.at > renewPlan/time.Duration(max(now.Speed, 1)))
}

// Told notes that the node is sent its plan of this view.
func (s *Session) Told(v *state.View, id workload.NodeID, now Now) {
	s.told, s.touched, s.edition, s.at = true, v.Nodes.At(id).Touched, v.Edition(), now.Steady
}

// Report takes an event of the node. Where it returns true nobody commits the events of
// this session: the caller then does, for as long as Uncommitted returns any.
func (s *Session) Report(e state.WorkloadEvent) (commit bool) {
	s.reports = append(s.reports, e)
	commit = !s.committing
	s.committing = true
	return commit
}

// Uncommitted takes all events that wait, for one entry of the log. Only once that is
// committed may the newest of them be acknowledged: the agent keeps an event until it
// is certain.
func (s *Session) Uncommitted() []state.WorkloadEvent {
	events := s.reports
	s.reports, s.committing = nil, len(events) > 0
	return events
}

// Changed lists those of a node's devices that are not as the log has them: it need not
// hear of the others.
func Changed(v *state.View, devices []workload.Device) []workload.Device {
	var out []workload.Device
	for _, d := range devices {
		if v.Devices.At(d.ID).Device != d {
			out = append(out, d)
		}
	}
	return out
}

// Plans draws up what nodes are told. It keeps what lies ahead of the sites for a
// moment, so that a fleet that comes back as one does not ask every calendar for each
// of its nodes.
type Plans struct {
	ahead *nodeplan.Outlook
	drawn time.Duration // steady clock
}

// outlookLife is how old it may be: what a node is told of its share of a cap is
// that much behind what others are ordered to draw.
const outlookLife = time.Second

// Plan is everything that a node shall do.
func (p *Plans) Plan(v *state.View, cluster string, id workload.NodeID, now Now) workload.NodePlan {
	if p.ahead == nil || p.ahead.Edition != v.Edition() || now.Steady-p.drawn > outlookLife {
		p.ahead, p.drawn = nodeplan.NewOutlook(v, now.Market), now.Steady
	}
	return nodeplan.For(v, p.ahead, cluster, id, now.Real)
}
