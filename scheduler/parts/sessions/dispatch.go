package sessions

import (
	"context"
	"sync"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// dispatch sends each connected node its plan when its orders change, and again well before the
// last plan expires.
func (s *Service) dispatch(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	clock := true // The clock has advanced since the last pass.
	for {
		changed := s.group.Changed()
		touched := s.conf.Touched()
		v := s.group.View()
		now := s.Clock.Read(v)
		if clock {
			s.markOutdated(v, now)
		}
		for _, ses := range s.hub.concerned(v, touched, clock) {
			s.sendPlan(ses, v, now, false)
		}
		clock = false
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		case <-tick.C:
			clock = true
		}
	}
}

// markOutdated makes a plan due for each node whose share of a cap has shrunk.
func (s *Service) markOutdated(v *state.View, now leader.Now) {
	s.plans.mu.Lock()
	nodes := s.plans.builder.Outdated(v, now)
	s.plans.mu.Unlock()
	for _, id := range nodes {
		if ses := s.hub.session(id); ses != nil {
			ses.mu.Lock()
			ses.rules.MarkOutdated()
			ses.mu.Unlock()
		}
	}
}

// sendPlan sends a node its plan if one is due. The first plan of a session is always sent.
func (s *Service) sendPlan(ses *session, v *state.View, now leader.Now, first bool) {
	ses.mu.Lock()
	due := first || ses.rules.Due(v, ses.node, now)
	if due {
		ses.rules.MarkSent(v, ses.node, now)
	}
	ses.mu.Unlock()
	if !due {
		return
	}
	plan := s.plans.plan(v, s.Cluster, ses.node, s.Clock.Read(v))
	s.addSecrets(&plan, v, ses.sealTo)
	body, err := wire.EncodePlan(plan, ses.readsBulks)
	if err != nil {
		s.Logger.Error("a plan cannot be encoded", "node", ses.node, "err", err)
		return
	}
	ses.send(&sluicev1.ServerMessage{Body: &sluicev1.ServerMessage_Plan{Plan: &sluicev1.SignedPlan{Body: body, Signature: s.conf.Keys.PlanKey().SignPlan(body)}}})
}

// plans guards the plan builder, which all sessions share.
type plans struct {
	mu      sync.Mutex
	builder leader.Plans
}

func (p *plans) plan(v *state.View, cluster string, id workload.NodeID, now leader.Now) workload.NodePlan {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.builder.Plan(v, cluster, id, now)
}
