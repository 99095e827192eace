package nodeplan

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Outlook is what the calendars, overrides and tariff of each site hold for the time that
// a node may be alone. It depends on no single node, so that drawing up the plans
// of a whole fleet asks each calendar once. It outlives views, so it holds only windows and sums.
type Outlook struct {
	Edition state.Edition    // of the policy
	At      workload.Instant // market clock

	horizon workload.Instant // Bans and caps reach this far.
	week    *Outlook         // It has the longer horizon, once a node has needed it.

	bans  map[workload.SiteName][]workload.Window
	zones map[zone][]share
	rooms map[zone]*zoneRoom
	ramps map[workload.SiteName]Ramps
	slots map[workload.SiteName]slots // The next outlook inherits them.
	// curtailed holds the racks whose power an Override limits, now or later.
	curtailed map[zone]bool
	filled    map[workload.SiteName]bool // These sites have a filled node.
	meters    map[zone][]meterOrder
	atMeters  *config.Set // It is the policy without the orders of meters, once it was needed.
}

// outlookView joins an outlook and the view from which one answer reads all its nodes, devices and jobs.
type outlookView struct {
	*Outlook
	view *state.View
}

func (o *Outlook) on(v *state.View) outlookView { return outlookView{o, v} }

// zone is a site, or one of its halls or racks.
type zone struct {
	site workload.SiteName
	hall workload.HallName
	rack workload.RackName
}

// holds reports whether a device that is not offline stands in the zone.
func (z zone) holds(d *state.Device) bool {
	return d.Site == z.site && (z.hall == "" || d.Hall == z.hall) && (z.rack == "" || d.Rack == z.rack) && d.Use.Kind != workload.Offline
}

// share is the part of what a zone draws for mining now that fits under a cap.
type share struct {
	workload.Window
	part workload.PPM
}

// NewOutlook looks ahead from an instant of the market clock.
func NewOutlook(v *state.View, from workload.Instant) *Outlook {
	curtailed := map[zone]bool{}
	for d := range v.Policy.OfKind(config.KindOverride) {
		if s := d.Override.Scope; d.Override.Power != nil && s != nil && s.Rack != "" {
			curtailed[zone{s.Site, s.Hall, s.Rack}] = true
		}
	}
	return &Outlook{Edition: v.Edition(), At: from, bans: map[workload.SiteName][]workload.Window{}, zones: map[zone][]share{},
		rooms: map[zone]*zoneRoom{}, ramps: map[workload.SiteName]Ramps{}, slots: map[workload.SiteName]slots{},
		horizon: BanHorizon, curtailed: curtailed, meters: meterOrders(v.Policy), filled: filledSites(v)}
}

// Bans lists the windows in which a site must not mine.
func (o outlookView) Bans(site workload.SiteName) []workload.Window {
	w, known := o.bans[site]
	if !known {
		w = bansAhead(o.view.Effective().Set, site, o.At, o.At+o.horizon, config.ActivityMine, config.ActivityPool)
		o.bans[site] = w
	}
	return w
}

// bansOn are those that bind a node. One that mines without a pool alone may go on
// where only pools are forbidden.
func (o outlookView) bansOn(site workload.SiteName, as []workload.Assignment) []workload.Window {
	solo := false
	for _, a := range as {
		if a.AsFound || a.Control == workload.ControlPower || (a.Mine != nil && a.Mine.KeepsPools) { // It mines for a pool of its own.
			return o.Bans(site)
		}
	}
	for _, a := range as {
		if a.Mine != nil {
			if solo = market.Solo(o.view.Policy, a.Mine.Coin); !solo {
				break
			}
		}
	}
	if solo {
		return bansAhead(o.view.Policy, site, o.At, o.At+o.horizon, config.ActivityMine)
	}
	return o.Bans(site)
}

// caps are a node's parts of the caps above it, which add up to no more than them
// as long as every node keeps its own: what cannot give way and what idles is
// taken out of a cap first, the rest is shared in proportion.
func (o outlookView) caps(node state.Node, as []workload.Assignment) []workload.Cap {
	var train, mine workload.BoardWatts
	for _, a := range as {
		switch {
		case a.Train != nil:
			train += a.Train.Watts
		case a.Mine != nil:
			mine += a.Mine.Draw()
		case a.AsFound && !a.Counted:
			mine += o.view.Rate(o.view.Policy, o.view.Devices.Ref(a.Device)).WorkingWatts()
		}
	}
	var out []workload.Cap
	for _, s := range o.sharesOf(node) {
		var watts workload.BoardWatts
		if s.part > 0 { // Otherwise the jobs may exceed the cap, and no miner may take the place of one that ends.
			watts = train + mine.Share(s.part, workload.Down)
		}
		out = append(out, workload.Cap{Window: s.Window, Watts: watts})
	}
	return out
}

