package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// FleetUnwatched says that no leader watched the fleet from the command's time on. The time of
// every device is unknown until its node registers again.
type FleetUnwatched struct {
	// Until is when the leader noticed, by the market clock. It serves readers of the history.
	Until workload.Instant `json:"until"`
}

// Gap is a span of market time in which no leader saw a device. The books hold it as unknown, and
// the state keeps it until the node has reported on it.
type Gap struct {
	From workload.Instant  `json:"from"`
	To   workload.Instant  `json:"to,omitempty"` // It is 0 while the gap lasts.
	Site workload.SiteName `json:"site,omitempty"`
	// Grants are the orders that the node may have worked on. Later ones cannot have reached it.
	Grants []Grant `json:"grants,omitempty"`
	// Hosting holds throughout the gap. Curtailed says that the hosted machine was to rest.
	Hosting   *Hosting `json:"hosting,omitempty"`
	Curtailed bool     `json:"curtailed,omitempty"`
	// Rejected is the device's last known reject rate, which holds for its mining in the gap.
	Rejected workload.PPM `json:"rejected,omitempty"`
}

// EndedBy reports whether the gap was over at an instant.
func (g Gap) EndedBy(at workload.Instant) bool { return g.To != 0 && g.To <= at }

// Grant is an order to mine or to train, with all that the books need of it.
type Grant struct {
	Epoch  workload.Epoch  `json:"epoch"`
	Use    workload.Use    `json:"use"`
	Work   Work            `json:"work"`
	Reason workload.Reason `json:"reason"`
	Plan   uint64          `json:"plan,omitempty"`
	// Lease is how long a job may run without a leader, its grace included.
	Lease time.Duration `json:"lease,omitempty"`
}

// maxGaps bounds the gaps of one device. An agent of an older release never reports on any.
const maxGaps = 8

// Unseen returns the span that holds all ended gaps of a node's devices, or two zeros.
func (s *State) Unseen(node workload.NodeID) (from, until workload.Instant) {
	for _, id := range s.Nodes.At(node).Devices {
		for _, g := range s.Devices.At(id).Gaps {
			if g.To == 0 {
				continue
			}
			if until == 0 || g.From < from {
				from = g.From
			}
			until = max(until, g.To)
		}
	}
	return from, until
}

func (s *State) applyUnwatched() Result {
	for _, id := range s.DeviceIDs() {
		if d := s.Devices.At(id); d.Use.Kind != workload.Offline {
			s.openGap(&d)
			s.put(d)
		}
	}
	return Result{}
}

// startGaps opens a gap for each device that is silent when the cluster's version is raised.
func (s *State) startGaps() {
	for _, id := range s.DeviceIDs() {
		if d := s.Devices.At(id); s.Has(FeatureUnseenWork) && d.Use.Kind == workload.Unknown && !d.inGap() {
			s.put(d)
		}
	}
}

func (d Device) inGap() bool { return len(d.Gaps) > 0 && d.Gaps[len(d.Gaps)-1].To == 0 }

// trackGaps brings a device's gaps in line with its use.
func (s *State) trackGaps(d *Device) {
	switch d.Use.Kind {
	case workload.Unknown:
		s.openGap(d)
	case workload.Offline:
		s.closeGap(d)
	}
	if !d.Busy || d.working() {
		d.Superseded = nil
	}
}

func (s *State) openGap(d *Device) {
	if !s.Has(FeatureUnseenWork) || d.inGap() {
		return
	}
	gap := Gap{From: s.At, Site: d.Site, Hosting: d.Hosting, Curtailed: d.Curtailed()}
	if seen := s.Devices.Ref(d.ID); seen != nil { // The new use has already dropped the figures of d.
		gap.Rejected = seen.RejectRate()
	}
	present := s.grantOf(*d)
	if present != nil && s.Has(FeatureUnseenSpares) {
		present.Work.Pool = d.PayingPool()
	}
	for _, grant := range []*Grant{d.Superseded, present} {
		if grant != nil {
			gap.Grants = append(gap.Grants, *grant)
		}
	}
	d.addGap(gap)
}

