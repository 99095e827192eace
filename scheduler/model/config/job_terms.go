package config

import (
	"cmp"
	"math"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Forever is a span without a limit.
const Forever time.Duration = math.MaxInt64

// Terms bound the keys by which a tenant's job gains rank against the jobs of others.
type Terms struct {
	MaxPriority  workload.Priority
	Urgency      bool // It says whether a near deadline adds to a job's claim.
	MaxProtected time.Duration
	MaxLease     time.Duration
}

// TermsOf returns the terms in force for a tenant, whether or not it has a document.
func (s Rules) TermsOf(name workload.TenantName) Terms {
	t := Terms{MaxPriority: workload.High, Urgency: true, MaxProtected: Forever, MaxLease: Forever}
	if s.DefaultLimitsApply() {
		t = Terms{MaxPriority: workload.Normal, MaxProtected: time.Hour, MaxLease: 24 * time.Hour}
	}
	written := s.WrittenLimits(name)
	t.MaxPriority = cmp.Or(written.MaxPriority, t.MaxPriority)
	t.MaxLease = cmp.Or(written.MaxLease, t.MaxLease)
	if written.Urgency != "" {
		t.Urgency = written.Urgency == "allowed"
	}
	if written.MaxProtected != nil {
		t.MaxProtected = *written.MaxProtected
	}
	return t
}

// Bid returns what a job pays for an hour of the reference GPU.
func (s Rules) Bid(spec workload.Spec) workload.Rate { return s.BidOf(spec.Tenant, spec.Value.Bid) }

// BidOf returns the bid that counts and is paid when a tenant's job offers one. An offer of 0 stands
// for the tenant's transferPrice.
func (s Rules) BidOf(name workload.TenantName, offer workload.Rate) workload.Rate {
	t := s.Tenant(name)
	if t == nil {
		return offer
	}
	var limits TenantLimits
	if t.Limits != nil {
		limits = *t.Limits
	}
	bid := offer
	if t.TransferPrice != nil {
		agreed := workload.Rate(t.TransferPrice.Micro)
		if offer == 0 || (offer < agreed && limits.MinBid == nil && s.bindsToPrice(t)) {
			bid = agreed
		}
	}
	if limits.MinBid != nil {
		bid = max(bid, workload.Rate(limits.MinBid.Micro))
	}
	if limits.MaxBid != nil {
		bid = min(bid, workload.Rate(limits.MaxBid.Micro))
	}
	return bid
}

// bindsToPrice reports whether a tenant's transferPrice is also its lowest bid. A customer needs no
// neighbour for that, because the site would lose the difference.
func (s Rules) bindsToPrice(t *Tenant) bool {
	return s.DefaultLimitsApply() || (!t.Internal() && s.EnforcesLimits())
}
