package doctor

import (
	"context"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// untidyCluster answers an admin, and has one thing to advise in each of its lists.
type untidyCluster struct{ crunlessCluster }

func (untidyCluster) ListPolicies(context.Context, *sluicev1.ListPoliciesRequest) (*sluicev1.ListPoliciesResponse, error) {
	return &sluicev1.ListPoliciesResponse{Policies: []*sluicev1.Policy{
		{Kind: "Target", Name: "t", Yaml: "{kind: Target, name: t, use: mining, measure: devices, max: 60%}"},
	}}, nil
}

func (untidyCluster) ListGpus(context.Context, *sluicev1.ListGpusRequest) (*sluicev1.ListGpusResponse, error) {
	return &sluicev1.ListGpusResponse{Gpus: []*sluicev1.Gpu{{Id: "a/0", Kind: "asic", Model: "S21", Assigned: "mining", Owner: "acme"}}}, nil
}

func (untidyCluster) ListSecrets(context.Context, *sluicev1.ListSecretsRequest) (*sluicev1.ListSecretsResponse, error) {
	return &sluicev1.ListSecretsResponse{Secrets: []*sluicev1.Secret{{Name: "fine"}, {Name: "hf", Tenant: "lab", Unreadable: true},
		{Name: "feed", Unreadable: true}}}, nil
}

func (untidyCluster) ListTokens(context.Context, *sluicev1.ListTokensRequest) (*sluicev1.ListTokensResponse, error) {
	return &sluicev1.ListTokensResponse{}, nil
}

func (untidyCluster) ListUsers(context.Context, *sluicev1.ListUsersRequest) (*sluicev1.ListUsersResponse, error) {
	return &sluicev1.ListUsersResponse{Users: []*sluicev1.User{{Name: "kim", State: "leaving"}}}, nil
}

func (untidyCluster) ListCoins(context.Context, *sluicev1.ListCoinsRequest) (*sluicev1.ListCoinsResponse, error) {
	return &sluicev1.ListCoinsResponse{Advice: []*sluicev1.CoinAdvice{{Text: "RVN would pay more."}}}, nil
}

func (untidyCluster) ListIncidents(context.Context, *sluicev1.ListIncidentsRequest) (*sluicev1.ListIncidentsResponse, error) {
	return &sluicev1.ListIncidentsResponse{Incidents: []*sluicev1.Incident{{Kind: string(incident.PolicyFile), What: "p.yaml", Code: "invalid",
		Text: "a typo"}}}, nil
}

func TestACheckOfTheFleetReadsEveryList(t *testing.T) {
	c := Checkup{&sluicev1.Checkup{}}
	c.CheckFleet(t.Context(), untidyCluster{}, false)
	expect.Equal(t, "findings", textsOf(c, "targets", "secrets", "users", "coins", "policy file"), []string{
		"targets: target t names no total, so it will ignore the ASICs once its scope has a GPU",
		"secrets: the cluster cannot decrypt hf of lab, feed of the policy",
		"users: removed users are still in the policy: kim",
		"coins: RVN would pay more",
		"policy file: p.yaml: invalid: a typo",
	})
}

func TestAFleetWithNothingToAdviseGetsNoAdvice(t *testing.T) {
	c := Checkup{&sluicev1.Checkup{}}
	c.checkAccounts(&sluicev1.ListGpusResponse{Gpus: []*sluicev1.Gpu{{Pools: []*sluicev1.GpuPool{{Account: "farm", Party: string(workload.PartyOwner)}}}}})
	c.checkUsers([]*sluicev1.User{{Name: "ann", Id: "ann"}, {Name: "ci", Id: "ci", SharesName: true}},
		[]*sluicev1.Token{{UserId: "ann", State: "good"}, {UserId: "ci", State: "expired"}})
	c.checkUnreadableSecrets([]*sluicev1.Secret{{Name: "fine"}})
	c.checkNodeIsolation([]*sluicev1.Node{
		{State: "fenced", Drivers: []*sluicev1.NodeDriver{{Driver: incident.Isolation, State: string(workload.DriverFailed)}}},
		{Drivers: []*sluicev1.NodeDriver{{Driver: incident.Isolation, State: string(workload.DriverOK)}}},
	})
	c.checkContainers(nil, []*sluicev1.Node{{Drivers: []*sluicev1.NodeDriver{{Driver: workload.CheckContainers, State: string(workload.DriverOK)},
		{Driver: "nvml"}}}}, nil)
	c.checkTotals(parse(t, "{kind: Target, name: t, use: mining, measure: devices, max: 60%}"), nil, false)
	expect.Equal(t, "findings", c.Findings, nil)
}