// rackOf returns the curtailed rack that holds all devices of a node. A node's cap binds all its devices, so a
// node with miners in several racks leaves the cap of each to the decision.
func (o outlookView) rackOf(node state.Node) (rack zone, whole bool) {
	if len(o.curtailed) == 0 {
		return zone{}, false
	}
	for i, id := range node.Devices {
		d := o.view.Devices.Ref(id)
		here := zone{d.Site, d.Hall, d.Rack}
		if i > 0 && here != rack {
			return zone{}, false
		}
		rack = here
	}
	return rack, o.curtailed[rack]
}

// maxWindows bounds the bans of a plan, and its caps for one zone.
const maxWindows = 64

// shares lists the windows in which a zone's cap is below what it draws now.
func (o outlookView) shares(z zone) []share {
	out, known := o.zones[z]
	if known {
		return out
	}
	until := o.At + o.horizon
	edges := o.view.Policy.CapEdges(z.site, o.At, until)
	lines := o.peakLines(z)
	metered := len(o.meters[z]) > 0
	if len(edges)+len(lines) > 0 || metered || o.filled[z.site] { // a cap that never changes is the decision's affair
		fixed, mining, idle := o.draw(z)
		if metered {
			mining = max(mining, o.mostMining(z, fixed))
		}
		rise, kept := o.ownersReserve(z)
		fixed, idle = fixed+rise, idle+kept
		from := o.At
		for _, edge := range withEdgesOf(lines, append(edges, until)) {
			limit, by := o.limitAlone(z, from)
			limit, by = lowestLine(lines, from, limit, by)
			if limit >= 0 && fixed+mining > limit && mining > 0 && len(out) < maxWindows {
				part := workload.PPM(workload.MulDiv(max(limit-fixed-idle, 0), int64(workload.One), mining, workload.Down))
				if n := len(out); n > 0 && out[n-1].Until == from && out[n-1].part == part {
					out[n-1].Until = edge
				} else {
					out = append(out, share{workload.Window{From: from, Until: edge, Name: by}, part})
				}
			}
			from = edge
		}
	}
	if (metered || o.filled[z.site]) && len(out) > 0 && out[0].From == o.At {
		out[0].From = 0
	}
	o.zones[z] = out
	return out
}

func (o outlookView) limit(policy *config.Set, z zone, at workload.Instant) (int64, string) {
	if z.rack != "" {
		return policy.RackCap(z.site, z.hall, z.rack, at)
	}
	if z.hall != "" {
		return policy.HallCap(z.site, z.hall, at)
	}
	var price *int64
	if e := o.view.Book.Energy[z.site]; e.Now.Known {
		price = &e.Now.MicroPerKWh
		for _, s := range e.Ahead {
			if s.At <= at {
				if price = &s.MicroPerKWh; !s.Known {
					price = nil
				}
			}
		}
	}
	return policy.SiteCap(z.site, at, price)
}

// draw is what a zone is ordered to draw, at the meter: what stays whatever the
// cap, what mining draws, and how much of that is left where it has given way.
func (o outlookView) draw(z zone) (fixed, mining, idle int64) {
	rater := o.view.Rater(o.view.Policy)
	for _, d := range o.view.Devices.Refs() { // a sum: order does not matter
		if !z.holds(d) {
			continue
		}
		rating := rater.Rate(d)
		draw := power.Of(d, rating, power.Ordered, o.At)
		yields := d.Assigned.Kind == workload.Mining || (d.Defies.Cause == "" && rating.Unmanaged())
		if !yields {
			fixed += draw.Total()
			continue
		}
		fixed += draw.Fixed
		mining += max(draw.Total()-draw.Fixed, 1) // A miner that has disobeyed still needs its cap.
		idle += draw.Resting + draw.Margin
	}
	return fixed, mining, idle
}

// bansAhead lists the windows in which one of some activities is forbidden at a site.
func bansAhead(set *config.Set, name workload.SiteName, from, until workload.Instant, activities ...config.Activity) []workload.Window {
	site := set.Site(name)
	if site == nil {
		return nil
	}
	var out []workload.Window
	for d := range set.OfKind(config.KindCalendar) {
		c := d.Calendar
		if !slices.ContainsFunc(activities, c.Forbidding) || !c.Applies(name, site) {
			continue
		}
		zone := site.Location()
		for at := from; at < until && len(out) < maxWindows; {
			edge, more := c.NextEdge(at, zone)
			if !more || edge > until {
				edge = until
			}
			if c.ActiveAt(at, zone) {
				out = append(out, workload.Window{From: at, Until: edge, Name: d.Name})
			}
			at = edge
		}
	}
	return out
}
