package config

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Owns reports whether a device is one of the tenant's machines. Its seat holds the hall and
// rack of its node where it has none of its own.
func (t *Tenant) Owns(site workload.SiteName, node workload.NodeID, seat workload.Seat) bool {
	return t != nil && slices.ContainsFunc(t.Machines, func(m Machines) bool {
		return m.hasPlace(site, node, seat) && (len(m.MACs) == 0 || slices.Contains(m.MACs, seat.MAC))
	})
}

func (m *Machines) hasPlace(site workload.SiteName, node workload.NodeID, seat workload.Seat) bool {
	return (m.Site == "" || m.Site == site) && (m.Hall == "" || m.Hall == seat.Hall) && (m.Rack == "" || m.Rack == seat.Rack) &&
		(m.Node == "" || m.Node == node)
}

// breadth orders places: a rack, a node, a hall, a site. A node's agent may serve the ASICs of several racks.
func (m *Machines) breadth() int {
	return slices.Index([]bool{m.Rack != "" && m.Node != "", m.Rack != "", m.Node != "", m.Hall != "", true}, true)
}

// Owners is an index of the tenants' machines.
type Owners struct {
	byMAC   map[string][]ownerEntry
	byPlace []ownerEntry // The narrowest comes first.
}

type ownerEntry struct {
	*Machines
	tenant workload.TenantName
}

// Owners builds the index.
func (s *Set) Owners() Owners {
	o := Owners{byMAC: map[string][]ownerEntry{}}
	for d := range s.OfKind(KindTenant) {
		for i := range d.Tenant.Machines {
			e := ownerEntry{&d.Tenant.Machines[i], workload.TenantName(d.Name)}
			for _, mac := range e.MACs {
				o.byMAC[mac] = append(o.byMAC[mac], e)
			}
			if len(e.MACs) == 0 {
				o.byPlace = append(o.byPlace, e)
			}
		}
	}
	slices.SortStableFunc(o.byPlace, func(a, b ownerEntry) int { return a.breadth() - b.breadth() })
	return o
}

// Of returns a device's owner, or "". A MAC goes before a place, and a narrow place before a wide one.
func (o Owners) Of(site workload.SiteName, node workload.NodeID, seat workload.Seat) workload.TenantName {
	for _, entries := range [][]ownerEntry{o.byMAC[seat.MAC], o.byPlace} {
		for _, e := range entries {
			if e.hasPlace(site, node, seat) {
				return e.tenant
			}
		}
	}
	return ""
}

// ListsMACs reports whether any tenant's machines are named by their MAC addresses.
func (s *Set) ListsMACs() bool {
	for d := range s.OfKind(KindTenant) {
		if slices.ContainsFunc(d.Tenant.Machines, func(m Machines) bool { return len(m.MACs) > 0 }) {
			return true
		}
	}
	return false
}
