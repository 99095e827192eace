package sessions

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/workload"
)

// commitWork commits what a node did while no leader saw it. If the commit may have failed, the
// session ends, and the next one asks for the report again.
func (s *Service) commitWork(ctx context.Context, ses *session, m *sluicev1.WorkReport) {
	if m == nil {
		return
	}
	until, devices := wire.WorkFromProto(m)
	c, some := leader.ReportedWork(s.group.View(), ses.node, until, devices, s.Clock.Speed())
	if !some {
		return
	}
	_, _, err := s.group.Propose(ctx, c)
	if workload.KindOf(err) == workload.Invalid {
		s.Logger.Warn("a node's report of its work was refused", "node", ses.node, "err", err)
	} else if err != nil {
		ses.cancel(err)
	}
}
