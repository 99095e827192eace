package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/workload"
)

// A calendar may ask for a least draw. That is a row, which yields to caps, bans and the quota of
// energy. The quota keeps energy back for the floors to come, and the line of the highest draw
// makes room for those that hold.

// floorTier lies behind the quota's row and before the targets that name no tier.
var floorTier = tierOf(quotaTier, inJobs)

// Floor is a calendar's least draw.
type Floor struct {
	Calendar string
	config.Floor
}

// Floors are those that bind a site at an instant.
func Floors(set *config.Set, name workload.SiteName, at workload.Instant) []Floor {
	site := set.Site(name)
	var out []Floor
	for d := range set.OfKind(config.KindCalendar) {
		if c := d.Calendar; site != nil && c.Floor != nil && c.Applies(name, site) && c.BindsAt(at, site.Location()) {
			out = append(out, Floor{d.Name, *c.Floor})
		}
	}
	return out
}

// addFloors adds a row for each floor that the devices which stand aside do not reach alone.
func (rb *rowBuilder) addFloors() {
	for d := range rb.Policy.OfKind(config.KindSite) {
		site := workload.SiteName(d.Name)
		for _, f := range rb.energy.sites.byName[site].floors {
			zone, there := rb.zones.at[zoneKey{site: site, hall: f.Hall}]
			classes, some := rb.stock.scopeOf(&config.Scope{Site: site, Hall: f.Hall})
			if some {
				classes, some = rb.stock.fruitful(classes)
			}
			if !there || !some {
				continue
			}
			if need := min(f.Power, decide.MaxCount*1000) - rb.stock.undecidedIn(rb.zones, zone); need > 0 {
				rb.row(rowName{kind: config.KindCalendar, name: f.Calendar},
					decide.Row{Kind: decide.RowPower, Tier: floorTier, Sense: decide.AtLeast, Limit: need, Zones: []int{zone}, Classes: classes})
			}
		}
	}
}

// above is by how much a floor may take a site above its draw at rest. Devices come whole, so the
// last one may overshoot.
func (eb *energyBuilder) above(site workload.SiteName, f config.Floor) int64 {
	step := int64(0)
	for _, m := range eb.problem.Mining {
		if c := &eb.stock.classes[m.Class]; c.site == site {
			step = max(step, m.WattsMeter-c.idle.Watts)
		}
	}
	if f.Hall != "" {
		return f.Power + step
	}
	return max(f.Power+step-eb.floor(site), 0)
}

// promisedWatts is what the floors that hold now may add to a site's draw at rest.
func (eb *energyBuilder) promisedWatts(site workload.SiteName) int64 {
	var whole, halls int64
	for _, f := range eb.sites.byName[site].floors {
		if f.Hall == "" {
			whole = max(whole, eb.above(site, f.Floor))
		} else {
			halls += eb.above(site, f.Floor)
		}
	}
	return max(whole, halls)
}

// promisedEnergy is the watt-hours that floors may add until an instant.
func (eb *energyBuilder) promisedEnergy(name workload.SiteName, site *config.Site, until workload.Instant) (wattHours int64) {
	for d := range eb.Policy.OfKind(config.KindCalendar) {
		c := d.Calendar
		if c.Floor == nil || !c.Applies(name, site) {
			continue
		}
		spans := c.Spans(eb.Now, until, site.Location())
		for i := range spans {
			spans[i].From = max(spans[i].From.Add(-c.Lead()), eb.Now)
		}
		wattHours = workload.AddClamped(wattHours, workload.MulDiv(eb.above(name, *c.Floor), config.Lasting(spans).Milliseconds(), workload.HourMillis, workload.Up))
	}
	return wattHours
}

// needed says that a floor would be missed if a device of a class drew so much less, if so.
func (r *Round) needed(ci int, less int64, figures ...workload.Figure) (workload.Reason, bool) {
	b := r.Board
	for i, row := range b.Problem.Rows {
		if less <= 0 || b.rows[i].kind != config.KindCalendar || !b.sees(row, ci) || r.draw[row.Zones[0]]-less >= row.Limit {
			continue
		}
		floors := b.sites.byName[b.stock.classes[ci].site].floors
		f := floors[slices.IndexFunc(floors, func(f Floor) bool { return f.Calendar == b.rows[i].name })]
		return workload.Why(workload.CodeFloor, append(slices.Clip(figures), workload.Name("calendar", f.Calendar), workload.Power("at least", f.Power))...), true
	}
	return workload.Reason{}, false
}

// sees reports whether a class stands in a row's scope.
func (b *Board) sees(row decide.Row, ci int) bool {
	zone := b.stock.classes[ci].key.zone
	return (len(row.Classes) == 0 || slices.Contains(row.Classes, ci)) &&
		(len(row.Zones) == 0 || slices.ContainsFunc(row.Zones, func(top int) bool { return b.zones.below(zone, top) }))
}

// MissedFloor is a floor that a plan stays below.
type MissedFloor struct {
	Floor
	Site  workload.SiteName
	Watts int64  // that the plan draws there
	Why   string // what stands in the way
}

// MissedFloors lists them by site and calendar.
func (r *Round) MissedFloors() []MissedFloor {
	b := r.Board
	var out []MissedFloor
	for d := range b.Policy.OfKind(config.KindSite) {
		site := workload.SiteName(d.Name)
		now := b.sites.byName[site]
		for _, f := range now.floors {
			m := MissedFloor{Floor: f, Site: site, Why: "too few devices can work"}
			if zone, there := b.zones.at[zoneKey{site: site, hall: f.Hall}]; there {
				m.Watts = r.draw[zone] + b.stock.undecidedIn(b.zones, zone)
			}
			q, rationed := b.energy.quotas[site]
			switch step := b.greatestStep(site); {
			case m.Watts >= f.Power:
				continue
			case now.ban != "":
				m.Why = "Calendar/" + now.ban + " forbids mining"
			case now.by != "" && now.cap < f.Power+step:
				m.Why = now.by + " lowers the cap"
			case rationed && q.LimitW < f.Power+step:
				m.Why = "the quota of energy is nearly used up"
			}
			out = append(out, m)
		}
	}
	return out
}

// undecidedIn is what a zone and those inside it draw whatever is decided.
func (s *stock) undecidedIn(zs *zones, zone int) (sum int64) {
	for z, watts := range s.undecided {
		if zs.below(z, zone) {
			sum += watts
		}
	}
	return sum
}
