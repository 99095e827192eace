package scheduler

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// checkRegularly runs the checks of `sluice doctor` for the leader's incidents. It leaves out jobs and
// tokens, of which doctor has only advice.
func (s *Server) checkRegularly(ctx context.Context) *sluicev1.Checkup {
	if s.conf.Doctor == nil {
		return nil
	}
	ctx = identity.WithCaller(ctx, identity.Caller{Name: "scheduler", Roles: []identity.Role{identity.Admin}})
	return s.conf.Doctor(ctx, withoutDevices{s.operator}, s.admin, true)
}

// withoutDevices lists no device. Package incident has a rule for each fault of a device, and a list of
// a million devices would cost too much.
type withoutDevices struct{ api.Operator }

func (withoutDevices) ListGpus(context.Context, *sluicev1.ListGpusRequest) (*sluicev1.ListGpusResponse, error) {
	return &sluicev1.ListGpusResponse{}, nil
}
