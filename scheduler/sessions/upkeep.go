package sessions

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// takeService commits a node's account of its maintenance. The node tells each step once a
// session, so a step that is not committed ends the session.
func (s *Service) takeService(ctx context.Context, ses *session, r *sluicev1.ServiceReport) {
	if r == nil {
		return
	}
	told := state.NodeServiced{Node: ses.node, Order: r.Order, Step: workload.ServiceStep(r.Step), Text: part.Clip(r.Text)}
	n := s.group.View().Nodes.At(ses.node)
	if order := n.Service(); order == nil || order.Order != told.Order || n.Drain.Step == told.Step {
		return
	}
	if _, _, err := s.group.Propose(ctx, state.Command{Actor: "node/" + string(ses.node), Serviced: &told}); err != nil && workload.KindOf(err) != workload.Invalid {
		ses.cancel(err)
	}
}

// excusable words an event so that every server of the cluster takes it alike. Before version 11
// a node's fault is a stop by the node, which costs no attempt either.
func excusable(v *state.View, e state.WorkloadEvent) state.WorkloadEvent {
	if v.Agreed() >= state.Version11 {
		return e
	}
	e.Wait = 0
	if e.Cause == workload.CauseNode && e.Kind == state.EventStopped {
		e.Cause = "order"
	}
	return e
}
