package part

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// TokenRequest describes a new token.
type TokenRequest struct {
	Kind   string // node, server or person
	Name   string
	Roles  []string            // of a person
	Tenant workload.TenantName // A person's token is valid only there. Empty means everywhere.
	Uses   int                 // A join token admits this many machines, and at least one.
	TTL    time.Duration
	By     string
}
