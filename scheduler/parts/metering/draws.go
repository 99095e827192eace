package metering

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// Place is a site, a hall or a rack. The fields below its level are empty.
type Place struct {
	Site workload.SiteName
	Hall workload.HallName
	Rack workload.RackName
}

// Path is the place as pages name it: "site/hall/rack". A part without a name is "-".
func (p Place) Path() string {
	return string(cmp.Or(p.Site, "-")) + "/" + string(cmp.Or(p.Hall, "-")) + "/" + string(cmp.Or(p.Rack, "-"))
}

// Compare orders places as a tree: each site before its halls, and each hall before its racks.
func (p Place) Compare(q Place) int {
	return cmp.Or(cmp.Compare(p.Site, q.Site), cmp.Compare(p.Hall, q.Hall), cmp.Compare(p.Rack, q.Rack))
}

// Draw is the present power consumption of a site, hall or rack, with its power cap.
type Draw struct {
	Place
	Watts, Devices int64
	// Silent is the part of Watts that is assumed for devices whose nodes have stopped reporting.
	Silent int64
	// Sheddable is the watts that parking the miners would save. It excludes devices whose nodes have stopped
	// reporting, as no command reaches them.
	Sheddable int64
	// CapW is negative if the place has no cap. CapBy names the document that lowers the cap.
	CapW  int64
	CapBy string
	drawBreakdown
}

// Estimated returns the part of Watts that nobody measures.
func (d Draw) Estimated() int64 { return d.estimated }

// Draws returns the draw of every site, every hall and every capped rack, ordered by Compare.
func (s *Summary) Draws(now workload.Instant) []Draw {
	at := map[Place]*Draw{}
	add := func(p Place, capW int64, by string) {
		at[p] = &Draw{Place: p, CapW: capW, CapBy: by}
	}
	site := func(name workload.SiteName) {
		var price *int64
		if micro, known := s.View.EnergyPrice(name); known {
			price = &micro
		}
		capW, by := s.View.Policy.SiteCap(name, now, price)
		add(Place{Site: name}, capW, by)
	}
	hall := func(name workload.SiteName, hall workload.HallName) {
		capW, by := s.View.Policy.HallCap(name, hall, now)
		add(Place{Site: name, Hall: hall}, capW, by)
	}
	rack := func(p Place) {
		if capW, by := s.View.Policy.RackCap(p.Site, p.Hall, p.Rack, now); capW >= 0 {
			add(p, capW, by)
		}
	}
	for d := range s.View.Policy.OfKind(config.KindOverride) {
		if o := d.Override; o.Power != nil && o.Scope != nil && o.Scope.Rack != "" {
			rack(Place{o.Scope.Site, o.Scope.Hall, o.Scope.Rack})
		}
	}
	for d := range s.View.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		site(name)
		for _, h := range d.Site.Power.Halls {
			hall(name, h.Name)
			for _, r := range h.Racks {
				if p := (Place{name, h.Name, r.Name}); r.Cap > 0 && at[p] == nil {
					add(p, r.Cap, "")
				}
			}
		}
	}
	// above returns the site's, hall's and rack's totals to which a device at p is added.
	above := func(p Place) []*Draw {
		if at[Place{Site: p.Site}] == nil {
			site(p.Site)
		}
		zones := []*Draw{at[Place{Site: p.Site}]}
		if p.Hall == "" {
			return zones
		}
		if at[Place{Site: p.Site, Hall: p.Hall}] == nil {
			hall(p.Site, p.Hall)
		}
		zones = append(zones, at[Place{Site: p.Site, Hall: p.Hall}])
		if p.Rack != "" && at[p] != nil {
			zones = append(zones, at[p])
		}
		return zones
	}
	counted := map[Place][]*Draw{}
	for _, g := range s.Groups {
		zones := counted[g.Place]
		if zones == nil {
			zones = above(g.Place)
			counted[g.Place] = zones
		}
		for _, z := range zones {
			z.Devices += int64(len(g.Devices))
			z.Watts += g.Watts
			z.Sheddable += g.Sheddable
			z.add(g.parts)
			if g.Use == workload.Unknown {
				z.Silent += g.Watts
			}
		}
	}
	out := make([]Draw, 0, len(at))
	for _, z := range at {
		out = append(out, *z)
	}
	slices.SortFunc(out, func(a, b Draw) int { return a.Compare(b.Place) })
	return out
}
