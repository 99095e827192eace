package state

import (
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/workload"
)

// A job pays the bid by which it is decided. When that bid changes, its devices earn the new one from
// the same instant.

// Bid returns what a job counts for and pays per GPU-hour, within the limits of its tenant.
func (s *State) Bid(spec workload.Spec) workload.Rate { return s.Rules().Bid(spec) }

// Charge returns what a device of a running job earns at a bid, under its present power limit.
func (s *State) Charge(d Device, bid workload.Rate) workload.Rate {
	profile := s.JobProfile(d.Model)
	if profile == nil || profile.Training == nil {
		return d.Work.Rate
	}
	var step config.PowerStep
	for _, slower := range profile.Training.Slower() {
		if int64(slower.Cap) == d.Work.PowerCap {
			step = slower
		}
	}
	money, _ := market.SlowedMoney(profile, step, bid, workload.One, 0)
	return money.Gross
}

// Runs reports whether the job has an attempt that holds devices and was not told to stop.
func (j Job) Runs() bool {
	a, tried := j.Current()
	return tried && !a.Phase.Final() && a.Phase != workload.Stopping
}

// followBid charges a running job its bid, if that differs from the former one.
func (s *State) followBid(j Job, former workload.Rate) {
	bid := s.Bid(j.Spec)
	if bid == former || !j.Runs() || !s.Has(FeatureRecharges) {
		return
	}
	a, _ := j.Current()
	for _, id := range a.Devices {
		if d, known := s.Devices.Get(id); known && d.Assigned.Job == j.ID {
			d.Work.Rate = s.Charge(d, bid)
			s.put(d)
		}
	}
}

// followTenants applies a change of the policy to the running jobs, and notes the deleted tenants.
func (s *State) followTenants(former *config.Set) {
	if !s.Has(FeatureRecharges) {
		return
	}
	s.noteDeletedTenants(former)
	rules := s.RulesOf(former)
	s.followOwners(rules)
	for _, j := range s.Jobs.Refs() { // Each job has its own devices, so order does not matter.
		if j.Phase == workload.Active {
			s.followBid(*j, rules.Bid(j.Spec))
		}
	}
}
