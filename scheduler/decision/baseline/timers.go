package baseline

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/tariff"
	"github.com/sluice-project/sluice/workload"
)

// Timers is the operator's choice for a site's billing period. It stays for the period, as a miner that is plugged in
// late or unplugged early still pays the whole charge.
type Timers struct {
	Until  workload.Instant
	Limits Limits
	// GPUs serves a rule under which GPUs mine between jobs. A limit of 0 stops a model's mining.
	GPUs map[workload.ModelName]Limits
}

// Limits holds the watts that miners may add in the hours of each demand charge.
type Limits map[chargeKey]int64

// chargeKey names a demand charge of a site in all its periods.
type chargeKey struct {
	key   string
	index int
}

func chargeKeyOf(d *tariff.Demand) chargeKey { return chargeKey{d.Item.Key, d.Item.Index} }

func (l Limits) of(d *tariff.Demand) int64 {
	if watts, set := l[chargeKeyOf(d)]; set {
		return watts
	}
	return lookahead.Unlimited
}

// Lowest returns the lowest limit among the charges that count at some time from now up to until.
func (l Limits) Lowest(demands []tariff.Demand, now, until workload.Instant) int64 {
	watts := int64(lookahead.Unlimited)
	for i := range demands {
		if d := &demands[i]; l.of(d) < watts && len(d.Spans(workload.Window{From: now, Until: until + 1})) > 0 {
			watts = l.of(d)
		}
	}
	return watts
}

func (h *Hall) limitNow(site workload.SiteName, limits Limits) int64 {
	return limits.Lowest(h.Sites[site].Demands, h.Now, h.CapsUntil)
}

// Outdated reports whether a site with these demand charges has a new billing period or a new charge.
func (t Timers) Outdated(demands []tariff.Demand, now workload.Instant) bool {
	return slices.ContainsFunc(demands, func(d tariff.Demand) bool {
		_, set := t.Limits[chargeKeyOf(&d)]
		return now >= t.Until || (!set && t.Limits != nil)
	})
}

// NewTimers weighs a site's miners against its demand charges, over the longest billing period and at today's
// hashprice.
func (h *Hall) NewTimers(site workload.SiteName) Timers {
	s := h.Sites[site]
	demands, doc, root := s.Demands, s.Doc, s.Zone
	if len(demands) == 0 || root == decide.None {
		return Timers{Until: market.HourOf(h.Now) + workload.HourMillis}
	}
	period := slices.MaxFunc(demands, func(x, y tariff.Demand) int { return cmp.Compare(x.Millis(), y.Millis()) }).Window
	period.From = max(period.From, market.HourOf(h.Now)-market.CurvePast)
	hours := h.Prices.Period(site, period).Outcomes()

	idle := s.FixedWatts + h.Zones[root].IdleW
	_, jobs := h.GPUsWithJobs(site)
	charges := s.ChargesOver(period, idle+jobs.FullWatts)
	limitsOf := func(list []Miners, quotaWh int64) Limits {
		limits := Limits{}
		for i, watts := range hours.FixedLimits(demandOf(idle, list), charges, quotaWh) {
			limits[chargeKeyOf(&demands[i])] = roundUpToMiners(list, watts, charges[i].Line)
		}
		return limits
	}

	room := h.Room()
	room[root] = lookahead.Unlimited // A call of the grid that is in force now does not last for the period.
	if doc.Power.Cap > 0 {
		room[root] = max(doc.Power.Cap-idle, 0)
	}
	list, _ := h.plugged(site, h.AllMiners(site, false), room)
	t := Timers{Until: period.Until, GPUs: map[workload.ModelName]Limits{}}
	t.Limits = limitsOf(list, s.minersQuota(period, idle+jobs.MeanWatts))
	mines := len(list) > 0
	for ci := range h.Classes {
		if c := &h.Classes[ci]; h.GPUTimers && c.Site == site && !c.OnlyMines {
			if steps := h.steps(ci, false); len(steps) > 0 {
				t.GPUs[c.Model] = limitsOf(steps, lookahead.Unlimited)
				mines = true
			}
		}
	}
	if !mines { // A missing price may come.
		t.Until = market.HourOf(h.Now) + workload.HourMillis
	}
	return t
}

// roundUpToMiners raises a limit to whole devices, so that they can use up a quota. A limit at the free watts stays.
func roundUpToMiners(list []Miners, limit, free int64) int64 {
	if limit <= free {
		return limit
	}
	below := int64(0)
	for _, m := range list {
		if limit <= below+m.Count*m.Watts {
			return below + m.Watts*workload.MulDiv(limit-below, 1, m.Watts, workload.Up)
		}
		below += m.Count * m.Watts
	}
	return limit
}

// quotaShare returns the watt-hours of the quota that fall evenly on a length of time.
func (s Site) quotaShare(millis int64) int64 {
	return workload.MulDiv(s.QuotaWh, millis, int64(s.QuotaPeriod.Until-s.QuotaPeriod.From), workload.Down)
}

// minersQuota returns the watt-hours that a site's quota leaves in a period beside a steady draw.
func (s Site) minersQuota(period workload.Window, watts int64) int64 {
	if s.Doc.EnergyQuota == nil {
		return lookahead.Unlimited
	}
	share := s.quotaShare(period.Millis())
	return max(share-workload.MulDiv(watts, period.Millis(), workload.HourMillis, workload.Up), 0)
}

// ChargesOver prices a kW above some watts for a whole period, in which a shorter charge falls due several times.
func (s Site) ChargesOver(period workload.Window, watts int64) (charges []lookahead.Charge) {
	for _, d := range s.Demands {
		metered := func(w workload.Window) (millis int64) {
			for _, span := range d.Spans(w) {
				millis += span.Millis()
			}
			return max(millis, 1)
		}
		d.Suppose(watts)
		price := workload.MulDiv(d.PerKW(s.FullWatts), metered(period), metered(d.Window), workload.Up)
		charges = append(charges, lookahead.Charge{Line: d.Free() - watts, MicroPerKW: price})
	}
	return charges
}

// Lines returns the limits as lines of the whole draw, which the spending of a quota must plan for.
func (l Limits) Lines(demands []tariff.Demand, floor int64) (lines []lookahead.Charge) {
	if len(l) == 0 {
		return nil
	}
	for _, d := range demands {
		lines = append(lines, lookahead.Charge{Line: workload.AddClamped(floor, l.of(&d))})
	}
	return lines
}

func demandOf(idle int64, list []Miners) lookahead.Demand {
	uses := make([]lookahead.Use, len(list))
	for i, m := range list {
		uses[i] = lookahead.Use{Watts: m.Count * m.Watts, Worth: m.Worth}
	}
	return lookahead.NewDemand(idle, lookahead.Use{}, uses)
}
