package config

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/sluice-project/sluice/workload"
)

// AllowedAccounts returns the key accounts of a tenant, or that of the Cluster for the tenant "".
func (s *Set) AllowedAccounts(tenant workload.TenantName) []string {
	if tenant == "" {
		return s.Cluster().Accounts
	}
	if t := s.Tenant(tenant); t != nil {
		return t.Accounts
	}
	return nil
}

// SharesWithHost reports whether a tenant's contract gives the host a share of its hashrate.
func (s *Set) SharesWithHost(tenant workload.TenantName) bool {
	t := s.Tenant(tenant)
	return t != nil && t.SharesWithHost
}

// AccountFault says why a text cannot stand in a list of allowed accounts. It is empty if it can.
func AccountFault(account string) string {
	switch {
	case account == "" || strings.ContainsFunc(account, unicode.IsSpace):
		return fmt.Sprintf("%.80q is not one word: give each account by itself", account)
	case strings.Contains(account, "://"):
		return fmt.Sprintf("%.80q is the address of a pool: give the account, which is the pool's user name without the worker name", account)
	case strings.ContainsAny(account, "*,;"):
		return fmt.Sprintf("%.80q is not one account: give each by itself and without a pattern, as it allows all its workers", account)
	case strings.TrimRight(account, workload.WorkerSeparators) != account:
		return fmt.Sprintf("%.80q ends with a separator: leave that out, as an account allows all its workers", account)
	}
	return ""
}

func checkAccounts(accounts []string, bad report) {
	for i, account := range accounts {
		if fault := AccountFault(account); fault != "" {
			bad(fmt.Sprintf("accounts[%d]", i), "%s", fault)
		}
	}
}
