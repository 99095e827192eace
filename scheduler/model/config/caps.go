package config

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// SiteCap is what a site may draw at an instant, at the meter, and the document
// that lowers its own cap to it; negative where there is no cap. price is what
// energy costs then, nil where that is not known: the promise of a Calendar with
// a strike then holds.
func (s *Set) SiteCap(name workload.SiteName, at workload.Instant, price *int64) (limit int64, by string) {
	limit = -1
	doc := s.Site(name)
	if doc == nil {
		return limit, by
	}
	if doc.Power.Cap > 0 {
		limit = doc.Power.Cap
	}
	lower := func(to int64, document string) {
		if limit < 0 || to < limit {
			limit, by = to, document
		}
	}
	for d := range s.OfKind(KindCalendar) {
		c := d.Calendar
		if bound, ok := c.Bound(doc); ok && c.Applies(name, doc) && c.Strike.mayCall(price) && c.BindsAt(at, doc.Location()) {
			lower(bound, d.Name)
		}
	}
	for d := range s.OfKind(KindOverride) {
		if o := d.Override; o.Power != nil && o.ActiveAt(at) && o.Scope.ofSite(name) {
			lower(o.Power.To, d.Name)
		}
	}
	return limit, by
}

// mayCall tells whether the grid may call on a promise at a price of energy.
func (s *Strike) mayCall(price *int64) bool {
	return s == nil || price == nil || *price >= s.Low.Micro && *price <= s.High.Micro
}

// ofSite reports whether a scope is a whole site, this one among others.
func (s *Scope) ofSite(name workload.SiteName) bool {
	return s == nil || s.Device == "" && s.Node == "" && s.Hall == "" && (s.Site == "" || s.Site == name)
}

// HallCap is what a hall may draw at an instant, at the meter; negative where it
// has no cap of its own.
func (s *Set) HallCap(site workload.SiteName, hall workload.HallName, at workload.Instant) (limit int64, by string) {
	limit = -1
	if doc := s.Site(site); doc != nil {
		if h := doc.Hall(hall); h != nil && h.Cap > 0 {
			limit = h.Cap
		}
	}
	if hall == "" {
		return limit, ""
	}
	return s.orderedCap(limit, Scope{Site: site, Hall: hall}, at)
}

// RackCap is what a rack may draw at an instant, at the meter; negative where it
// has no cap of its own.
func (s *Set) RackCap(site workload.SiteName, hall workload.HallName, rack workload.RackName, at workload.Instant) (limit int64, by string) {
	limit = -1
	if doc := s.Site(site); doc != nil && doc.Hall(hall) != nil {
		for _, r := range doc.Hall(hall).Racks {
			if r.Name == rack && r.Cap > 0 {
				limit = r.Cap
			}
		}
	}
	if rack == "" {
		return limit, ""
	}
	return s.orderedCap(limit, Scope{Site: site, Hall: hall, Rack: rack}, at)
}

// orderedCap lowers the cap of a hall or rack by the Overrides for exactly that place.
func (s *Set) orderedCap(own int64, place Scope, at workload.Instant) (limit int64, by string) {
	limit = own
	for d := range s.OfKind(KindOverride) {
		o := d.Override
		if o.Power == nil || !o.ActiveAt(at) || o.Scope == nil || *o.Scope != place {
			continue
		}
		if limit < 0 || o.Power.To < limit {
			limit, by = o.Power.To, d.Name
		}
	}
	return limit, by
}

// CapEdges lists the instants after one and before another at which a cap of a
// site or of its halls and racks may change, in order.
func (s *Set) CapEdges(name workload.SiteName, from, until workload.Instant) []workload.Instant {
	doc := s.Site(name)
	if doc == nil {
		return nil
	}
	var out []workload.Instant
	add := func(at workload.Instant) {
		if at > from && at < until {
			out = append(out, at)
		}
	}
	for d := range s.OfKind(KindCalendar) {
		c := d.Calendar
		if c.Reduce == nil || !c.Applies(name, doc) {
			continue
		}
		for at, n := from, 0; n < maxEdges; n++ {
			edge, more := c.NextEdge(at, doc.Location())
			if !more || edge.Add(-c.Lead()) >= until {
				break
			}
			add(edge)
			add(edge.Add(-c.Lead()))
			at = edge
		}
	}
	for d := range s.OfKind(KindOverride) {
		if d.Override.Power != nil {
			add(d.Override.From)
			add(d.Override.Until)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// maxEdges bounds what a calendar of many short windows may ask for.
const maxEdges = 256
