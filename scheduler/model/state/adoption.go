package state

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// A new machine may be a customer's whose contract is late. Sluice therefore writes pools only into an adopted machine,
// and controls any other for power alone.

// slotEvidence is what a machine's slots say about its adoption.
type slotEvidence struct {
	// consents says that the machine needs no person's word.
	consents bool
	// unknown says that it has an account of no Pool, or is hidden.
	unknown bool
	// hidden says that no preview can show whose it is, so that no change of the policy adopts it.
	hidden bool
}

func (p *Payees) has(party workload.Party) bool {
	return slices.ContainsFunc(p.Slots, func(slot Payee) bool { return slot.Party == party })
}

// readSlots weighs a machine's slots. Only the accounts of Pools consent, because Sluice would write those itself.
func (r payeeRule) readSlots(d *Device, last, p *Payees) (e slotEvidence) {
	if last.Adopted && last.Owner == p.Owner {
		return e
	}
	anonymous := len(p.Slots) == 0 || (d.Seat.MAC == "" && r.set.ListsMACs())
	e.hidden = d.Slots == workload.UnreadSlots || (anonymous && p.Owner == "" && r.sites.has(d.Site))
	e.unknown = e.hidden || slices.ContainsFunc(p.Slots, func(slot Payee) bool {
		return slot.Source != "" || slot.Party == workload.PartyUnlisted || slot.Party == workload.PartyStranger
	})
	sameAccount := func(a, b Payee) bool { return a.Account == b.Account }
	// Sluice may have written these accounts for a former owner.
	inherited := p.Transferred && p.Owner == "" && slices.EqualFunc(p.Slots, last.Slots, sameAccount)
	e.consents = !e.unknown && !inherited && !p.has(workload.PartyCustomer)
	return e
}

// wantsPools reports whether the policy would have Sluice write a machine's pools, if it were adopted.
func (r payeeRule) wantsPools(d *Device) bool {
	return d.policyControl(r.set) == workload.ControlFull && d.PricingPool(r.set, "") != ""
}

// decideAdoption fills in the fields of p that say whether Sluice may write the machine's pools.
func (r payeeRule) decideAdoption(d *Device, last, p *Payees, e slotEvidence) {
	sameOwner := last.Owner == p.Owner
	if p.Adopted = last.Adopted && sameOwner; p.Adopted {
		return
	}
	wanted := r.wantsPools(d)
	switch {
	case e.consents:
		p.Adopted = true
	case !r.asks(d):
		p.Adopted = wanted
	case !p.Transferred && r.adoptedInAdvance(d):
		p.Adopted = true
	case !r.edited || e.hidden:
	case sameOwner:
		p.Adopted = wanted && !last.Wanted
	default: // A MAC that is missing from a contract may be a typo, so the host takes only a plain sale.
		p.Adopted = wanted && (p.Owner != "" || (!e.unknown && !r.strayMACs()[last.Owner]))
	}
	p.Wanted = wanted && !p.Adopted
	p.Protected = !p.Adopted && r.asks(d)
}

// tenantsWithStrayMACs returns the set of tenants whose contract has a MAC of no known machine, as after a typo.
func (s *State) tenantsWithStrayMACs(set *config.Set) map[workload.TenantName]bool {
	known, tenants := map[string]bool{}, map[workload.TenantName]bool{}
	for _, d := range s.Devices.Refs() { // The order does not matter for a set.
		known[d.Seat.MAC] = true
	}
	for d := range set.OfKind(config.KindTenant) {
		for _, machines := range d.Tenant.Machines {
			if slices.ContainsFunc(machines.MACs, func(mac string) bool { return !known[mac] }) {
				tenants[workload.TenantName(d.Name)] = true
			}
		}
	}
	return tenants
}

// asks reports whether a machine's unknown accounts need a person's word.
func (r payeeRule) asks(d *Device) bool {
	site := r.set.Site(d.Site)
	switch {
	case r.set.Cluster().Payout != nil:
		return false
	case site == nil:
		return r.asksByDefault
	case site.Adopt == "":
		return r.asksByDefault
	}
	return site.Adopt == config.AdoptAsk
}

// adoptedInAdvance reports whether the machine's Site names it.
func (r payeeRule) adoptedInAdvance(d *Device) bool {
	site := r.set.Site(d.Site)
	return site != nil && slices.Contains(site.AdoptedMACs, d.Seat.MAC)
}

// AdoptsByDefault reports whether a customer's ASIC stands at a site that replaces unknown accounts only because the
// cluster was upgraded.
func (s *State) AdoptsByDefault(d *Device) bool {
	if d.Hosting == nil || d.Payees == nil || s.BeganWith(FeaturePayees) || s.Policy.Cluster().Payout != nil {
		return false
	}
	site := s.Policy.Site(d.Site)
	return site != nil && site.Adopt == ""
}

// AwaitsAdoption reports whether only a person's word is missing for Sluice to write the machine's pools.
func (d *Device) AwaitsAdoption() bool {
	return d.Payees != nil && d.Payees.Protected && d.Payees.Wanted
}

// HidesItsOwner reports whether a machine among customers' refuses the login that would show its MAC. An adoption would take
// effect with that login, and so before a contract could claim the machine.
func (d *Device) HidesItsOwner() bool {
	refusesLogin := d.HasCondition(workload.FaultLoginRefused) || d.Failed.refusedLogin()
	return d.Payees != nil && d.Payees.Anonymous && d.Seat.MAC == "" && refusesLogin
}

// DevicesAdopted is a person's word that Sluice may replace the accounts in some ASICs.
type DevicesAdopted struct {
	Devices []workload.DeviceID `json:"devices"`
}

// applyAdopted skips the devices that await no adoption, so that a repeated command does no harm.
func (s *State) applyAdopted(c DevicesAdopted) Result {
	for _, id := range c.Devices {
		if d, known := s.Devices.Get(id); known && d.AwaitsAdoption() {
			d.Payees = d.Payees.adopted()
			s.put(d)
			s.touch(d.Node)
		}
	}
	return Result{}
}

func (p *Payees) adopted() *Payees {
	next := *p
	next.Adopted = true
	next.Protected = false
	next.Wanted = false
	next.Unclaimed = false
	next.Anonymous = false
	return &next
}
