package state

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// Hosting is today's contract of a customer's machine. Devices share it, so it is never edited.
type Hosting struct {
	Owner  workload.TenantName `json:"owner"`
	Energy revenue.Sale        `json:"energy"`
	// StopAbove is the site's price above which the machine rests, in micro-units a kWh. With 0, no price stops it.
	StopAbove int64 `json:"stop_above,omitempty"`
	// KeepsPools says that the policy has no payout key, and that the owner has no Pool or shares its hashrate.
	KeepsPools bool `json:"keeps_pools,omitempty"`
}

func (h *Hosting) equal(o *Hosting) bool { return h == o || (h != nil && o != nil && *h == *o) }

// StopsAt reports whether the contract lets a price of the site stop the machine.
func (h *Hosting) StopsAt(microPerKWh int64) bool {
	return h.StopAbove > 0 && microPerKWh > h.StopAbove
}

// book replaces the coins of an activity by the sale of its energy. A job that has yet to leave the device pays as before.
func (h *Hosting) book(do ledger.Doing, hashes, curtailed bool) ledger.Doing {
	if do.Use.Kind == workload.Training {
		return do
	}
	do.Hash, do.Coin = 0, ""
	do.Owner, do.Tenant, do.Sale = h.Owner, h.Owner, &h.Energy
	do.Status = statusOf(hashes, curtailed)
	return do
}

func statusOf(hashes, curtailed bool) ledger.Status {
	switch {
	case hashes:
		return ledger.StatusUp
	case curtailed:
		return ledger.StatusCurtailed
	}
	return ledger.StatusDown
}

// Owner returns the customer whose machine the device is, or "".
func (d *Device) Owner() workload.TenantName {
	if d.Hosting == nil {
		return ""
	}
	return d.Hosting.Owner
}

// LacksOwnersPool reports whether a customer's machine must rest because the customer has no Pool. An ASIC keeps its own
// pools instead, unless the cluster has a payout key.
func (d *Device) LacksOwnersPool(set *config.Set) bool {
	if d.Hosting == nil || (d.Kind == workload.ASIC && set.Cluster().Payout == nil) {
		return false
	}
	for pool := range set.OfKind(config.KindPool) {
		if scope := pool.Pool.Scope; scope != nil && scope.Tenant == d.Owner() {
			return false
		}
	}
	return true
}

// Trainable reports whether Sluice may give the device to jobs.
func (d Device) Trainable() bool { return d.Device.Trainable() && d.Hosting == nil }

// hashes reports whether a device delivers work. Its order stands in until it has reported a rate.
func (d *Device) hashes() bool {
	if d.Hashing != nil {
		return d.Hashing.Hashrate > 0
	}
	asFound := d.Use.Kind == workload.Parked && d.Intended == IntentAsFound && d.Health.Usable() && !d.HasCondition(workload.FaultAsleep)
	return d.Use.Kind == workload.Mining || asFound
}

// Curtailed reports whether a hosted machine is to rest for a rule of the host, and not for a fault or a repair.
func (d *Device) Curtailed() bool {
	if d.Hosting == nil || d.Assigned.Kind != workload.Parked || d.Use.Kind == workload.Offline {
		return false
	}
	switch d.Reason.Code {
	case workload.CodeCap, workload.CodeBan, workload.CodeEnergyQuota, workload.CodeUnprofit, workload.CodeTarget, workload.CodeDwell, workload.CodeHeld:
		return true
	}
	return false
}

// bookedAsCurtailed is Curtailed, extended by the wait on the ramp that follows. That wait is a rule of the host too.
func (d *Device) bookedAsCurtailed() bool { return d.Curtailed() || d.Resuming }

// awaitsStart reports whether a hosted machine is ordered to mine, and no fault explains why its miner has not started.
func (d *Device) awaitsStart() bool {
	sound := d.Health.Usable() && d.Failures == 0 && d.Defies.Cause == "" && !d.HasCondition(workload.FaultAsleep)
	return d.Hosting != nil && d.Assigned.Kind == workload.Mining && d.Use.Kind == workload.Draining && sound
}

// hosts holds the contracts of one policy in one hour.
type hosts struct {
	rules     config.Rules
	owners    config.Owners
	contracts map[workload.TenantName]*Hosting
}

func newHosts(rules config.Rules) *hosts {
	h := &hosts{rules: rules, owners: rules.Owners(), contracts: map[workload.TenantName]*Hosting{}}
	for d := range rules.OfKind(config.KindTenant) {
		if len(d.Tenant.Machines) == 0 || d.Tenant.Internal() {
			continue
		}
		name, prices := workload.TenantName(d.Name), rules.PricesOf(d.Tenant, "")
		h.contracts[name] = &Hosting{name, EnergySale(prices), prices.StopAbove.OrZero(), rules.Cluster().Payout == nil}
	}
	for d := range rules.OfKind(config.KindPool) {
		if scope := d.Pool.Scope; scope != nil && h.contracts[scope.Tenant] != nil {
			contract := h.contracts[scope.Tenant]
			contract.KeepsPools = contract.KeepsPools && rules.SharesWithHost(scope.Tenant)
		}
	}
	return h
}

