package sessions

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/workload"
)

// watchLiveness commits node silence. A silent node becomes unknown, and its work is lost when the lease ends.
func (s *Service) watchLiveness(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		began := time.Now()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		if waited := time.Since(began); !nodeplan.Awake(waited) {
			s.Logger.Warn("this server did not run for a while; it counts the nodes' silence from now", "seconds", waited.Seconds())
			s.hub.resetSilence()
		}
		for _, c := range leader.Conclude(s.group.View(), s.hub.silence) {
			if _, _, err := s.group.Propose(ctx, c.Command); err != nil {
				if lost := c.Command.Lost; lost != nil {
					s.Logger.Warn("a lost attempt was not recorded", "job", lost.Job, "err", err)
				} else {
					s.Logger.Warn("silent nodes were not recorded", "nodes", len(c.End), "err", err)
				}
			}
			for _, id := range c.End {
				if ses := s.hub.session(id); ses != nil {
					ses.cancel(workload.Errorf(workload.Unavailable, "node %s was silent for more than %s", id, nodeplan.SuspectAfter))
				}
			}
		}
	}
}
