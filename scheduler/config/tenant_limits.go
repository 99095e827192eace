package config

import (
	"cmp"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// These are the values of Cluster.TenantLimits.
const (
	LimitsEnforced = "enforced"
	LimitsOff      = "off"
)

// TenantLimits bound the price, rank and number of one tenant's jobs. A key that is
// written always holds. Set.LimitsOf fills in the defaults; there, zero means no limit.
type TenantLimits struct {
	MinBid       *Amount           `json:"min_bid,omitempty" doc:"minBid,per:GPU-h,its transferPrice,the least that its jobs pay; a lower bid counts and pays as this one"`
	MaxBid       *Amount           `json:"max_bid,omitempty" doc:"maxBid,per:GPU-h,no limit,the most that its jobs bid; a higher bid counts and pays as this one"`
	MaxPriority  workload.Priority `json:"max_priority,omitempty" doc:"maxPriority,enum:low|normal|high,normal,the highest priority that counts for its jobs"`
	Urgency      string            `json:"urgency,omitempty" doc:"urgency,enum:allowed|denied,denied,whether a near deadline lets its jobs pass jobs that pay more"`
	MaxProtected *time.Duration    `json:"max_protected,omitempty" doc:"maxProtected,span,1h,the longest time after a start for which limits.protected and limits.preemptions shield a job from higher bids"`
	MaxLease     time.Duration     `json:"max_lease,omitempty" doc:"maxLease,span,24h,the longest limits.lease: a job keeps its GPUs for that long while one of its nodes is silent"`

	WaitingJobs int `json:"waiting_jobs,omitempty" doc:"waitingJobs,int,25000,how many of its jobs may wait; each task of an array counts"`
}

// LimitingTenants returns the same policy for a cluster that enforces tenant limits unless the
// Cluster document says otherwise.
func (s *Set) LimitingTenants() *Set {
	c := s.clone()
	c.limits = true
	return c
}

// EnforcesLimits reports whether the cluster's switch is on. Ask a policy that state.Acted or
// state.Rules has returned: only those know whether the cluster is new.
func (s *Set) EnforcesLimits() bool {
	said := s.Cluster().TenantLimits
	return said == LimitsEnforced || (said == "" && s != nil && s.limits)
}

// DefaultLimitsApply reports whether the keys that a Tenant leaves out have their defaults. A
// tenant without a neighbour can harm nobody, so that takes the switch and two Tenants besides "default".
func (s *Set) DefaultLimitsApply() bool {
	tenants := 0
	for d := range s.OfKind(KindTenant) {
		if d.Name != "default" {
			tenants++
		}
		if tenants == 2 {
			return s.EnforcesLimits()
		}
	}
	return false
}

// WrittenLimits returns the keys that a tenant's document sets.
func (s *Set) WrittenLimits(name workload.TenantName) TenantLimits {
	if t := s.Tenant(name); t != nil && t.Limits != nil {
		return *t.Limits
	}
	return TenantLimits{}
}

// LimitsOf returns the limits in force for a tenant, whether or not it has a document.
func (s *Set) LimitsOf(name workload.TenantName) TenantLimits {
	l := s.WrittenLimits(name)
	if s.DefaultLimitsApply() {
		l.WaitingJobs = cmp.Or(l.WaitingJobs, 25_000)
	}
	return l
}

// checkLimits checks the limits of a Tenant.
func (v *validator) checkLimits(l *TenantLimits) {
	if l == nil {
		return
	}
	v.money("limits.minBid", l.MinBid)
	v.money("limits.maxBid", l.MaxBid)
	if l.MinBid != nil && l.MaxBid != nil && l.MinBid.Micro > l.MaxBid.Micro {
		v.bad("limits.maxBid", "is below limits.minBid")
	}
}
