package metering

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// place names a site, a hall of it or a rack, by leaving out what is below.
type Place struct {
	Site workload.SiteName
	Hall workload.HallName
	Rack workload.RackName
}

func (p Place) Compare(q Place) int {
	return cmp.Or(cmp.Compare(p.Site, q.Site), cmp.Compare(p.Hall, q.Hall), cmp.Compare(p.Rack, q.Rack))
}

// draw is what a place draws now, against what it may.
type Draw struct {
	Place
	Watts, Silent, Devices int64
	CapW                   int64 // negative: none
	By                     string
	drawParts
}

// Draws adds up every site and hall, and the racks that have a cap, in the order
// of a tree.
func (f *Snapshot) Draws(now workload.Instant) []Draw {
	at := map[Place]*Draw{}
	add := func(p Place, capW int64, by string) {
		at[p] = &Draw{Place: p, CapW: capW, By: by}
	}
	site := func(name workload.SiteName) {
		var price *int64
		if micro, known := f.View.EnergyPrice(name); known {
			price = &micro
		}
		capW, by := f.View.Policy.SiteCap(name, now, price)
		add(Place{Site: name}, capW, by)
	}
	hall := func(name workload.SiteName, hall workload.HallName) {
		capW, by := f.View.Policy.HallCap(name, hall, now)
		add(Place{Site: name, Hall: hall}, capW, by)
	}
	for d := range f.View.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		site(name)
		for _, h := range d.Site.Power.Halls {
			hall(name, h.Name)
			for _, r := range h.Racks {
				if r.Cap > 0 {
					add(Place{name, h.Name, r.Name}, r.Cap, "")
				}
			}
		}
	}
	// above lists the site, hall and rack that count a device.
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
		if zones = append(zones, at[Place{Site: p.Site, Hall: p.Hall}]); p.Rack != "" && at[p] != nil {
			zones = append(zones, at[p])
		}
		return zones
	}
	solo, counted := map[workload.CoinName]bool{}, map[Place][]*Draw{}
	for _, d := range f.View.Devices.All() { // sums: order does not matter
		p := Place{d.Site, d.Hall, d.Rack}
		zones := counted[p]
		if zones == nil {
			zones = above(p)
			counted[p] = zones
		}
		s := f.Sample(d)
		w, estimated := f.Watts(d, s)
		is := f.partsOf(&d, &s, w, estimated, solo)
		for _, z := range zones {
			z.Devices++
			z.Watts += w
			z.add(is)
			if d.Use.Kind == workload.Unknown {
				z.Silent += w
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

// Sheds says of each place how much less it would draw if all that mines there were
// parked. What is not heard cannot be told to.
func (f *Snapshot) Sheds() map[Place]int64 {
	out := map[Place]int64{}
	for _, d := range f.View.Devices.All() { // sums: order does not matter
		if d.Use.Kind != workload.Mining {
			continue
		}
		w, _ := f.Watts(d, f.Sample(d))
		less := max(w-f.Rater.Rate(&d).Rest(), 0)
		out[Place{Site: d.Site}] += less
		if d.Hall != "" {
			out[Place{Site: d.Site, Hall: d.Hall}] += less
			if d.Rack != "" {
				out[Place{d.Site, d.Hall, d.Rack}] += less
			}
		}
	}
	return out
}
