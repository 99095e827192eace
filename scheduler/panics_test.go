package scheduler

import (
	"context"
	"slices"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/wait"
)

func TestAPanicOnAFollowerBecomesAnIncident(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	g.doctor = func(context.Context, sluicev1.OperatorServer, sluicev1.ClusterServer, bool) *sluicev1.Checkup {
		panic("bug")
	}
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", func() bool { return s1.leads() && s1.announced() })
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "s2 is announced", s2.announced)
	wait.Until(g.t, "the call fails with an internal error", func() bool {
		peer, ok := s1.cluster.Reach(t.Context(), s2.GRPCAddr())
		if !ok {
			return false
		}
		_, err := peer.Examine(t.Context(), &sluicev1.ExamineRequest{})
		return status.Code(err) == codes.Internal
	})
	wait.Until(g.t, "s1 lists the incident of s2", func() bool {
		return slices.ContainsFunc(s1.operator.Incidents(t.Context()), func(i incident.Incident) bool {
			return i.Key == "check-failing/s2/Examine"
		})
	})
}
