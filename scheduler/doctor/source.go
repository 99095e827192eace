package doctor

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
)

// The same checks run in two places: in `sluice doctor` for a person with a token, and in a server
// for a machine that shows its certificate.

// Source is the part of a cluster's API that the checks read.
type Source interface {
	GetStatus(context.Context, *sluicev1.GetStatusRequest) (*sluicev1.Status, error)
	ListNodes(context.Context, *sluicev1.ListNodesRequest) (*sluicev1.ListNodesResponse, error)
	ListGpus(context.Context, *sluicev1.ListGpusRequest) (*sluicev1.ListGpusResponse, error)
	ListPolicies(context.Context, *sluicev1.ListPoliciesRequest) (*sluicev1.ListPoliciesResponse, error)
	ListJobs(context.Context, *sluicev1.ListJobsRequest) (*sluicev1.ListJobsResponse, error)
	ListTokens(context.Context, *sluicev1.ListTokensRequest) (*sluicev1.ListTokensResponse, error)
	ListIncidents(context.Context, *sluicev1.ListIncidentsRequest) (*sluicev1.ListIncidentsResponse, error)
}

// Examine runs the checks inside a server, for a machine that shows its certificate. It is a
// scheduler.Doctor.
func Examine(ctx context.Context, operator sluicev1.OperatorServer, cluster sluicev1.ClusterServer, forNode bool) *sluicev1.Checkup {
	c := Checkup{&sluicev1.Checkup{}}
	if m, err := cluster.GetMembers(ctx, &sluicev1.GetMembersRequest{}); err != nil {
		c.FailWith("servers", wire.FromStatus(err))
	} else {
		c.CheckServers(m)
	}
	c.CheckFleet(ctx, operator, forNode)
	return c.Checkup
}
