package sessions

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"
)

// All logs, commands and signals reach a node through its session with the leader, so the leader alone
// counts them. Each kind has its own share, and operators need none.

// takeStream counts a stream to a node for one of a tenant's jobs. The error is of kind Exhausted.
func (s *Service) takeStream(ctx context.Context, what string, tenant workload.TenantName, node workload.NodeID) (release func(), err error) {
	if identity.CallerFrom(ctx).Unlimited() {
		return func() {}, nil
	}
	limit := s.group.View().Rules().LimitsOf(tenant).Streams
	return s.streams.TakeShare("tenant "+string(tenant), what+" on node "+string(node), "limits.streams", limit)
}

// AdmitCommand counts a command or a forwarded connection in a tenant's job, until it is released. The
// error is of kind Exhausted.
func (s *Service) AdmitCommand(ctx context.Context, tenant workload.TenantName, node workload.NodeID) (release func(), err error) {
	return s.takeStream(ctx, "commands and connections", tenant, node)
}

// AdmitSignal waits until a node may send another of the caller's signals. No signal is refused.
func (s *Service) AdmitSignal(ctx context.Context, node workload.NodeID) (release func(), err error) {
	return s.signals.Await(ctx, identity.CallerFrom(ctx).Share()+" "+string(node), workload.MaxSignals)
}
