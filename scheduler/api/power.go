package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/ledger"
	nodeplan "github.com/sluice-project/sluice/scheduler/nodeplan"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// place names a site, a hall of it or a rack, by leaving out what is below.
type place struct {
	site workload.SiteName
	hall workload.HallName
	rack workload.RackName
}

func (p place) compare(q place) int {
	return cmp.Or(cmp.Compare(p.site, q.site), cmp.Compare(p.hall, q.hall), cmp.Compare(p.rack, q.rack))
}

// draw is what a place draws now, against what it may.
type draw struct {
	place
	watts, silent, devices int64
	capW                   int64 // negative: none
	by                     string
	drawParts
}

// draws adds up every site and hall, and the racks that have a cap, in the order
// of a tree.
func (f *fleet) draws(now workload.Instant) []draw {
	at := map[place]*draw{}
	add := func(p place, capW int64, by string) {
		at[p] = &draw{place: p, capW: capW, by: by}
	}
	site := func(name workload.SiteName) {
		var price *int64
		if micro, known := f.v.EnergyPrice(name); known {
			price = &micro
		}
		capW, by := f.v.Policy.SiteCap(name, now, price)
		add(place{site: name}, capW, by)
	}
	hall := func(name workload.SiteName, hall workload.HallName) {
		capW, by := f.v.Policy.HallCap(name, hall, now)
		add(place{site: name, hall: hall}, capW, by)
	}
	for d := range f.v.Policy.OfKind(config.KindSite) {
		name := workload.SiteName(d.Name)
		site(name)
		for _, h := range d.Site.Power.Halls {
			hall(name, h.Name)
			for _, r := range h.Racks {
				if r.Cap > 0 {
					add(place{name, h.Name, r.Name}, r.Cap, "")
				}
			}
		}
	}
	// above lists the site, hall and rack that count a device.
	above := func(p place) []*draw {
		if at[place{site: p.site}] == nil {
			site(p.site)
		}
		zones := []*draw{at[place{site: p.site}]}
		if p.hall == "" {
			return zones
		}
		if at[place{site: p.site, hall: p.hall}] == nil {
			hall(p.site, p.hall)
		}
		if zones = append(zones, at[place{site: p.site, hall: p.hall}]); p.rack != "" && at[p] != nil {
			zones = append(zones, at[p])
		}
		return zones
	}
	solo, counted := map[workload.CoinName]bool{}, map[place][]*draw{}
	for _, d := range f.v.Devices.All() { // sums: order does not matter
		p := place{d.Site, d.Hall, d.Rack}
		zones := counted[p]
		if zones == nil {
			zones = above(p)
			counted[p] = zones
		}
		s := f.sample(d)
		w, estimated := f.watts(d, s)
		is := f.partsOf(&d, &s, w, estimated, solo)
		for _, z := range zones {
			z.devices++
			z.watts += w
			z.add(is)
			if d.Use.Kind == workload.Unknown {
				z.silent += w
			}
		}
	}
	out := make([]draw, 0, len(at))
	for _, z := range at {
		out = append(out, *z)
	}
	slices.SortFunc(out, func(a, b draw) int { return a.compare(b.place) })
	return out
}

// sheds says of each place how much less it would draw if all that mines there were
// parked. What is not heard cannot be told to.
func (f *fleet) sheds() map[place]int64 {
	out := map[place]int64{}
	for _, d := range f.v.Devices.All() { // sums: order does not matter
		if d.Use.Kind != workload.Mining {
			continue
		}
		w, _ := f.watts(d, f.sample(d))
		less := max(w-f.rater.Rate(&d).Rest(), 0)
		out[place{site: d.Site}] += less
		if d.Hall != "" {
			out[place{site: d.Site, hall: d.Hall}] += less
			if d.Rack != "" {
				out[place{d.Site, d.Hall, d.Rack}] += less
			}
		}
	}
	return out
}

func (o *operator) GetPower(ctx context.Context, req *sluicev1.GetPowerRequest) (*sluicev1.Power, error) {
	m, err := o.getPower(ctx, req)
	return answer(o, "GetPower", m, err)
}

func (o *operator) getPower(ctx context.Context, req *sluicev1.GetPowerRequest) (*sluicev1.Power, error) {
	n, err := hoursOf(req.GetHours(), maxTimelineHours)
	if err != nil {
		return nil, err
	}
	v := o.core.View()
	now, _ := o.clock(v)
	from := now - workload.Instant(n)*workload.HourMillis
	f := o.fleet(v)
	m := &sluicev1.Power{FromMs: int64(from), ToMs: int64(now), Currency: f.currency, StopMs: nodeplan.MinerGrace.Milliseconds()}
	sheds := f.sheds()
	spans, record := o.power.since(from)
	for _, at := range spans {
		m.AtMs = append(m.AtMs, int64(at))
	}
	for _, d := range f.draws(now) {
		z := &sluicev1.PowerZone{Site: string(d.site), Hall: string(d.hall), Rack: string(d.rack), NowW: d.watts, CapW: d.capW, CapBy: d.by,
			ShedW: sheds[d.place], SilentW: d.silent, Devices: d.devices}
		past := record(d.place)
		if over(d.watts, d.capW) > 0 {
			z.OverSinceMs = int64(cmp.Or(past.over, now))
		}
		for _, r := range past.spans {
			z.Watts, z.Caps = append(z.Watts, r.watts), append(z.Caps, r.capW)
		}
		m.Zones = append(m.Zones, z)
	}
	m.Orders = o.powerOrders(ctx, v, now)
	o.core.Book(func(b *ledger.Book) { m.Energy = priceSteps(b, from) })
	m.Lines = o.priceLines(v)
	return m, nil
}

// priceLines reads the newest decision: before the first one there are none.
func (o *operator) priceLines(v *state.View) []*sluicev1.PriceLine {
	r := o.core.Round().Round
	if r == nil || r.Board.View.Edition() != v.Edition() {
		return nil
	}
	var out []*sluicev1.PriceLine
	for _, l := range r.Board.PriceLines() {
		out = append(out, &sluicev1.PriceLine{Site: string(l.Site), Hall: string(l.Hall), Model: string(l.Model), Devices: l.Devices,
			ParksAboveMicroPerKwh: l.Parks, StartsBelowMicroPerKwh: l.Starts})
	}
	return out
}
