package state

import (
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/revenue"
	"github.com/sluice-project/sluice/workload"
)

// Repair says that several rows of a customer's statement are one machine, whose control board was replaced.
type Repair struct {
	Owner workload.TenantName `json:"owner"`
	Site  workload.SiteName   `json:"site,omitempty"`
	// Former lists the names of the machine before the replacement, that of its old board first. Machine is its name since.
	Former  []MachineName `json:"former"`
	Machine MachineName   `json:"machine"`
	// The ledger counted the machine under two names from From on. Until is the time of the replacement. Both use the market clock.
	From  workload.Instant `json:"from"`
	Until workload.Instant `json:"until"`
}

// MachineName identifies a row among a statement's machines.
type MachineName struct {
	Device workload.DeviceID `json:"device"`
	MAC    string            `json:"mac,omitempty"`
}

func (d *Device) machineName() MachineName { return MachineName{d.ID, d.Seat.MAC} }

// maxGoneDelay is how long a node may take to notice that a machine is unplugged, in milliseconds.
const maxGoneDelay = 10 * 60_000

// trackPresence keeps the two times by which a later replacement tells a new board from a machine of its own.
func (s *State) trackPresence(old, d *Device) {
	if d.Hosting == nil || !d.IsNetworkASIC() || !s.Has(FeatureBoards) {
		d.HostedSince = 0
		d.GoneSince = 0
		return
	}
	if d.Owner() != old.Owner() {
		d.HostedSince = s.At
		d.GoneSince = 0
	}
	switch {
	case d.SeemsGone() && d.GoneSince == 0:
		d.GoneSince = s.At
	case !d.SeemsGone() && d.Use.Kind != workload.Unknown:
		d.GoneSince = 0
	}
}

// recordRepair joins a customer's machine with the devices under which its new board was listed, and takes back their fees.
// A device that was in the contract while the machine still answered is another machine, which has only given its board.
func (s *State) recordRepair(machine, repaired *Device, listed []Device) {
	if machine.Hosting == nil {
		return
	}
	r := Repair{Owner: machine.Owner(), Site: machine.Site, Former: []MachineName{machine.machineName()}, Machine: repaired.machineName(),
		From: s.At, Until: s.At}
	for _, other := range listed {
		if other.Owner() != r.Owner || machine.GoneSince == 0 || other.HostedSince < machine.GoneSince-maxGoneDelay {
			continue
		}
		twiceFrom := max(other.HostedSince, machine.HostedSince)
		r.Former = append(r.Former, other.machineName())
		r.From = min(r.From, twiceFrom)
		s.refundFee(&other, twiceFrom, fmt.Sprintf("%s was the new control board of %s", other.ID, machine.ID))
	}
	s.Repairs = append(slices.Clip(s.Repairs), r)
}

// refundFee takes a device out of the machine fees of the hours that have ended since an instant.
func (s *State) refundFee(d *Device, since workload.Instant, reason string) {
	if !s.keepsStatements() {
		return
	}
	span := workload.Window{From: market.HourOf(since), Until: market.HourOf(s.At)}
	billed := s.chargesOf(span)
	isFee := func(l ledger.Line) bool {
		return l.Use == revenue.UseMachineFee && l.Tenant == d.Owner() && l.Site == d.Site && l.Sim == d.Sim
	}
	for h := range s.Book.EditEnded(span) {
		if i := slices.IndexFunc(h.Lines, isFee); i >= 0 {
			h.Lines[i].Held = max(h.Lines[i].Held-h.Millis, 0)
		}
	}
	s.restate(span, billed, restatement{tenant: d.Owner(), reason: reason})
}

// RepairsIn lists a customer's repairs that concern a month, as yyyymm. Their times are clipped to the month's ended hours.
func (s *State) RepairsIn(tenant workload.TenantName, month int) (repairs []Repair) {
	for _, r := range s.Repairs {
		if r.Owner != tenant {
			continue
		}
		span := MonthIn(zoneOf(s.Policy, r.Site), month)
		if r.Until < span.From || r.From >= span.Until {
			continue
		}
		r.From = max(r.From, span.From)
		r.Until = max(min(r.Until, span.Until, market.HourOf(s.At)), r.From)
		repairs = append(repairs, r)
	}
	return repairs
}
