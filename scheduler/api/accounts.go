package api

import (
	"context"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/workload"
)

func (o *operator) AllowAccounts(ctx context.Context, req *sluicev1.AllowAccountsRequest) (*sluicev1.AllowAccountsResponse, error) {
	v, err := part.Newest(ctx, o.core)
	if err != nil {
		return nil, err
	}
	owner := workload.TenantName(req.GetTenant())
	if err := change.CheckOwner(v, owner); err != nil {
		return nil, err
	}
	m := &sluicev1.AllowAccountsResponse{}
	var accounts []string
	for _, account := range req.GetAccounts() {
		accounts = append(accounts, strings.TrimSpace(account))
	}
	for _, found := range v.FoundAccounts(owner, accounts...) {
		standing, note := change.StandingOf(found)
		m.Found = append(m.Found, &sluicev1.FoundAccount{Account: found.Account, Machines: int64(found.Machines), Standing: string(standing), Note: note})
		if standing == change.Suggested && len(req.GetAccounts()) == 0 {
			accounts = append(accounts, found.Account)
		}
	}
	document, added, err := change.WithAccounts(v.Policy, owner, accounts)
	if err != nil {
		return nil, err
	}
	m.Added = added
	if req.GetDryRun() || len(added) == 0 {
		return m, nil
	}
	m.Applied, err = o.ApplyPolicy(ctx, &sluicev1.ApplyPolicyRequest{Document: string(config.Render(document)), Comment: req.GetComment(),
		CheckIndex: v.Edition().Number()})
	return m, err
}