// openGapSince opens a gap that began when the device's node was last heard. It returns the work that the book has
// counted since, and no longer does.
func (s *State) openGapSince(d *Device, heard workload.Instant) []ledger.Recovered {
	open := s.Book.Open.Of(d.ID)
	if open == nil || d.inGap() || s.memo.unbooked {
		return nil
	}
	s.openGap(d)
	unknown := unseenActivity(*d)
	s.countForTargets(d, d, &unknown)
	dropped := s.Book.SetUnknownSince(d.ID, unknown, heard)
	d.Gaps[len(d.Gaps)-1].From = dropped.From // openGap has copied the list.
	return []ledger.Recovered{dropped}
}

func (d *Device) addGap(gap Gap) {
	kept := d.Gaps[max(len(d.Gaps)-maxGaps+1, 0):]
	d.Gaps = append(slices.Clip(kept), gap)
}

func (s *State) closeGap(d *Device) {
	if !d.inGap() {
		return
	}
	last := len(d.Gaps) - 1
	d.Gaps = slices.Clone(d.Gaps)
	d.Gaps[last].To = s.At
	if d.Gaps[last].From == s.At {
		d.Gaps = d.Gaps[:last]
	}
}

// lastWork returns the latest instant at which an ending attempt can have run. In a long gap, its lease has stopped it.
func (s *State) lastWork(job workload.JobID, a Attempt) workload.Instant {
	end := cmp.Or(a.Ended, s.At)
	if !s.Has(FeatureLeasedLoss) {
		return end
	}
	for _, id := range a.Devices {
		for _, gap := range s.Devices.At(id).Gaps {
			for _, grant := range gap.Grants {
				stopped := gap.From.Add(grant.Lease)
				if grant.Use.Job == job && gap.From >= a.Started && !gap.EndedBy(stopped) {
					end = min(end, stopped)
				}
			}
		}
	}
	return end
}

// supersede remembers the order that a device works on as it gets another. Its node may lose
// contact before the new order arrives.
func (s *State) supersede(d *Device) {
	if s.Has(FeatureUnseenWork) && d.Busy && d.Superseded == nil {
		d.Superseded = s.grantOf(*d)
	}
}

// grantOf returns a device's present order, or nil if the device is to rest.
func (s *State) grantOf(d Device) *Grant {
	if d.Assigned.Kind != workload.Mining && d.Assigned.Kind != workload.Training {
		return nil
	}
	grant := &Grant{Epoch: d.Epoch, Use: d.Assigned, Work: d.Work, Reason: d.Reason, Plan: d.Plan}
	j := s.Jobs.At(d.Assigned.Job)
	if a, ok := j.Current(); ok {
		grant.Lease = s.Lease(j.Spec) + j.StopGrace(a, s.Policy.Cluster().MaxGrace)
	}
	return grant
}

// unseen reports whether nobody sees a device: no leader hears its node, or it reports no figures.
func (d Device) unseen() bool {
	silent := d.Hosting != nil && d.Defies.Cause == workload.NoAnswer // No customer pays for a presumed draw.
	return d.inGap() || silent || (d.Hashing != nil && d.Hashing.Lost && d.Draw == 0)
}

// accountUnseen books a device's time as unknown, without income and without energy.
func (s *State) accountUnseen(d Device) {
	do := unseenActivity(d)
	rating := s.Rate(s.Policy, &d)
	s.countForTargets(&d, &d, &do)
	s.Book.SetUnseen(d.ID, do, max(d.Work.Watts, rating.Working())+rating.nodeShare(true))
}

func unseenActivity(d Device) ledger.Doing {
	do := ledger.Doing{Site: d.Site, Use: workload.Use{Kind: workload.Unknown}, Reason: d.Reason, Plan: d.Plan, Sim: d.Sim}
	if d.inGap() {
		do.Site = d.Gaps[len(d.Gaps)-1].Site
	}
	do.Owner = d.Owner()
	if d.Hosting != nil && !d.inGap() { // Its node is heard, so the fault is that of the machine.
		do.Status = statusOf(false, d.Curtailed())
	}
	do.Defies = d.Unstopped() || d.Defies.Cause != ""
	return do
}