// EnergySale returns the terms of a hosted kWh. A fee for each machine may be the whole price.
func EnergySale(p config.TenantPrices) revenue.Sale {
	switch {
	case p.Margin != nil:
		return revenue.Sale{Item: revenue.ItemMargin, Price: p.Margin.Micro}
	case p.Energy != nil || p.Machine != nil:
		return revenue.Sale{Item: revenue.ItemEnergy, Price: p.Energy.OrZero()}
	}
	return revenue.Sale{Item: revenue.ItemUnpriced}
}

// of returns the contract of a device, or nil if it is the cluster's own.
func (h *hosts) of(d *Device) *Hosting {
	if len(h.contracts) == 0 {
		return nil
	}
	contract := h.contracts[h.owners.Of(d.Site, d.Node, d.placedSeat())]
	if contract != nil && d.Kind == workload.GPU && len(h.rules.Tenant(contract.Owner).Prices) == 0 && h.rules.Keeps(legacy.OpenHostedGPUs) {
		return nil
	}
	return contract
}

// hosts returns the contracts in force.
func (s *State) hosts() *hosts {
	h := s.memo.hosts
	if h == nil || h.rules.Set != s.Policy || h.rules.At/workload.HourMillis != s.At/workload.HourMillis {
		s.memo.hosts = newHosts(s.Rules())
	}
	return s.memo.hosts
}

// trackHosting gives a device its contract, and counts a curtailment that ends.
func (s *State) trackHosting(old, d *Device) {
	if !s.Has(FeatureCustomers) {
		return
	}
	d.Hosting = s.hosts().of(d)
	s.trackPresence(old, d)
	if d.Hosting != nil && d.Owner() != old.Owner() && d.Reason.Code == workload.CodeHosted && s.Has(FeatureAccountLists) {
		d.Reason = workload.Why(workload.CodeHosted, workload.FigTenant.Of(string(d.Owner()))) // A sale need not change its order.
	}
	d.Resuming = s.Has(FeatureCurtailedWaits) && old.bookedAsCurtailed() && d.awaitsStart()
	if old.Curtailed() && d.Assigned.Kind != workload.Parked {
		midnight, _ := config.PeriodOf("day", s.At, s.Policy.Zone())
		d.Rested += int64(s.At - max(old.AssignedAt, midnight))
	}
	if !d.inGap() {
		return
	}
	if gap := d.Gaps[len(d.Gaps)-1]; !gap.Hosting.equal(d.Hosting) { // Work that is reported late needs the contract of its time.
		gap.From, gap.Hosting = s.At, d.Hosting
		s.closeGap(d)
		d.addGap(gap)
	}
}

// followHosting gives all devices their contracts, after a change of the policy.
func (s *State) followHosting() {
	if !s.Has(FeatureCustomers) {
		return
	}
	for _, d := range s.withOtherContracts(s.hosts()) {
		s.put(d)
		s.touch(d.Node)
	}
}

// withOtherContracts returns, in no order, copies of the devices whose contract changes. They have the new one.
func (s *State) withOtherContracts(h *hosts) (changed []Device) {
	for _, d := range s.Devices.Refs() {
		if contract := h.of(d); !contract.equal(d.Hosting) {
			changed = append(changed, *d)
			changed[len(changed)-1].Hosting = contract
		}
	}
	return changed
}

// WithOwners returns the view with the contracts that its devices would have under another policy.
func (s *State) WithOwners(policy *config.Set) *View { return s.WithOwnersAt(policy, s.At) }

// WithOwnersAt is WithOwners with the steps of the tenants' schedules that have begun at an instant.
func (s *State) WithOwnersAt(policy *config.Set, at workload.Instant) *View {
	if policy = policy.At(at); policy == s.Policy || !s.Has(FeatureCustomers) || (!policy.HasContracts() && !s.Policy.HasContracts()) {
		return s
	}
	rules := s.RulesOf(policy)
	if policy.HasSchedules() {
		rules = rules.AsOf(at)
	}
	changed := s.withOtherContracts(newHosts(rules))
	if len(changed) == 0 {
		return s
	}
	v := s.copy()
	for _, d := range changed {
		v.Devices.Put(d.ID, d)
	}
	return v
}

// restFade is the divisor of the part of Device.Rested that a day takes away. A new customer thus catches up within weeks.
const restFade = 16

// beginDay applies the prices of a new day, and counts the curtailments that go on.
func (s *State) beginDay(yesterday config.Rules) {
	s.followPrices(yesterday)
	midnight, _ := config.PeriodOf("day", yesterday.At, s.Policy.Zone())
	for _, id := range s.DeviceIDs() {
		d := s.Devices.At(id)
		d.Rested -= d.Rested / restFade
		if d.Curtailed() {
			d.Rested += int64(s.At - max(d.AssignedAt, midnight))
		}
		if d.Hosting != nil || d.Allocated() {
			s.put(d)
		}
	}
}
