package config

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Position is all by which the policy can name a machine. Its Seat has the hall and rack that apply to the machine.
type Position struct {
	Site workload.SiteName
	Node workload.NodeID
	Seat workload.Seat
}

// OwnerAt returns the tenant that owns the machine at a position, or "".
func (s *Set) OwnerAt(p Position) workload.TenantName { return s.Owners().Of(p.Site, p.Node, p.Seat) }

// EditsForBoard returns the documents that must change for a machine with a new control board to keep its owner and
// its terms from a day on.
func (s *Set) EditsForBoard(old, next Position, owner workload.TenantName, day Date) (edited []Document) {
	for d := range s.All() {
		changed := d
		switch {
		case d.Site != nil:
			changed.Site = d.Site.withMAC(old.Seat.MAC, next.Seat.MAC)
		case d.Tenant != nil:
			changed.Tenant = d.Tenant.withBoard(old, next, day, d.Name == string(owner))
		default:
			continue
		}
		if !changed.Equal(d) {
			edited = append(edited, changed)
		}
	}
	return edited
}

// NamesMAC reports whether the tenant lists a MAC on a day or later.
func (t *Tenant) NamesMAC(mac string, day Date) bool {
	return slices.ContainsFunc(t.From(day), func(terms *Tenant) bool {
		return slices.ContainsFunc(terms.Machines, func(m Machines) bool { return slices.Contains(m.MACs, mac) })
	})
}

// withBoard leaves a tenant alone whose lists concern the machine only before the day, because that edit would have no effect.
func (t *Tenant) withBoard(old, next Position, day Date, isOwner bool) *Tenant {
	loses := func(list []Machines) bool { return isOwner && listsPosition(list, old) && !listsPosition(list, next) }
	if !t.NamesMAC(old.Seat.MAC, day) && !slices.ContainsFunc(t.From(day), func(terms *Tenant) bool { return loses(terms.Machines) }) {
		return t
	}
	edit := func(before []Machines) []Machines {
		list := replaceMAC(before, func(m *Machines) *[]string { return &m.MACs }, old.Seat.MAC, next.Seat.MAC)
		if loses(before) && !listsPosition(list, next) { // The tenant owns the machine by a place that the new board lacks.
			return append(slices.Clip(list), Machines{MACs: []string{next.Seat.MAC}})
		}
		return list
	}
	edited := *t
	edited.Machines = edit(t.Machines)
	edited.Schedule = slices.Clone(t.Schedule)
	for i, step := range t.Schedule {
		edited.Schedule[i].Machines = edit(step.Machines)
	}
	return &edited
}

func listsPosition(list []Machines, p Position) bool {
	return (&Tenant{Machines: list}).Owns(p.Site, p.Node, p.Seat)
}

func (s *Site) withMAC(old, next string) *Site {
	edited := *s
	edited.ControlOf = replaceMAC(s.ControlOf, func(r *ControlRule) *[]string { return &r.MACs }, old, next)
	edited.AdoptedMACs = replaceMAC([][]string{s.AdoptedMACs}, func(macs *[]string) *[]string { return macs }, old, next)[0]
	return &edited
}

// replaceMAC puts next in the place of old, and removes its other mentions from a list that names old. An entry that
// loses its last MAC is removed, because it would otherwise name every machine of its place.
func replaceMAC[T any](entries []T, macsOf func(*T) *[]string, old, next string) (edited []T) {
	if !slices.ContainsFunc(entries, func(e T) bool { return slices.Contains(*macsOf(&e), old) }) {
		return entries
	}
	for _, e := range entries {
		macs := macsOf(&e)
		byPlace := len(*macs) == 0
		*macs = slices.DeleteFunc(slices.Clone(*macs), func(mac string) bool { return mac == next })
		for i, mac := range *macs {
			if mac == old {
				(*macs)[i] = next
			}
		}
		if byPlace || len(*macs) > 0 {
			edited = append(edited, e)
		}
	}
	return edited
}
